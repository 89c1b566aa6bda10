// These are the operations of a transaction that change nothing.
#include <algorithm>

#include "machine/execution.h"
#include "machine/footprint.h"
#include "machine/operation_checks.h"
#include "model/limits.h"
#include "model/path.h"
#include "model/usage.h"
#include "model/zookeeper.h"

namespace pando::machine {
namespace {

using model::Error;
using model::OperationResult;
using model::Reason;

// `expected` is as in model::Check.
bool MatchesStat(const model::Stat& stat, const std::vector<int64_t>& expected) {
  return std::ranges::equal(
      expected, model::ZooKeeperFieldsOf(stat),
      [](int64_t wanted, int64_t is) { return wanted == -1 || wanted == is; });
}

}  // namespace

Error Execution::Apply(const model::Check& check, OperationResult*) const {
  for (Error error : {CheckPath(*state_, check.path), CheckExpected(check.expected_version)}) {
    if (!error.ok()) return error;
  }
  const tree::Node* node = state_->tree().Find(check.path);
  if (node == nullptr) return NoNode(check.path);
  Error denied = Permit(NeedOf(check), check.path, *node);
  if (!denied.ok()) return denied;
  if (!check.expected_stat.empty() && !MatchesStat(node->stat(), check.expected_stat)) {
    return {
        .reason = Reason::kBadVersion, .path = check.path, .detail = "the node has another Stat"};
  }
  const int64_t version = node->record().version;
  return CheckVersion(check.path, check.expected_version, version);
}

// Only a client that may read an existing node learns from this that it exists.
Error Execution::Apply(const model::CheckAbsent& check, OperationResult*) const {
  for (Error error : {CheckPath(*state_, check.path), CheckExpected(check.expected_version)}) {
    if (!error.ok()) return error;
  }
  const tree::Node* node = state_->tree().Find(check.path);
  if (node == nullptr) return {};
  Error denied = Permit(NeedOf(check), check.path, *node);
  if (!denied.ok()) return denied;
  if (check.expected_version.value_or(node->record().version) != node->record().version) return {};
  return {.reason = Reason::kNodeExists, .path = check.path, .detail = "the node exists"};
}

Error Execution::Apply(const model::Get& get, OperationResult* result) const {
  return ReadNode(*state_, permissions_, get, result);
}

}  // namespace pando::machine
