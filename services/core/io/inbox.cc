#include "io/inbox.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "base/check.h"

namespace pando::io {

// The lock is released before the notification, because the woken thread takes it.
void Inbox::Post(Event event, HandledBy by) {
  bool wake = false;
  {
    base::MutexLock lock(&mutex_);
    wake = Add(std::move(event), by);
  }
  if (wake) filled_.NotifyOne();
}

bool Inbox::TryPost(RequestBatch&& batch, std::function<void()> on_room, HandledBy by) {
  bool wake = false;
  {
    base::MutexLock lock(&mutex_);
    if (!HasRoomFor(batch)) {
      if (on_room) waiting_for_room_.push_back(std::move(on_room));
      return false;
    }
    requests_ += batch.requests.size();
    request_bytes_ += batch.bytes;
    wake = Add(std::move(batch), by);
  }
  if (wake) filled_.NotifyOne();
  return true;
}

// An empty Inbox accepts any batch. Otherwise one above the limit would wait for ever. Keep-alives
// never join the backlog, and must get through however long it is.
bool Inbox::HasRoomFor(const RequestBatch& batch) const {
  const auto fits = [&batch](size_t requests, size_t bytes) {
    return requests == 0 || (requests + batch.requests.size() <= model::kInboxRequestsMax &&
                             bytes + batch.bytes <= model::kInboxRequestBytesMax);
  };
  if (fits(requests_ + backlog_requests_, request_bytes_ + backlog_bytes_)) return true;
  const auto renews = [](const Request& one) {
    return std::holds_alternative<KeepAlive>(one.body);
  };
  return !batch.lane && fits(requests_, request_bytes_) &&
         std::all_of(batch.requests.begin(), batch.requests.end(), renews);
}

void Inbox::SetBacklog(size_t requests, size_t bytes) {
  std::vector<std::function<void()>> waiting;
  {
    base::MutexLock lock(&mutex_);
    backlog_requests_ = requests;
    backlog_bytes_ = bytes;
    waiting = TakeWaitingIfRoom();
  }
  for (const std::function<void()>& on_room : waiting) on_room();
}

// A thread that has the turn checks the queue before it sleeps, so it need not be woken. Without
// one, every event by kCore wakes the core's own thread, even if the queue was not empty: events by
// kCaller do not wake it.
bool Inbox::Add(Event event, HandledBy by) {
  events_.push_back(std::move(event));
  return by == HandledBy::kCore && holder_ == Holder::kNobody;
}

void Inbox::RunInline() {
  CHECK(base::locks_held == 0);
  std::vector<Event> events;
  bool runs_inline = false;
  {
    base::MutexLock lock(&mutex_);
    if (events_.empty() || holder_ != Holder::kNobody) return;
    runs_inline = turn_ != nullptr && requests_ <= kInlineRequestsMax;
    if (runs_inline) holder_ = Holder::kCaller;
  }
  if (!runs_inline) return filled_.NotifyOne();
  size_t turns = 0;
  base::Instant due;
  while (TakeInlineTurn(due, turns, &events)) {
    due = turn_(&events);
    CHECK(events.empty());
    ++turns;
  }
}

// Gives back the turn if there is nothing more to do, or too much. Wakes the core's own thread if
// events are left, or if the next turn is due before it would wake up.
bool Inbox::TakeInlineTurn(base::Instant due, size_t turns, std::vector<Event>* events) {
  std::vector<std::function<void()>> waiting;
  bool wake = false;
  {
    base::MutexLock lock(&mutex_);
    CHECK(holder_ == Holder::kCaller);
    const bool enough = turns == kInlineTurnsMax || wants_turn_ || requests_ > kInlineRequestsMax;
    if (events_.empty() || (turns > 0 && enough)) {
      holder_ = Holder::kNobody;
      due_ = due;
      wake = wants_turn_ || !events_.empty() || due < wakes_at_;
    } else {
      waiting = MoveAll(events);
    }
  }
  if (wake) filled_.NotifyOne();
  for (const std::function<void()>& on_room : waiting) on_room();
  return !events->empty();
}

void Inbox::SetTurn(Turn turn) {
  base::MutexLock lock(&mutex_);
  turn_ = std::move(turn);
}

void Inbox::Take(const std::function<base::Instant()>& clock, base::Instant due,
                 std::vector<Event>* events) {
  std::vector<std::function<void()>> waiting;
  {
    base::MutexLock lock(&mutex_);
    if (holder_ == Holder::kCore) holder_ = Holder::kNobody;
    due_ = due;
    AwaitTurn(clock);
    holder_ = Holder::kCore;
    waiting = MoveAll(events);
  }
  for (const std::function<void()>& on_room : waiting) on_room();
}

// Turns on other threads may change due_ in either direction.
void Inbox::AwaitTurn(const std::function<base::Instant()>& clock) {
  for (;;) {
    wants_turn_ = holder_ == Holder::kCaller;
    if (wants_turn_) {
      filled_.Wait(&mutex_);
      continue;
    }
    if (!events_.empty()) return;
    const base::Instant now = clock();
    if (due_ <= now) return;
    wakes_at_ = due_;
    filled_.WaitFor(&mutex_, due_ - now);
    wakes_at_ = base::Instant();
  }
}

std::vector<std::function<void()>> Inbox::MoveAll(std::vector<Event>* events) {
  if (events->empty()) {
    events->swap(events_);
  } else {
    events->insert(events->end(), std::make_move_iterator(events_.begin()),
                   std::make_move_iterator(events_.end()));
    events_.clear();
  }
  requests_ = 0;
  request_bytes_ = 0;
  return TakeWaitingIfRoom();
}

std::vector<std::function<void()>> Inbox::TakeWaitingIfRoom() {
  if (backlog_requests_ > model::kInboxRequestsMax / 2) return {};
  if (backlog_bytes_ > model::kInboxRequestBytesMax / 2) return {};
  return std::exchange(waiting_for_room_, {});
}

}  // namespace pando::io
