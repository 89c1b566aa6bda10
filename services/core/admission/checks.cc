#include "admission/checks.h"

#include <algorithm>
#include <cstdint>
#include <limits>
#include <optional>
#include <string_view>
#include <type_traits>
#include <utility>
#include <variant>

#include "absl/container/flat_hash_set.h"
#include "absl/strings/str_cat.h"
#include "acl/membership.h"
#include "acl/permission.h"
#include "acl/scheme.h"
#include "admission/session_room.h"
#include "machine/command_traits.h"
#include "machine/operation_traits.h"
#include "machine/versions.h"
#include "model/admin_records.h"
#include "model/limits.h"
#include "model/path.h"
#include "model/usage.h"
#include "model/zookeeper.h"

namespace pando::admission {
namespace {

using machine::ForEachOperation;
using machine::ForEachPart;
using machine::Traits;
using machine::VisitField;
using model::Error;
using model::Reason;

int64_t Widen(int64_t version, int64_t current) {
  // Clients see this value instead of a version that ends in 32 bits of -1 (jute/encode.cc),
  // because an expected version of -1 means any.
  const bool stands_in = version == std::numeric_limits<int32_t>::max();
  if (stands_in && static_cast<uint32_t>(current) == 0xffff'ffff) return current;
  const auto ahead =
      static_cast<int32_t>(static_cast<uint32_t>(version) - static_cast<uint32_t>(current));
  const int64_t widened = current + ahead;
  return widened < 0 ? std::numeric_limits<int64_t>::max() : widened;
}

// The missing parents that a command would create. A short transaction can ask for a million of
// them, which would block every server for a minute.
class Parents {
 public:
  Parents(const machine::Machine& machine, const std::vector<model::Identity>& identities)
      : machine_(machine), identities_(identities) {}
  // Adds the missing parents of the node at `child`.
  void Add(std::string_view child) {
    // The machine refuses such a path before it creates anything.
    if (child.size() > model::kPathBytesMax || !child.starts_with('/')) return;
    // The answer must not depend on what exists in the namespace of others.
    const bool hidden = !acl::MayEnter(*machine_.namespaces(), child, identities_);
    for (std::string_view path = model::ParentPath(child); path.size() > 1;
         path = model::ParentPath(path)) {
      if (too_many() || too_long()) return;
      if ((!hidden && machine_.Has(path)) || !missing_.insert(path).second) return;
      path_bytes_ += path.size();
    }
  }
  bool too_many() const { return missing_.size() > model::kRecursiveNodesMax; }
  bool too_long() const { return path_bytes_ > model::kRecursivePathBytesMax; }
  // Returns the size of the operations that would create them one by one.
  size_t bytes() const { return missing_.size() * sizeof(model::Operation) + path_bytes_; }

 private:
  const machine::Machine& machine_;
  const std::vector<model::Identity>& identities_;
  absl::flat_hash_set<std::string_view> missing_;
  size_t path_bytes_ = 0;
};

Error TooLarge(std::string detail) {
  return {.reason = Reason::kTooLarge, .detail = std::move(detail)};
}

size_t LongestBranch(const model::CommandBody& body) {
  const auto* transaction = std::get_if<model::Transaction>(&body);
  if (transaction == nullptr) return 0;
  return std::max(transaction->then_operations.size(), transaction->else_operations.size());
}

Error CheckCounts(const model::CommandBody& body) {
  const auto* transaction = std::get_if<model::Transaction>(&body);
  if (transaction == nullptr) return {};
  if (transaction->compares.size() > model::kTransactComparesMax) {
    return TooLarge(absl::StrCat("the transaction has ", transaction->compares.size(),
                                 " compares, and the limit is ", model::kTransactComparesMax));
  }
  if (LongestBranch(body) > model::kTransactOperationsMax) {
    return TooLarge(absl::StrCat("the transaction has ", LongestBranch(body),
                                 " operations in one branch, and the limit is ",
                                 model::kTransactOperationsMax));
  }
  return {};
}

Error NoEnsembleYet() {
  return {.reason = Reason::kNoLeader,
          .detail = "the server does not know its ensemble yet: it has just started"};
}

// The ACLs of a command, as the nodes will have them: a short auth entry can stand for 16 KiB. An
// ACL that is invalid but not too large is left to the machine, which keeps ZooKeeper's order of
// checks.
class Acls {
 public:
  explicit Acls(const std::vector<model::Identity>& identities) : identities_(identities) {}
  void Add(const model::Acl& asked, std::string_view path) {
    if (asked.empty() || !error_.ok() || asked == model::OpenAcl()) return;
    model::Acl acl;
    Error invalid = acl::Resolve(asked, identities_, model::kNewestVersion, &acl);
    const size_t bytes = acl::BytesOf(acl);
    bytes_ += bytes;
    if (acl.size() > model::kAclEntriesMax || bytes > model::kAclBytesMax) {
      error_ = std::move(invalid);
      error_.path = path.substr(0, model::kErrorPathBytesMax);
    } else if (bytes_ > model::kCommandBytesMax) {
      error_ =
          TooLarge(absl::StrCat("with the caller's credentials in place of auth, the ACLs of "
                                "the request have more than ",
                                model::kCommandBytesMax, " bytes: split it"));
    }
  }
  const Error& error() const { return error_; }

 private:
  const std::vector<model::Identity>& identities_;
  size_t bytes_ = 0;
  Error error_;
};

Error CheckOperations(const model::Command& command, size_t value_bytes_max,
                      const machine::Machine& machine, Admitted* admitted) {
  admitted->bytes = sizeof(model::Command);
  const auto* transaction = std::get_if<model::Transaction>(&command.body);
  if (transaction != nullptr) {
    for (const model::Compare& compare : transaction->compares) {
      admitted->bytes += sizeof compare + compare.path.size() + model::DataBytes(compare.bytes);
    }
  }
  size_t largest = 0;
  Parents parents(machine, command.identities);
  Acls acls(command.identities);
  bool reserved = false;
  ForEachOperation(command.body, [&]<class T>(const T& operation) {
    reserved = reserved || Traits<T>::TakesZooKeepersNodes(operation);
    largest = std::max(largest, machine::DataBytesOf(operation));
    if (Traits<T>::ScopeOf(operation).missing_parents) parents.Add(operation.path);
    VisitField(operation, Traits<T>::kAcl, [&](const model::Acl& acl) {
      acls.Add(acl, operation.path);
      admitted->bytes += acl.size() * sizeof(model::AclEntry) + acl::BytesOf(acl);
      admitted->may_repeat_acl_entries |= acl.size() > 1;
    });
    admitted->bytes +=
        sizeof(model::Operation) + operation.path.size() + machine::DataBytesOf(operation);
    admitted->has_only_sets &= std::is_same_v<T, model::Set>;
    admitted->returns_data |= Traits<T>::kReturnsData && transaction != nullptr;
    // Creating a child with its parents would create the record.
    admitted->changes_admin_record |=
        machine::IsWrite(operation) && model::IsAdminRecord(operation.path);
  });
  if (largest > value_bytes_max) {
    return {.reason = Reason::kTooLarge,
            .detail =
                absl::StrCat("data of ", largest, " bytes is over the limit of ", value_bytes_max),
            .limit = model::LimitKind::kRequestSize};
  }
  if (parents.too_many()) {
    return TooLarge(absl::StrCat("the request would create more than ", model::kRecursiveNodesMax,
                                 " missing parents: split it"));
  }
  if (parents.too_long()) {
    return TooLarge(absl::StrCat("the paths of the request's missing parents have more than ",
                                 model::kRecursivePathBytesMax, " bytes: split it"));
  }
  admitted->bytes += parents.bytes();
  if (!acls.error().ok()) return acls.error();
  if (reserved && !acl::IsSuper(command.identities)) {
    return {.reason = Reason::kPermissionDenied,
            .path = model::kZooKeeperPath,
            .detail =
                "only the superuser may delete /zookeeper and /zookeeper/quota, or create "
                "them as anything but persistent nodes"};
  }
  return {};
}

// Computing the exact growth needs a lookup of every node. While the tree is far from its limit, a
// cheap upper bound is good enough.
uint64_t GrowthToReserve(const model::Command& command, const Admitted& admitted,
                         const machine::Machine& machine, TreeBudget budget) {
  if (budget.bytes_max == 0) return 0;
  const uint64_t bound = 2 * admitted.bytes;
  const bool bound_will_do =
      admitted.has_only_sets && LongestBranch(command.body) > 1 &&
      machine.tree_bytes() + budget.reserved_bytes + bound <= budget.bytes_max / 2;
  return bound_will_do ? bound : machine.GrowthOf(command);
}

// The administrators must be able to shut a client out however full the tree is. Only they may
// change their records, which include the withdrawals (CheckAdminRecord).
bool IsExemptFromTreeLimit(const model::Command& command, const Admitted& admitted) {
  return admitted.changes_admin_record ||
         (acl::IsSuper(command.identities) && IsAcceptedOnFullDisk(command.body));
}

Error CheckMemory(const model::Command& command, const machine::Machine& machine,
                  const TreeBudget& budget, Admitted* admitted) {
  if (budget.bytes_max == 0) return {};
  if (std::holds_alternative<model::OpenSession>(command.body)) {
    if (Error error = CheckSessionCount(command, machine, budget); !error.ok()) return error;
  }
  const uint64_t bytes = machine.tree_bytes() + budget.reserved_bytes;
  const uint64_t growth = admitted->growth;
  if (bytes + growth <= budget.bytes_max || IsExemptFromTreeLimit(command, *admitted)) return {};
  const session::Session* session =
      command.request ? machine.FindSession(command.session) : nullptr;
  // A retry of a request that was applied must get its reply, not a refusal.
  if (session != nullptr && session->kept.contains(command.request)) return {};
  // A transaction that frees as much as it adds may pass even if the tree is full. But earlier
  // commands that are not applied yet can free the same memory first, and the transaction then
  // grows the tree after all. So that a client cannot grow the tree without bound in this way, such
  // transactions pass only until the tree is a quarter over its limit.
  const uint64_t ceiling = std::max(budget.bytes_max, budget.initial_bytes) + budget.bytes_max / 4;
  if (growth > 0 && (bytes > ceiling || !machine.FreesWhatItAdds(command))) {
    if (budget.reserve != nullptr) {
      admitted->reserve_of =
          budget.reserve->TenantWithRoom(command, growth, machine, budget.bytes_max);
    }
    if (!admitted->reserve_of) {
      return {.reason = Reason::kQuotaExceeded,
              .detail = absl::StrCat("the tree is at its memory limit: it takes ", bytes, " of ",
                                     budget.bytes_max, " bytes, and this write adds ", growth,
                                     "; delete nodes, or give the servers more memory "
                                     "(--max-tree-bytes)"),
              .limit = model::LimitKind::kTreeSize};
    }
  }
  return CheckSessionMemory(command, machine, budget);
}

// A server writes the withdrawals with a transaction whose last operation sets their node.
bool IsWithdrawal(const model::CommandBody& body) {
  const auto* transaction = std::get_if<model::Transaction>(&body);
  if (transaction == nullptr || transaction->then_operations.empty()) return false;
  const auto* set = std::get_if<model::Set>(&transaction->then_operations.back());
  return set != nullptr && set->path == model::kWithdrawalsPath;
}

}  // namespace

Error Admit(const model::Command& command, size_t value_bytes_max, const machine::Machine& machine,
            TreeBudget budget, Admitted* admitted) {
  Admitted unwanted;
  if (admitted == nullptr) admitted = &unwanted;
  *admitted = {};
  if (Error error = CheckCounts(command.body); !error.ok()) return error;
  if (std::holds_alternative<model::FinalizeMove>(command.body) && !machine.move()) {
    if (!machine.cluster()) return NoEnsembleYet();
    return {.reason = Reason::kInvalidArgument,
            .detail = "this ensemble has no move from ZooKeeper to finalize"};
  }
  if (Error error = CheckOperations(command, value_bytes_max, machine, admitted); !error.ok())
    return error;
  admitted->growth = GrowthToReserve(command, *admitted, machine, budget);
  return CheckMemory(command, machine, budget, admitted);
}

Error CheckAdminRecord(const model::Command& command, const model::Acl& administrators) {
  if (acl::IsSuper(command.identities) ||
      acl::Allows(administrators, model::kAdmin, command.identities)) {
    return {};
  }
  // Clients take a refusal with a path for one by the ACL of that node.
  return {
      .reason = Reason::kPermissionDenied,
      .detail =
          "only administrators may change the records of backups and of the set-up in /zookeeper"};
}

bool IsAcceptedOnFullDisk(const model::CommandBody& body) {
  bool accepted = true;
  ForEachPart(body, [&]<class T>(const T& part) {
    accepted = accepted && Traits<T>::IsAcceptedOnFullDisk(part);
  });
  return accepted || IsWithdrawal(body);
}

void DropRepeatedAclEntries(model::CommandBody* body) {
  ForEachOperation(*body, []<class T>(T& operation) {
    VisitField(operation, Traits<T>::kAcl, [](model::Acl& acl) { acl::DropRepetitions(&acl); });
  });
}

void ClampSessionTimeout(model::CommandBody* body) {
  if (auto* open = std::get_if<model::OpenSession>(body)) {
    open->timeout_ms = machine::ClampSessionTimeout(open->timeout_ms, model::kNewestVersion);
  } else if (auto* reattach = std::get_if<model::ReattachSession>(body)) {
    reattach->timeout_ms =
        machine::ClampSessionTimeout(reattach->timeout_ms, model::kNewestVersion);
  }
}

void WidenVersions(model::CommandBody* body, const machine::Machine& machine) {
  const auto widen = [&machine](std::optional<int64_t>* version, std::string_view path,
                                int64_t model::Stat::* of) {
    if (!version->has_value()) return;
    const std::optional<model::Stat> stat = machine.StatOf(path);
    *version = Widen(**version, stat ? (*stat).*of : 0);
  };
  ForEachOperation(*body, [&widen]<class T>(T& operation) {
    VisitField(operation, Traits<T>::kExpectedVersion, [&](std::optional<int64_t>& version) {
      widen(&version, operation.path, &model::Stat::version);
    });
    VisitField(operation, Traits<T>::kExpectedAclVersion, [&](std::optional<int64_t>& version) {
      widen(&version, operation.path, &model::Stat::acl_version);
    });
  });
}

}  // namespace pando::admission
