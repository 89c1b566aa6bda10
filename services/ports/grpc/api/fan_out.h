// FanOut pumps the watch streams that get events all the time. It does so in rounds, with the
// pauses that frontend::FanOutPace sets, so that the events of a pause share one write.
//
// A round is written in short slices, between which the loop reads requests and writes replies.
// ServerState owns the FanOut. Any thread may call Schedule; everything else runs on the loop's
// thread.
//
// Invariant: while a writer waits in `round_` or `next_round_`, `active_` is true.
#ifndef PANDO_API_FAN_OUT_H_
#define PANDO_API_FAN_OUT_H_

#include <deque>
#include <memory>

#include "api/event_loop.h"
#include "base/mutex.h"
#include "base/time.h"
#include "frontend/fan_out_pace.h"

namespace pando::api {

class FanOut : public Writer, public std::enable_shared_from_this<FanOut> {
 public:
  // `loop` must outlive this object.
  explicit FanOut(EventLoop* loop) : loop_(loop), pause_(loop) {}

  // Calls `writer->Pump()` in the next round, unless the writer is gone by then.
  void Schedule(std::weak_ptr<Writer> writer) PANDO_EXCLUDES(mutex_);
  void Pump() override PANDO_EXCLUDES(mutex_);

 private:
  // Makes the scheduled writers the current round. Returns false if there are none, or if the round
  // has to wait for the end of a pause.
  bool StartRound() PANDO_EXCLUDES(mutex_);

  EventLoop* const loop_;
  base::Mutex mutex_;
  std::deque<std::weak_ptr<Writer>> next_round_ PANDO_GUARDED_BY(mutex_);
  // This is true if a call of Pump will follow, from the loop's schedule or from `pause_`.
  bool active_ PANDO_GUARDED_BY(mutex_) = false;

  // These are the writers of the current round that have not been pumped yet.
  std::deque<std::weak_ptr<Writer>> round_;
  frontend::FanOutPace pace_;
  Alarm pause_;
};

}  // namespace pando::api

#endif  // PANDO_API_FAN_OUT_H_
