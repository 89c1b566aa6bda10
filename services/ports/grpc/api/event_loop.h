// EventLoop: the thread that runs all calls of the API, on one completion queue of gRPC
// (docs/decisions/0026).
//
//   ┌─► take what is ready ──► a turn of the core ──► write replies, then streams ─┐
//   └──────────────────────────────────────────────────────────────────────────────┘
//
// Each step is bounded, so that neither many requests nor large responses keep the other steps
// waiting.
//
// Replies overtake the output of streams. transport/read_quantum.h keeps a client that floods its
// connection from holding the thread in a poll.
#ifndef PANDO_API_EVENT_LOOP_H_
#define PANDO_API_EVENT_LOOP_H_

#include <grpc/grpc.h>
#include <grpcpp/completion_queue.h>

#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <ctime>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <thread>
#include <utility>
#include <vector>

#include "api/inbox_quota.h"
#include "base/mutex.h"
#include "base/time.h"
#include "io/client.h"
#include "io/inbox.h"

namespace pando::api {

class Alarm;

// A stream with output to write.
class Writer {
 public:
  virtual ~Writer() = default;
  // Starts to write, unless a write is in progress. Called by the loop; must not block.
  virtual void Pump() = 0;
};

// An operation of gRPC that has been started on the loop's queue.
class Tag {
 public:
  virtual ~Tag() = default;
  virtual void OnComplete(bool ok) = 0;
};

class EventLoop : public io::Egress {
 public:
  using Clock = std::chrono::steady_clock;

  // The arguments must outlive the loop.
  explicit EventLoop(io::Inbox* inbox, const io::SharedNamespaces* namespaces = nullptr)
      : inbox_(inbox), inbox_quota_(namespaces) {}
  // REQUIRES: Stop was called if Start was.
  ~EventLoop() override = default;

  // `queue` must outlive the thread.
  void Start(grpc::CompletionQueue* queue);
  // Delivers everything that was handed over, shuts the queue down and ends the thread.
  // REQUIRES: the queue's server has been shut down.
  void Stop() PANDO_EXCLUDES(mutex_);

  // These may be called by any thread.
  // Every CallContext counts itself here while it exists.
  void AddCall() { ++calls_; }
  void RemoveCall() PANDO_EXCLUDES(mutex_);
  // Returns when no call is left, or after `timeout`. Not for the loop's own thread.
  void AwaitCalls(base::Duration timeout) PANDO_EXCLUDES(mutex_);
  void Send(std::vector<Batch> batches) override PANDO_EXCLUDES(mutex_);
  // Has the loop call `writer->Pump()` in its next round.
  void Schedule(std::shared_ptr<Writer> writer) PANDO_EXCLUDES(mutex_);

  // The rest is for the loop's own thread.

  // As Inbox::TryPost, but the loop runs the core itself if that is idle. Also fails if the batch's
  // namespace has used its quota of the inbox. `waiter`, if given, is scheduled once there is
  // room.
  [[nodiscard]] bool TryPost(io::RequestBatch&& batch, std::weak_ptr<Writer> waiter = {});
  // The sink's remaining requests no longer count for their tenant: its lane is closed or paused.
  void Abandon(const io::ReplySink* sink) { ReleaseQuota(sink, SIZE_MAX); }
  InboxQuota* inbox_quota() { return &inbox_quota_; }
  // Starts `operations`. `tag` is completed later, never within this function. Returns true if gRPC
  // did not have to wait for the client.
  bool StartBatch(grpc_call* call, std::span<const grpc_op> operations, Tag* tag);
  grpc_completion_queue* queue() const { return queue_->cq(); }

 private:
  friend class Alarm;
  using Alarms = std::multimap<Clock::time_point, Alarm*>;

  struct Wake : Tag {
    explicit Wake(EventLoop* owner) : loop(owner) {}
    void OnComplete(bool ok) override;
    EventLoop* const loop;
  };

  bool PostToInbox(io::RequestBatch&& batch, std::weak_ptr<Writer> waiter);
  void ReleaseQuota(const io::ReplySink* sink, size_t requests);
  void Run() PANDO_EXCLUDES(mutex_);
  // Waits until there is something to do. Returns false when stopped with nothing left.
  bool Sleep() PANDO_EXCLUDES(mutex_);
  void Poll(size_t empty_polls_max);
  // Handles one event of the queue. Returns false if there is none by `deadline`.
  bool HandleEvent(gpr_timespec deadline);
  void RingAlarms();
  void RunCompleted();
  // Returns false if it had to leave something for later.
  bool WriteOutput() PANDO_EXCLUDES(mutex_);
  void TakeOutput() PANDO_EXCLUDES(mutex_);
  // Whether the caller has to call SetWake.
  bool ClaimWake() PANDO_REQUIRES(mutex_);
  void SetWake();

  io::Inbox* const inbox_;
  grpc::CompletionQueue* queue_ = nullptr;
  Wake wake_{this};
  grpc_call* wake_call_ = nullptr;
  std::atomic<size_t> calls_ = 0;

  base::Mutex mutex_;
  base::CondVar calls_ended_;
  std::vector<Batch> sent_ PANDO_GUARDED_BY(mutex_);
  std::deque<std::shared_ptr<Writer>> next_round_ PANDO_GUARDED_BY(mutex_);
  bool sleeping_ PANDO_GUARDED_BY(mutex_) = false;
  bool waking_ PANDO_GUARDED_BY(mutex_) = false;  // wake_ is on its way through the queue
  bool stopping_ PANDO_GUARDED_BY(mutex_) = false;

  InboxQuota inbox_quota_;
  std::deque<Batch> replies_;
  std::deque<std::shared_ptr<Writer>> round_;    // those that have not been served yet
  std::deque<std::pair<Tag*, bool>> completed_;  // within StartBatch
  Alarms alarms_;
  bool posted_ = false;  // since the last turn of the core
  std::thread thread_;
};

// Has the loop call a function later. Used on the loop's thread; if it is not set, any thread may
// destroy it.
class Alarm {
 public:
  explicit Alarm(EventLoop* loop) : loop_(loop) {}
  Alarm(const Alarm&) = delete;
  Alarm& operator=(const Alarm&) = delete;
  ~Alarm() { Cancel(); }

  // Replaces an earlier setting. `ring` may be called a millisecond late, and may destroy the
  // alarm.
  void Set(base::Duration after, std::function<void()> ring);
  void Cancel();
  bool is_set() const { return place_.has_value(); }

 private:
  friend class EventLoop;

  EventLoop* const loop_;
  std::optional<EventLoop::Alarms::iterator> place_;
  std::function<void()> ring_;
};

}  // namespace pando::api

#endif  // PANDO_API_EVENT_LOOP_H_
