// Inbox: queues events for the core and decides which thread runs it. Thread-safe.
//
//   adapters ── Post ──► queue ──► Take: the core's own thread, woken for it
//                          └─────► RunInline: the thread that posted, if the core is idle
//
// The core handles events in turns. At most one thread has the turn, and only that thread may use
// the core. Waking a thread takes longer than a turn with one request, so a thread that has posted
// little runs the turn itself. It also runs turns for events that arrive meanwhile, kInlineTurnsMax
// in all, and leaves the rest to the core's own thread.
//
// This cannot deadlock with an adapter's locks. A thread in RunInline() holds none, which is
// checked. A turn delivers no replies: it hands them to the ports' threads.
//
// Only client requests are limited (kInboxRequestsMax, kInboxRequestBytesMax). Completions, ticks
// and peer messages are limited where they originate and are never refused: otherwise a full Inbox
// would block the events that empty it.
#ifndef PANDO_IO_INBOX_H_
#define PANDO_IO_INBOX_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <vector>

#include "base/mutex.h"
#include "base/time.h"
#include "io/event.h"
#include "model/limits.h"

namespace pando::io {

class Inbox {
 public:
  // Which thread handles a posted event: the core's own thread, which is woken if it sleeps, or the
  // caller, which must call RunInline() as soon as it holds no lock.
  enum class HandledBy : uint8_t { kCore, kCaller };
  // What a thread does for the core before it returns to its own work; bytes are those from a peer.
  static constexpr size_t kInlineRequestsMax = 16;
  static constexpr size_t kInlineTurnsMax = 3;
  static constexpr size_t kInlineBytesMax = 64 * model::kKiB;
  // Handles and removes all events. Returns when the next turn is due if no event arrives before.
  using Turn = std::function<base::Instant(std::vector<Event>*)>;

  // Always accepts the event.
  void Post(Event event, HandledBy by = HandledBy::kCore) PANDO_EXCLUDES(mutex_);
  // Returns false if the Inbox is full. `batch` is then unchanged, and `on_room`, if given, runs
  // once there is room: within a turn, so it must not block, but it may post. A pipeline stops
  // reading until then.
  bool TryPost(RequestBatch&& batch, std::function<void()> on_room = nullptr,
               HandledBy by = HandledBy::kCore) PANDO_EXCLUDES(mutex_);
  // If the core is idle and few requests are queued, runs up to kInlineTurnsMax turns on this
  // thread. Otherwise wakes the core's own thread if necessary.
  // REQUIRES: the caller holds no lock.
  void RunInline() PANDO_EXCLUDES(mutex_);

  // Called within a turn. The core has put off this much of what it took, which counts towards the
  // limits like what is queued.
  void SetBacklog(size_t requests, size_t bytes) PANDO_EXCLUDES(mutex_);

  // The methods below are called by the core's own thread.

  // Sets the function that RunInline() runs. Called once, before the first Take(). Without it,
  // RunInline() only wakes the core's own thread.
  void SetTurn(Turn turn) PANDO_EXCLUDES(mutex_);
  // Ends this thread's turn, if it has one; the next is due at `due`. Then waits until an event is
  // queued or a turn is due by `clock`, and no other thread has the turn. Returns with the turn,
  // which lasts until the next call, and with all queued events appended to `*events`.
  void Take(const std::function<base::Instant()>& clock, base::Instant due,
            std::vector<Event>* events) PANDO_EXCLUDES(mutex_);

 private:
  enum class Holder : uint8_t { kNobody, kCore, kCaller };

  bool HasRoomFor(const RequestBatch& batch) const PANDO_REQUIRES(mutex_);
  // Returns true if the core's own thread must be woken.
  bool Add(Event event, HandledBy by) PANDO_REQUIRES(mutex_);
  void AwaitTurn(const std::function<base::Instant()>& clock) PANDO_REQUIRES(mutex_);
  // Both return the `on_room` callbacks that are due.
  std::vector<std::function<void()>> MoveAll(std::vector<Event>* events) PANDO_REQUIRES(mutex_);
  std::vector<std::function<void()>> TakeWaitingIfRoom() PANDO_REQUIRES(mutex_);
  // For a thread in RunInline() that has run `turns` turns, the last of which returned `due`. Moves
  // the events for one more turn to `*events`, or gives back the turn and returns false.
  bool TakeInlineTurn(base::Instant due, size_t turns, std::vector<Event>* events)
      PANDO_EXCLUDES(mutex_);

  mutable base::Mutex mutex_;
  base::CondVar filled_;
  Turn turn_;  // set once
  Holder holder_ PANDO_GUARDED_BY(mutex_) = Holder::kNobody;
  base::Instant due_ PANDO_GUARDED_BY(mutex_);  // as returned by the last turn
  // When the core's own thread wakes up by itself; zero while it is awake.
  base::Instant wakes_at_ PANDO_GUARDED_BY(mutex_);
  // The core's own thread waits for an inline turn to end.
  bool wants_turn_ PANDO_GUARDED_BY(mutex_) = false;
  std::vector<Event> events_ PANDO_GUARDED_BY(mutex_);
  std::vector<std::function<void()>> waiting_for_room_ PANDO_GUARDED_BY(mutex_);
  size_t requests_ PANDO_GUARDED_BY(mutex_) = 0;
  size_t request_bytes_ PANDO_GUARDED_BY(mutex_) = 0;
  size_t backlog_requests_ PANDO_GUARDED_BY(mutex_) = 0;
  size_t backlog_bytes_ PANDO_GUARDED_BY(mutex_) = 0;
};

}  // namespace pando::io

#endif  // PANDO_IO_INBOX_H_
