// A Permit is what one connection holds of the limits in connection_limit.h: a slot of its port,
// and one for each identity that its client has proved. It is not thread-safe.
#ifndef PANDO_FRONTEND_PERMIT_H_
#define PANDO_FRONTEND_PERMIT_H_

#include <cstddef>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "frontend/access_policy.h"
#include "frontend/connection_limit.h"
#include "model/limits.h"

namespace pando::frontend {

class Permit {
 public:
  // A connection that has used more identities, such as a proxy's, counts for the newest ones.
  static constexpr size_t kIdentitiesMax = model::kIdentitiesMax;

  // No limits apply to a connection with this permit.
  Permit() = default;
  // Takes a slot for the address `host` if there is one. `limit` must outlive the permit.
  Permit(const ConnectionLimit* limit, std::string host)
      : limit_(limit), host_(std::move(host)), slot_(limit->TryAcquire(host_)) {}

  // These two return the limit that refuses the client, or nothing.
  //
  // Takes a slot unless the connection has one. An `exempt` client may get one of the reserve.
  [[nodiscard]] std::optional<std::string> RequireSlot(bool exempt = false);
  // Counts the connection for those identities for which it is not counted yet.
  [[nodiscard]] std::optional<std::string> CountIdentities(const Identities& identities);

  void ReleaseIdentities() { identities_.clear(); }
  void ReleaseSlot() { slot_.reset(); }

  bool has_slot() const { return limit_ == nullptr || slot_ != nullptr; }
  bool port_has_reserve() const { return limit_ != nullptr && limit_->clients().reserve != 0; }
  const std::string& host() const { return host_; }

 private:
  const ConnectionLimit* limit_ = nullptr;
  std::string host_;
  ConnectionLimit::Slot slot_;
  std::vector<std::pair<model::Identity, ConnectionLimit::Slot>> identities_;
};

}  // namespace pando::frontend

#endif  // PANDO_FRONTEND_PERMIT_H_
