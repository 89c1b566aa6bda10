#include "frontend/permit.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "acl/names.h"
#include "acl/scheme.h"

namespace pando::frontend {

std::optional<std::string> Permit::RequireSlot(bool exempt) {
  if (!has_slot()) slot_ = limit_->TryAcquire(host_);
  if (!has_slot() && exempt) slot_ = limit_->TryAcquireReserve();
  if (has_slot()) return std::nullopt;
  return exempt ? limit_->WhyReserveIsFull() : limit_->WhyFull(host_);
}

std::optional<std::string> Permit::CountIdentities(const Identities& identities) {
  if (limit_ == nullptr || limit_->clients().per_identity == 0) return std::nullopt;
  for (const model::Identity& identity : identities) {
    if (identity == acl::kAnyone || identity.scheme == acl::kIpScheme) continue;
    const auto is_same = [&](const auto& counted) { return counted.first == identity; };
    if (std::any_of(identities_.begin(), identities_.end(), is_same)) continue;
    ConnectionLimit::Slot slot =
        limit_->TryAcquireIdentity(absl::StrCat(identity.scheme, ":", identity.id));
    if (slot == nullptr) return limit_->WhyIdentityIsFull(acl::NamesOf({identity}));
    if (identities_.size() == kIdentitiesMax) identities_.erase(identities_.begin());
    identities_.emplace_back(identity, std::move(slot));
  }
  return std::nullopt;
}

}  // namespace pando::frontend
