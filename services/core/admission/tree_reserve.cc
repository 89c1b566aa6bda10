#include "admission/tree_reserve.h"

#include <algorithm>
#include <type_traits>
#include <utility>

#include "acl/membership.h"
#include "machine/command_traits.h"
#include "machine/operation_traits.h"

namespace pando::admission {
namespace {

// How many quarters of its tenant's share each kind of write may fill.
constexpr int64_t kQuartersOfAnyWrite = 2;
constexpr int64_t kQuartersOfLocks = 3;
constexpr int64_t kQuartersOfAcls = 4;

template <class T>
int64_t QuartersFor(const T& operation, const machine::Machine& machine, bool in_namespace) {
  if constexpr (std::is_same_v<T, model::SetAcl>) {
    return kQuartersOfAcls;
  } else if constexpr (std::is_same_v<T, model::Create>) {
    if (operation.kind == model::NodeKind::kEphemeral ||
        operation.kind == model::NodeKind::kContainer) {
      return kQuartersOfLocks;
    }
  } else if constexpr (std::is_same_v<T, model::Set>) {
    const std::optional<model::Stat> stat = machine.StatOf(operation.path);
    if (stat && stat->ephemeral_owner) return kQuartersOfLocks;
  }
  return in_namespace ? kQuartersOfAnyWrite : 0;
}

int64_t BytesOfTenant(const absl::btree_map<model::NamespaceId, int64_t>& bytes,
                      model::NamespaceId tenant) {
  const auto found = bytes.find(tenant);
  return found == bytes.end() ? 0 : found->second;
}

int64_t NodeBytesOf(const machine::Machine& machine) {
  return static_cast<int64_t>(machine.tree_bytes() - machine.session_bytes());
}

}  // namespace

std::optional<model::NamespaceId> TreeReserve::TenantWithRoom(const model::Command& command,
                                                              uint64_t growth,
                                                              const machine::Machine& machine,
                                                              uint64_t tree_bytes_max) const {
  const model::Namespaces& namespaces = *machine.namespaces();
  std::optional<model::NamespaceId> tenant;
  int64_t quarters = kQuartersOfAcls;
  machine::ForEachOperation(command.body, [&]<class T>(const T& operation) {
    if (quarters == 0 || !machine::IsWrite(operation) || std::is_same_v<T, model::Delete>) return;
    const model::Namespace* space = machine::NamespaceOf(namespaces, operation);
    const model::NamespaceId id = space == nullptr ? model::NamespaceId() : space->id;
    const bool may_write =
        space == nullptr || acl::RoleIn(*space, command.identities) >= model::NamespaceRole::kWrite;
    quarters = may_write && std::exchange(tenant, id).value_or(id) == id
                   ? std::min(quarters, QuartersFor(operation, machine, space != nullptr))
                   : 0;
  });
  if (!tenant || quarters == 0) return std::nullopt;
  const auto share =
      static_cast<int64_t>(ReserveBytes(tree_bytes_max) / (namespaces.all().size() + 1));
  const int64_t used =
      BytesOfTenant(applied_bytes_, *tenant) + BytesOfTenant(numbered_bytes_, *tenant);
  return used + static_cast<int64_t>(growth) <= share / 4 * quarters ? tenant : std::nullopt;
}

void TreeReserve::OnNumbered(model::NamespaceId tenant, model::SourceNumber number,
                             uint64_t growth) {
  numbered_.push_back({number, tenant, static_cast<int64_t>(growth)});
  numbered_bytes_[tenant] += numbered_.back().growth;
}

void TreeReserve::ForgetOldest() {
  const Numbered& oldest = numbered_.front();
  if ((numbered_bytes_[oldest.tenant] -= oldest.growth) == 0) numbered_bytes_.erase(oldest.tenant);
  numbered_.pop_front();
}

void TreeReserve::OnApplied(const machine::Machine& machine, const model::ChangeBatch* changes,
                            uint64_t tree_bytes_max) {
  if (tree_bytes_max == 0 || machine.tree_bytes() <= tree_bytes_max) return Reset(machine);
  const int64_t after = NodeBytesOf(machine);
  const int64_t before = std::exchange(node_bytes_, after).value_or(after);
  if (changes == nullptr) return;
  int64_t bytes =
      std::min(after - before, static_cast<int64_t>(machine.tree_bytes() - tree_bytes_max));
  // The few commands that change the nodes of several tenants count equally for each change.
  auto changes_left = static_cast<int64_t>(changes->changes.size());
  for (const model::Change& change : changes->changes) {
    const int64_t part = bytes / changes_left--;
    applied_bytes_[change.space] += part;
    bytes -= part;
  }
}

void TreeReserve::Reset(const machine::Machine& machine) {
  if (!applied_bytes_.empty()) applied_bytes_.clear();
  node_bytes_ = NodeBytesOf(machine);
}

}  // namespace pando::admission
