#include "cli/subtree/quotas.h"

#include <map>
#include <string_view>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "base/status.h"
#include "cli/connection/walk.h"
#include "cli/subtree/node.h"
#include "cli/subtree/origin.h"
#include "cli/subtree/path_order.h"
#include "cli/subtree/reads.h"
#include "model/path.h"
#include "model/zookeeper.h"
#include "quota/nodes.h"

namespace pando::cli::subtree {
namespace {

// Returns the number after `prefix` in a text such as "count=3,bytes=12=;countHardLimit=5".
std::optional<int64_t> NumberAfter(const char* prefix, const std::string& text) {
  for (absl::string_view pair : absl::StrSplit(text, absl::ByAnyChar(",;"))) {
    int64_t number = 0;
    const bool found = absl::ConsumePrefix(&pair, prefix) &&
                       absl::SimpleAtoi(absl::StripSuffix(pair, "="), &number);
    if (found) return number;
  }
  return std::nullopt;
}

// In the format of ZooKeeper's StatsTrack, where -1 is no limit.
std::string ChangedLimits(const std::string& before, const QuotaChange& change) {
  const quota::Limits limits = quota::ParseLimits(before);
  const auto after = [](std::optional<int64_t> old, std::optional<int64_t> given) {
    return given == 0 ? -1 : given.value_or(old.value_or(-1));
  };
  return absl::StrCat("count=", NumberAfter("count=", before).value_or(-1),
                      ",bytes=", NumberAfter("bytes=", before).value_or(-1),
                      "=;byteHardLimit=", after(limits.bytes_max, change.bytes_max),
                      ";countHardLimit=", after(limits.nodes_max, change.nodes_max));
}

absl::Status CheckMayHaveQuota(const std::string& path) {
  if (path != "/" && !IsSystemPath(path)) return absl::OkStatus();
  return absl::InvalidArgumentError(
      "/ and /zookeeper cannot have a quota; pandod's --max-tree-bytes limits the whole tree");
}

v1::CreateRequest* AppendCreate(const std::string& path, const std::string& data,
                                v1::TransactRequest* transact) {
  v1::CreateRequest* create = transact->add_then_operations()->mutable_create();
  create->set_path(path);
  create->set_data(data);
  create->set_create_parents(true);
  create->set_if_not_exists(true);
  return create;
}

absl::Status AppendNewQuota(Connection* connection, const std::string& path,
                            const std::string& text, v1::TransactRequest* transact) {
  // These two nodes are missing until the first ZooKeeper client connects.
  for (const char* system : {model::kZooKeeperPath, model::kQuotaPath}) {
    const auto there = NodeExists(connection, system);
    if (!there.ok()) return there.status();
    if (!*there) AppendCreate(system, "", transact);
  }
  AppendCreate(quota::StatsPath(path), quota::FormatUsage({}), transact);
  AppendCreate(quota::LimitsPath(path), text, transact)->set_if_not_exists(false);
  return absl::OkStatus();
}

absl::Status CommitQuota(Connection* connection, const std::string& path,
                         const v1::TransactRequest& transact) {
  const auto sent = connection->Call(CallKind::kWrite, &v1::TreeService::Stub::Transact, transact);
  ServerError refusal = connection->refusal();
  const std::string& reason = refusal.reason;
  if (reason.empty()) return sent.status();
  if (reason == "BAD_VERSION" || reason == "NODE_EXISTS" || reason == "NO_NODE") {
    return absl::FailedPreconditionError(absl::StrCat(
        "another client has just changed the quota of ", path, "; try again (", reason, ")"));
  }
  refusal.metadata.erase("failed_operation");
  absl::Status refused = FinalStatus(refusal, /*is_write=*/true);
  if (reason != "PERMISSION_DENIED") return refused;
  return base::Annotate(refused, absl::StrCat("changing a quota needs ADMIN permission on ", path,
                                              ", and write access below ", model::kQuotaPath));
}

}  // namespace

absl::StatusOr<std::vector<Quota>> ReadQuotas(Connection* connection, const std::string& path) {
  std::map<std::string, std::string, PathOrder> limits;
  std::map<std::string, std::string, PathOrder> usages;
  const auto concerns = [&path](std::string_view top) {
    return !top.empty() && Overlap(top, path);
  };
  v1::WalkRequest request;
  request.set_path(model::kQuotaPath);
  absl::Status walked = Walk(connection, request, [&](const v1::WalkEntry& entry) {
    const std::string_view limited = quota::ParseLimitsPath(entry.path());
    if (concerns(limited)) limits.emplace(limited, entry.data());
    const std::string_view counted = quota::ParseStatsPath(entry.path());
    if (concerns(counted)) usages.emplace(counted, entry.data());
    return absl::OkStatus();
  });
  if (!walked.ok() && connection->refusal().reason != "NO_NODE") return walked;
  std::vector<Quota> quotas;
  quotas.reserve(limits.size());
  for (const auto& [top, text] : limits) {
    const std::string& usage = usages[top];
    quotas.push_back({top, quota::ParseLimits(text), NumberAfter("count=", usage),
                      NumberAfter("bytes=", usage), text});
  }
  return quotas;
}

absl::Status SetQuota(Connection* connection, const std::string& path, const QuotaChange& change) {
  PANDO_RETURN_IF_ERROR(CheckMayHaveQuota(path));
  // The node must exist, because the servers would accept a quota for a misspelt path. NodeExists
  // also works for a caller who has ADMIN but no READ permission.
  const auto node = NodeExists(connection, path);
  if (!node.ok()) return node.status();
  if (!*node) {
    return absl::FailedPreconditionError(absl::StrCat("there is no node ", path, " (NO_NODE)"));
  }
  const auto before = GetIfThere(connection, quota::LimitsPath(path));
  if (!before.ok()) return before.status();
  v1::TransactRequest transact;
  if (*before) {
    v1::SetRequest& set = *transact.add_then_operations()->mutable_set();
    set.set_path(quota::LimitsPath(path));
    set.set_data(ChangedLimits((*before)->data(), change));
    set.set_expected_version((*before)->stat().version());
  } else {
    PANDO_RETURN_IF_ERROR(AppendNewQuota(connection, path, ChangedLimits("", change), &transact));
  }
  return CommitQuota(connection, path, transact);
}

absl::Status CreateQuota(Connection* connection, const std::string& path, const std::string& text) {
  v1::TransactRequest transact;
  PANDO_RETURN_IF_ERROR(AppendNewQuota(connection, path, text, &transact));
  return CommitQuota(connection, path, transact);
}

absl::Status RemoveQuota(Connection* connection, const std::string& path) {
  PANDO_RETURN_IF_ERROR(CheckMayHaveQuota(path));
  v1::TransactRequest transact;
  for (const std::string& node : {quota::LimitsPath(path), quota::StatsPath(path)}) {
    const auto there = GetIfThere(connection, node);
    if (!there.ok()) return there.status();
    if (*there) transact.add_then_operations()->mutable_delete_()->set_path(node);
    if (transact.then_operations().empty()) {
      return absl::FailedPreconditionError(path + " has no quota of its own");
    }
  }
  PANDO_RETURN_IF_ERROR(CommitQuota(connection, path, transact));
  // The empty ancestors of the two nodes are deleted too, up to the first that another quota needs.
  for (std::string_view above = path; above != "/"; above = model::ParentPath(above)) {
    v1::DeleteRequest request;
    request.set_path(absl::StrCat(model::kQuotaPath, base::View(above)));
    if (!connection->Call(CallKind::kWrite, &v1::TreeService::Stub::Delete, request).ok()) break;
  }
  return absl::OkStatus();
}

}  // namespace pando::cli::subtree
