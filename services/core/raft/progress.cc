#include "raft/progress.h"

#include <algorithm>

#include "base/check.h"
#include "model/limits.h"

namespace pando::raft {

bool Progress::MaySend() const {
  switch (state_) {
    case State::kProbe:
      return !probe_sent_;
    case State::kReplicate:
      return in_flight_.size() < model::kInFlightMessagesMax &&
             in_flight_bytes_ < model::kInFlightBytesMax;
    case State::kSnapshot:
      return false;
  }
  return false;
}

void Progress::Sent(model::Term previous_term, Position last, size_t bytes, uint64_t round) {
  CHECK(MaySend());
  CHECK(last.index + 1 >= next_);
  last_sent_round_ = round;
  if (state_ == State::kProbe) {
    probe_sent_ = true;
    probe_ = {last, bytes};
    probe_previous_term_ = previous_term;
    return;
  }
  if (last.index < next_) return;  // no entries, so no acknowledgement will follow
  next_ = last.index + 1;
  in_flight_.push_back({last, bytes});
  in_flight_bytes_ += bytes;
}

bool Progress::Acknowledged(model::Revision match) {
  const bool news = match > match_;
  match_ = std::max(match_, match);
  if (state_ == State::kProbe) {
    Replicate();
    return news;
  }
  next_ = std::max(next_, match_ + 1);
  while (!in_flight_.empty() && in_flight_.front().last.index <= match_) {
    in_flight_bytes_ -= in_flight_.front().bytes;
    in_flight_.pop_front();
  }
  // An acknowledgement without anything new may have been sent before the snapshot.
  if (state_ == State::kSnapshot && news) Probe(match_ + 1);
  return news;
}

// Either the probe was accepted, or an earlier acknowledgement shows where the logs agree. If the
// probe's entries follow that point, they are in flight and need not be sent again.
void Progress::Replicate() {
  const bool carries = probe_sent_ && match_ + 1 >= next_ && probe_.last.index > match_;
  state_ = State::kReplicate;
  next_ = match_ + 1;
  if (!carries) return;
  in_flight_.push_back(probe_);
  in_flight_bytes_ = probe_.bytes;
  next_ = probe_.last.index + 1;
}

void Progress::Refused(model::Revision previous, model::Revision hint) {
  if (previous <= match_) return;  // an old reply
  if (state_ == State::kSnapshot) return;
  if (state_ == State::kProbe && previous + 1 != next_) return;
  Probe(std::max(match_, std::min(hint, previous - 1)) + 1);
}

std::optional<Progress::Position> Progress::HeartbeatAcknowledged(uint64_t round,
                                                                  model::Revision verified) {
  if (round <= last_sent_round_) return std::nullopt;
  if (state_ == State::kProbe && probe_sent_) return Position{next_ - 1, probe_previous_term_};
  if (!in_flight_.empty() && verified < in_flight_.back().last.index) return in_flight_.back().last;
  if (state_ == State::kSnapshot && snapshot_deadline_ != base::kNever && verified > match_) {
    // It has installed the snapshot, but its acknowledgement was lost.
    Probe(verified + 1);
  }
  return std::nullopt;
}

void Progress::WaitForSnapshot() {
  Probe(match_ + 1);
  state_ = State::kSnapshot;
}

void Progress::Probe(model::Revision next) {
  state_ = State::kProbe;
  next_ = next;
  probe_sent_ = false;
  waits_for_disk = false;
  in_flight_.clear();
  in_flight_bytes_ = 0;
  snapshot_deadline_ = base::kNever;
}

}  // namespace pando::raft
