// UnreadBudget bounds the memory of large replies that their clients have not read yet.
//
// The size of a reply is known only once it exists, so it cannot wait for memory. Refusing it would
// let paused clients block those that read. So the client that has not read for the longest time is
// evicted, from the tenant that holds the most. The class is not thread-safe.
#ifndef PANDO_FRONTEND_UNREAD_BUDGET_H_
#define PANDO_FRONTEND_UNREAD_BUDGET_H_

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <utility>

#include "absl/container/flat_hash_map.h"
#include "frontend/tenant_quota.h"

namespace pando::frontend {

// A `Client` identifies a connection or a call.
template <class Client>
class UnreadBudget {
 public:
  explicit UnreadBudget(size_t bytes_max) : bytes_max_(bytes_max) {}

  // Sets the size of the client's unread replies. If that is less than before, the client has read
  // something and counts as the newest. It keeps its first tenant until the size is zero.
  void Set(Client client, size_t bytes, Tenant tenant = {}) {
    Entry& entry = entries_.try_emplace(client, Entry{tenant}).first->second;
    Usage& usage = tenants_[entry.tenant];
    usage.bytes = usage.bytes - entry.bytes + bytes;
    bytes_ = bytes_ - entry.bytes + bytes;
    if (entry.bytes == 0 || bytes < entry.bytes) {
      usage.by_age.erase(std::exchange(entry.ticket, ++last_ticket_));
      if (bytes > 0) usage.by_age.emplace(entry.ticket, client);
    }
    entry.bytes = bytes;
    if (usage.bytes == 0) tenants_.erase(entry.tenant);
    if (bytes == 0) entries_.erase(client);
  }

  // If the budget is exceeded, or would be with the `incoming` bytes of a new client, returns a
  // client to disconnect and forgets it. A client that is alone may exceed the budget.
  std::optional<Client> TakeEvicted(size_t incoming = 0) {
    if (bytes_ + incoming <= bytes_max_ || entries_.size() < (incoming > 0 ? 1 : 2))
      return std::nullopt;
    const auto by_bytes = [](const auto& a, const auto& b) {
      return a.second.bytes < b.second.bytes;
    };
    const Usage& largest = std::max_element(tenants_.begin(), tenants_.end(), by_bytes)->second;
    const Client oldest = largest.by_age.begin()->second;
    Set(oldest, 0);
    return oldest;
  }

  size_t bytes_max() const { return bytes_max_; }

 private:
  struct Entry {
    Tenant tenant;
    size_t bytes = 0;
    uint64_t ticket = 0;  // This is the client's key in Usage::by_age.
  };
  struct Usage {
    size_t bytes = 0;
    std::map<uint64_t, Client> by_age;
  };

  const size_t bytes_max_;
  size_t bytes_ = 0;
  uint64_t last_ticket_ = 0;
  absl::flat_hash_map<Client, Entry> entries_;
  std::map<Tenant, Usage> tenants_;
};

}  // namespace pando::frontend

#endif  // PANDO_FRONTEND_UNREAD_BUDGET_H_
