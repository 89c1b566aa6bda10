#include "cli/ensemble/lifecycle.h"

#include <sys/stat.h>

#include <algorithm>
#include <system_error>

#include "absl/strings/str_cat.h"
#include "cli/files/files.h"
#include "cli/output/output.h"
#include "model/limits.h"

namespace pando::cli {
namespace {

// An empty folder in the data directory, which pandod ignores (docs/formats/data-dir.md).
constexpr char kJoinsMark[] = "joins";

absl::Status DataDirError(const char* action, const std::filesystem::path& path,
                          const std::error_code& error) {
  return absl::FailedPreconditionError(
      absl::StrCat("cannot ", action, " ", path.string(), ": ", error.message()));
}

absl::Status MarkAsJoining(const std::filesystem::path& data_dir) {
  // The folder gets the same permissions as a data directory that pandod creates.
  const mode_t before = ::umask(S_IRWXG | S_IRWXO);
  std::error_code error;
  std::filesystem::create_directories(data_dir / kJoinsMark, error);
  ::umask(before);
  return error ? DataDirError("create", data_dir / kJoinsMark, error) : absl::OkStatus();
}

bool AnotherIsMember(const Surroundings& surroundings) {
  while (!surroundings.dns_responds()) surroundings.wait("DNS");
  for (;;) {
    int64_t silent = 0;
    for (int64_t id = 2; id <= static_cast<int64_t>(model::kVotersMax); ++id) {
      const OtherServer other = surroundings.ask(id);
      if (other == OtherServer::kMember) return true;
      if (other == OtherServer::kSilent) silent = id;
    }
    if (silent == 0) return false;
    surroundings.wait(absl::StrCat("server ", silent));
  }
}

}  // namespace

absl::StatusOr<bool> HoldsNoData(const std::filesystem::path& data_dir) {
  const auto [names, error] = ListFolder(data_dir);
  for (const std::string& name : names) {
    if (name != "lost+found" && !name.starts_with('.')) return false;
  }
  if (!error || error == std::errc::no_such_file_or_directory) return true;
  return DataDirError("read", data_dir, error);
}

absl::StatusOr<StartPlan> PlanStart(int64_t id, int64_t initial_count,
                                    const std::filesystem::path& data_dir,
                                    const Surroundings& surroundings) {
  const absl::StatusOr<bool> empty = HoldsNoData(data_dir);
  if (!empty.ok()) return empty.status();
  std::error_code ignored;
  const bool joins =
      id > initial_count || std::filesystem::exists(data_dir / kJoinsMark, ignored) ||
      surroundings.ensemble_serves() ||
      // Several initial servers form an ensemble only if all of them are new, so they need no
      // further check. A single initial server that has lost its data would form a second ensemble
      // while the first has no leader, so it looks for other members first.
      (initial_count == 1 && *empty && AnotherIsMember(surroundings));
  if (!joins) return StartPlan::kForm;
  if (*empty) {
    if (const absl::Status marked = MarkAsJoining(data_dir); !marked.ok()) return marked;
  }
  return StartPlan::kJoin;
}

absl::StatusOr<std::string> RoleOfServer(int64_t id, const v1::StatusResponse& view,
                                         const CurrentMembers& current) {
  for (const v1::MemberStatus& member : view.members()) {
    if (member.id() != id) continue;
    return EnumText(member.role());
  }
  const uint64_t cluster = view.header().cluster_id();
  if (cluster == 0) {
    return absl::FailedPreconditionError(
        "the server that answered is not a member of an ensemble yet");
  }
  const absl::StatusOr<v1::ListMembersResponse> list = current(cluster);
  if (!list.ok()) return list.status();
  const auto is_it = [id](const v1::Member& member) { return member.id() == id; };
  if (std::none_of(list->members().begin(), list->members().end(), is_it)) return "REMOVED";
  return absl::FailedPreconditionError(absl::StrCat(
      "server ", id, " is a member, but the server that answered does not know that yet"));
}

absl::Status CheckVoters(const v1::ListMembersResponse& list, int64_t count) {
  const int64_t voters = std::count_if(
      list.members().begin(), list.members().end(),
      [](const v1::Member& member) { return member.role() == v1::MEMBER_ROLE_VOTER; });
  if (voters == count) return absl::OkStatus();
  return absl::FailedPreconditionError(
      absl::StrCat("the number of voters is ", voters, ", not ", count, ": see `pando member ls`"));
}

}  // namespace pando::cli
