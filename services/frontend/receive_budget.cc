#include "frontend/receive_budget.h"

#include "base/check.h"

namespace pando::frontend {

bool ReceiveBudget::Reserve(ConnectionId id, size_t bytes, base::Instant now) {
  CHECK(bytes <= bytes_max_);
  const auto [place, added] = reservations_.try_emplace(id, Reservation{.bytes = bytes});
  if (!added) return place->second.granted != base::kNever;
  place->second.ticket = ++last_ticket_;
  waiting_.emplace(last_ticket_, id);
  return waiting_.size() == 1 && TakeGranted(now).has_value();
}

void ReceiveBudget::Release(ConnectionId id) {
  const auto found = reservations_.find(id);
  if (found == reservations_.end()) return;
  if (waiting_.erase(found->second.ticket) == 0) bytes_ -= found->second.bytes;
  reservations_.erase(found);
}

std::optional<ConnectionId> ReceiveBudget::TakeGranted(base::Instant now) {
  if (waiting_.empty()) return std::nullopt;
  const ConnectionId id = waiting_.begin()->second;
  Reservation& reservation = reservations_.at(id);
  if (bytes_ + reservation.bytes > bytes_max_) return std::nullopt;
  waiting_.erase(waiting_.begin());
  bytes_ += reservation.bytes;
  reservation.granted = now;
  return id;
}

base::Instant ReceiveBudget::GrantedAt(ConnectionId id) const {
  const auto found = reservations_.find(id);
  return found == reservations_.end() ? base::kNever : found->second.granted;
}

}  // namespace pando::frontend
