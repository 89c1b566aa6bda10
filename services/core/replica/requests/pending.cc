#include "replica/requests/pending.h"

#include <algorithm>

#include "base/check.h"

namespace pando::replica {

PendingCommand* Pending::Add(PendingCommand&& pending) {
  const model::SourceNumber number = first_ + commands_.size();
  pending.command.source = source_;
  pending.command.number = number;
  if (pending.deadline != base::kNever) deadlines_.insert({pending.deadline, number});
  bytes_ += pending.bytes;
  growth_ += pending.growth;
  return &commands_.emplace_back(std::move(pending));
}

void Pending::RemoveApplied(model::SourceNumber number) {
  CHECK(!commands_.empty());
  CHECK(number == first_);
  const PendingCommand& pending = commands_[0];
  bytes_ -= pending.bytes;
  growth_ -= pending.growth;
  if (next_ > first_) sent_bytes_ -= pending.bytes;
  deadlines_.erase({pending.deadline, number});
  ++first_;
  next_ = std::max(next_, first_);
  commands_.pop_front();
}

void Pending::CapDeadlines(base::Instant deadline) {
  for (size_t i = 0; i < commands_.size(); ++i) {
    PendingCommand& pending = commands_[i];
    const model::SourceNumber number = first_ + i;
    if (!pending.answered && pending.deadline > deadline) {
      deadlines_.erase({pending.deadline, number});
      pending.deadline = deadline;
      deadlines_.insert({deadline, number});
    }
  }
}

PendingCommand* Pending::NextToSend() {
  const auto place = static_cast<size_t>(next_ - first_);
  return place < commands_.size() && !budget_.spent() ? &commands_[place] : nullptr;
}

void Pending::Sent() {
  PendingCommand* pending = NextToSend();
  pending->sent = true;
  sent_bytes_ += pending->bytes;
  budget_.Spend(pending->bytes);
  ++next_;
}

void Pending::SendAgain() {
  next_ = first_;
  sent_bytes_ = 0;
}

std::vector<PendingCommand*> Pending::TakeExpired(base::Instant now) {
  std::vector<PendingCommand*> expired;
  while (next_deadline() <= now) {
    const model::SourceNumber number = deadlines_.begin()->second;
    deadlines_.erase(deadlines_.begin());
    PendingCommand& pending = commands_[static_cast<size_t>(number - first_)];
    CHECK(!pending.answered);
    pending.answered = true;
    expired.push_back(&pending);
  }
  return expired;
}

}  // namespace pando::replica
