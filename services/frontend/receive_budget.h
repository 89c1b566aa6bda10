// ReceiveBudget: bounds the memory for large frames that are being received. A connection reserves
// a frame's whole length before it reads the frame, so that every frame that is begun can be
// finished. Connections that find no room wait in the order of their arrival.
//
// Used by the port's thread only.
#ifndef PANDO_FRONTEND_RECEIVE_BUDGET_H_
#define PANDO_FRONTEND_RECEIVE_BUDGET_H_

#include <cstddef>
#include <cstdint>
#include <optional>

#include "absl/container/btree_map.h"
#include "absl/container/flat_hash_map.h"
#include "base/time.h"
#include "frontend/connection_id.h"

namespace pando::frontend {

class ReceiveBudget {
 public:
  explicit ReceiveBudget(size_t bytes_max) : bytes_max_(bytes_max) {}

  // Returns true if the connection has its reservation, from this or an earlier call. Otherwise it
  // waits, until TakeGranted returns it.
  bool Reserve(ConnectionId id, size_t bytes, base::Instant now);
  // Ends the connection's reservation or its wait, if it has one.
  void Release(ConnectionId id);
  // Returns the first waiting connection, with its reservation made, if there is room for it.
  std::optional<ConnectionId> TakeGranted(base::Instant now);

  bool has_waiting() const { return !waiting_.empty(); }
  // Since when the connection has its reservation; kNever if it has none.
  base::Instant GrantedAt(ConnectionId id) const;

 private:
  struct Reservation {
    size_t bytes = 0;
    uint64_t ticket = 0;  // its key in waiting_ until it is granted
    base::Instant granted = base::kNever;
  };

  const size_t bytes_max_;
  size_t bytes_ = 0;  // of the granted reservations
  uint64_t last_ticket_ = 0;
  absl::flat_hash_map<ConnectionId, Reservation> reservations_;
  absl::btree_map<uint64_t, ConnectionId> waiting_;
};

}  // namespace pando::frontend

#endif  // PANDO_FRONTEND_RECEIVE_BUDGET_H_
