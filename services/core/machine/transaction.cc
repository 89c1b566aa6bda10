// Transactions: evaluate the compares, then apply all operations of one branch or none.
#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "machine/execution.h"
#include "model/limits.h"
#include "model/usage.h"

namespace pando::machine {
namespace {

using model::Compare;
using model::Error;
using model::Reason;

template <class T>
bool Relate(Compare::Relation relation, const T& actual, const T& wanted) {
  switch (relation) {
    case Compare::Relation::kEqual:
      return actual == wanted;
    case Compare::Relation::kNotEqual:
      return actual != wanted;
    case Compare::Relation::kLess:
      return actual < wanted;
    case Compare::Relation::kGreater:
      return actual > wanted;
  }
  return false;
}

int64_t NumberOf(Compare::Subject subject, const tree::Node& node) {
  const model::Stat stat = node.stat();
  switch (subject) {
    case Compare::Subject::kVersion:
      return stat.version;
    case Compare::Subject::kCreateRevision:
      return static_cast<int64_t>(stat.create_revision.value());
    case Compare::Subject::kModifyRevision:
      return static_cast<int64_t>(stat.modify_revision.value());
    case Compare::Subject::kChildrenCount:
      return stat.children_count;
    case Compare::Subject::kOwner:
      return static_cast<int64_t>(stat.ephemeral_owner.value());
    case Compare::Subject::kExists:
    case Compare::Subject::kData:
      break;
  }
  return 1;
}

// Returns how many changes the operations make at least if they succeed. Reserving room for these
// saves moving them. Room that stayed unused would not be charged to the queues that keep changes.
size_t ExpectedChanges(const std::vector<model::Operation>& operations) {
  const auto writes = std::ranges::count_if(operations, [](const model::Operation& operation) {
    if (const auto* create = std::get_if<model::Create>(&operation)) return !create->if_not_exists;
    if (const auto* del = std::get_if<model::Delete>(&operation)) {
      return !del->if_possible && del->nodes_max == 0;
    }
    return std::holds_alternative<model::Set>(operation);
  });
  return static_cast<size_t>(writes);
}

}  // namespace

// A missing node has no ACL to check: that it is missing may be known to everybody.
Error Execution::CheckCompare(const Compare& compare) const {
  if (Error error = CheckPath(*state_, compare.path); !error.ok()) return error;
  Error denied = CheckEntry(namespaces().Of(compare.path), compare.path, /*writes=*/false);
  const tree::Node* node = state_->tree().Find(compare.path);
  if (denied.ok() && node != nullptr) denied = Permit(acl::Needs(compare), compare.path, *node);
  if (denied.ok() || compare.subject == Compare::Subject::kData) return denied;
  // A client guards the removal of its own node with compares of the node's Stat.
  return OwnsOverGrpc(compare.path) ? Error() : denied;
}

bool Execution::Holds(const Compare& compare) const {
  const tree::Node* node = state_->tree().Find(compare.path);
  if (compare.subject == Compare::Subject::kExists) {
    return Relate<int64_t>(compare.relation, node != nullptr, compare.number);
  }
  if (node == nullptr) return false;
  if (compare.subject == Compare::Subject::kData) {
    const codec::NodeRecord record = node->record();
    std::optional<std::string_view> wanted;
    if (compare.bytes) wanted = *compare.bytes;
    return Relate(compare.relation, record.data, wanted);
  }
  return Relate(compare.relation, NumberOf(compare.subject, *node), compare.number);
}

// Returns the error of the operation that fails, if one does.
Error Execution::RunOperations(const std::vector<model::Operation>& operations,
                               model::TransactionResult* result) {
  size_t read_bytes = 0;
  size_t read_bytes_max = model::kTransactReadBytesMax;
  result->results.reserve(operations.size());
  for (uint32_t i = 0; i < operations.size(); ++i) {
    model::OperationResult& done = result->results.emplace_back();
    Error error =
        std::visit([&](const auto& operation) { return Perform(operation, &done); }, operations[i]);
    read_bytes += model::DataBytes(done.data.view());
    read_bytes_max = std::max(read_bytes_max, model::DataBytes(done.data.view()));
    if (error.ok() && read_bytes > read_bytes_max) {
      error = model::ErrorOf(model::Cause::kTooManyReadBytes, {},
                             absl::StrCat(model::kTransactReadBytesMax));
    }
    if (error.ok()) continue;
    result->failed_operation = i;
    return error;
  }
  return {};
}

model::Reply Execution::Execute(const model::Transaction& transaction) {
  const auto failure = [](Error error) { return model::Reply::Failure(std::move(error)); };
  const size_t operations_max = TransactOperationsMax(state_->version());
  if (transaction.compares.size() > model::kTransactComparesMax ||
      transaction.then_operations.size() > operations_max ||
      transaction.else_operations.size() > operations_max) {
    return failure(
        {.reason = Reason::kTooLarge,
         .detail = absl::StrCat("a transaction has at most ", model::kTransactComparesMax,
                                " compares and ", operations_max, " operations a branch")});
  }
  model::TransactionResult result;
  result.compared_true = true;
  for (const Compare& compare : transaction.compares) {
    if (Error error = CheckCompare(compare); !error.ok()) return failure(std::move(error));
    result.compared_true = result.compared_true && Holds(compare);
  }

  const size_t changes_before = changes_->size();
  state_->Begin();
  const std::vector<model::Operation>& branch =
      result.compared_true ? transaction.then_operations : transaction.else_operations;
  changes_->reserve(changes_before + ExpectedChanges(branch));
  Error error = RunOperations(branch, &result);
  if (error.ok()) {
    state_->Commit();
  } else {
    state_->Rollback();
    changes_->resize(changes_before);
    // The operations before the failed one are undone, so their results are cleared.
    for (model::OperationResult& undone : result.results) undone = {};
  }
  return {.error = std::move(error), .result = std::move(result)};
}

}  // namespace pando::machine
