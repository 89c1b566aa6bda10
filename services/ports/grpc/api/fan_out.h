// FanOut: serves the streams that get events all the time, in rounds at the pace of
// frontend::FanOutPace.
//
// It writes in short slices, between which the loop reads requests and writes replies. Schedule may
// be called by any thread; the rest is for the loop's.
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
  // Returns false if the round has to wait, or nobody waits for one.
  bool StartRound() PANDO_EXCLUDES(mutex_);

  EventLoop* const loop_;
  base::Mutex mutex_;
  std::deque<std::weak_ptr<Writer>> next_round_ PANDO_GUARDED_BY(mutex_);
  bool active_ PANDO_GUARDED_BY(mutex_) = false;  // a call of Pump will follow

  std::deque<std::weak_ptr<Writer>> round_;  // those that have not been served yet
  frontend::FanOutPace pace_;
  Alarm pause_;
};

}  // namespace pando::api

#endif  // PANDO_API_FAN_OUT_H_
