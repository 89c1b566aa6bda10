#include "cli/subtree/copy.h"

#include <cstddef>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "acl/permission.h"
#include "base/status.h"
#include "cli/output/acl_text.h"
#include "cli/subtree/node.h"
#include "cli/subtree/plan.h"
#include "cli/subtree/plan_writer.h"
#include "cli/subtree/survey.h"
#include "model/path.h"

namespace pando::cli::subtree {
namespace {

constexpr size_t kFailuresToldMax = 10;

struct Ancestry {
  bool parent_exists = true;
  bool may_create = true;  // as far as this client can tell
};

absl::StatusOr<Ancestry> ReadAncestry(Connection* connection, std::string_view top,
                                      const std::vector<model::Identity>& identities) {
  Ancestry ancestry;
  while (top != "/") {
    top = model::ParentPath(top);
    v1::GetAclRequest request;
    request.set_path(top.data(), top.size());
    v1::GetAclResponse response;
    absl::Status read =
        connection->Call(CallKind::kRead, &v1::TreeService::Stub::GetAcl, request, &response);
    const std::string& reason = connection->refusal().reason;
    if (reason == "NO_NODE") {
      ancestry.parent_exists = false;
      continue;
    }
    if (!read.ok() && reason != "PERMISSION_DENIED") return read;
    ancestry.may_create = !read.ok() || acl::Allows(ToModel(response.acl()), model::kCreate,
                                                    WithRedactedDigests(identities));
    break;
  }
  return ancestry;
}

absl::Status CreateAncestors(Connection* connection, const std::string& top) {
  const std::string_view parent = model::ParentPath(top);
  v1::CreateRequest request;
  request.set_path(parent.data(), parent.size());
  request.set_create_parents(true);
  request.set_if_not_exists(true);
  v1::CreateResponse response;
  return connection->Call(CallKind::kRepeatableWrite, &v1::TreeService::Stub::Create, request,
                          &response);
}

void PrintStep(const Step& step, Format format) {
  std::vector<std::string> changes;
  if (step.set_data) changes.emplace_back("data");
  if (!step.create && (step.set_acl || step.set_acl_last)) changes.emplace_back("acl");
  if (!step.create && step.set_stat) changes.emplace_back("stat");
  const char* const action = !step.obstacle.empty() ? "fail" : step.create ? "create" : "update";
  if (format == Format::kJson) {
    Json line = {{"action", action}, {"path", step.node.path}};
    if (!changes.empty()) line["changes"] = changes;
    if (!step.obstacle.empty()) line["reason"] = step.obstacle;
    return Print(Line(line) + "\n");
  }
  const std::string detail = step.obstacle.empty() ? absl::StrJoin(changes, ", ") : step.obstacle;
  if (format == Format::kRaw) {
    return Print(absl::StrCat(action, "\t", step.node.path, "\t", detail, "\n"));
  }
  const std::string line =
      absl::StrFormat("%-6s  %s%s%s", action, step.node.path, detail.empty() ? "" : ": ", detail);
  Print(FieldText(line, format) + "\n");
}

void PrintCounts(const CopyCounts& counts, bool dry_run, Format format) {
  if (format == Format::kJson) {
    Print(Line({{"dry_run", dry_run},
                {"created", counts.created},
                {"updated", counts.updated},
                {"unchanged", counts.unchanged},
                {"ephemeral", counts.ephemeral},
                {"failed", counts.failed}}) +
          "\n");
  } else if (format == Format::kTable) {
    std::string line = absl::StrCat(dry_run ? "dry run: " : "", counts.created, " created, ",
                                    counts.updated, " updated, ", counts.unchanged, " unchanged");
    if (counts.ephemeral > 0) absl::StrAppend(&line, ", ", counts.ephemeral, " ephemeral left out");
    if (counts.failed > 0) absl::StrAppend(&line, ", ", counts.failed, " failed");
    Print(line + "\n");
  }
}

absl::Status ReadTarget(Connection* connection, const std::string& top, SortedTree* target) {
  ReadOptions read;
  read.with_data = read.with_acl = read.with_unreadable = true;
  const absl::Status status = ReadTree(connection, top, read, target);
  if (connection->refusal().reason == "NO_NODE") return absl::OkStatus();
  return base::Annotate(status, "nothing was written, because the target cannot be read");
}

absl::Status WriteAndReport(Connection* connection, const std::vector<model::Identity>& identities,
                            Plan* plan) {
  // Told at the end, when the progress bar is gone.
  std::vector<std::string> failures;
  const absl::Status written =
      WritePlan(connection, identities, plan, [&](const std::string& path, const std::string& why) {
        if (failures.size() < kFailuresToldMax) failures.push_back(path + ": " + why);
      });
  for (const std::string& failure : failures) Note(failure);
  return base::Annotate(written, "the copy is incomplete, run the command again");
}

}  // namespace

absl::Status CopyTree(SortedTree* source, ConnectionOptions ensemble, const std::string& top,
                      const CopyOptions& options, Format format) {
  // A plan that is made from an old state would leave out writes.
  ensemble.linearizable = true;
  Connection connection(std::move(ensemble));
  const bool has_root = !connection.options().root.empty();
  if (!has_root && IsSystemPath(top)) {
    return absl::InvalidArgumentError("/zookeeper belongs to the servers: name another target");
  }
  const absl::StatusOr<Caller> caller = FetchCaller(&connection);
  if (!caller.ok()) return caller.status();
  const absl::StatusOr<Ancestry> ancestry = ReadAncestry(&connection, top, caller->identities);
  if (!ancestry.ok()) return ancestry.status();

  Plan plan;
  {
    SortedTree target;
    PANDO_RETURN_IF_ERROR(ReadTarget(&connection, top, &target));
    if (!options.no_acls && target.hidden_hashes > 0) {
      Note("warning: password hashes were not compared where you lack ADMIN permission");
    }
    PANDO_RETURN_IF_ERROR(MakePlan(
        source, &target,
        {options.no_acls, options.preserve, caller->identities, ancestry->may_create, has_root},
        &plan));
  }
  if (options.dry_run) {
    PANDO_RETURN_IF_ERROR(plan.steps.ForEach([&](const std::string& path, const std::string& step) {
      PrintStep(DecodeStep(path, step), format);
      return absl::OkStatus();
    }));
  } else {
    if (!ancestry->parent_exists && plan.counts.created > 0) {
      PANDO_RETURN_IF_ERROR(CreateAncestors(&connection, top));
    }
    PANDO_RETURN_IF_ERROR(WriteAndReport(&connection, caller->identities, &plan));
  }
  PrintCounts(plan.counts, options.dry_run, format);
  const uint64_t failed = plan.counts.failed;
  if (failed == 0) return absl::OkStatus();
  const bool more = !options.dry_run && failed > kFailuresToldMax;
  return absl::FailedPreconditionError(
      absl::StrCat(NodesText(failed), options.dry_run ? " would" : " could",
                   " not be made like the source", more ? "; --dry-run lists what is left" : ""));
}

}  // namespace pando::cli::subtree
