// Intake: passes the core's output to the ZooKeeper port: the changes of the whole tree, and
// replies. The core writes it, and the port's thread takes it, with at most one wake-up for each
// turn of the core.
//
// Thread-safe.
#ifndef PANDO_ZOOKEEPER_INTAKE_H_
#define PANDO_ZOOKEEPER_INTAKE_H_

#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include "base/mutex.h"
#include "io/client.h"
#include "io/multiplexed_stream.h"
#include "model/reply.h"
#include "model/watch.h"

namespace pando::zookeeper {

// The output of one turn of the core.
struct Turn {
  std::vector<model::StreamBatch> batches;  // in the order of their revisions
  // If set, the stream was refused further batches after this many. They are sent again later.
  std::optional<size_t> lags_after;
  // In the order in which they were decided. None shows a change of a later turn.
  std::vector<io::Completion> completions;
  std::optional<model::Error> stream_ended;  // after `batches`
};

class Intake : public io::Egress, public io::MultiplexedStream, public io::ReplySink {
 public:
  // Limit of changes that were not taken yet. Above it the stream lags. The batch that crosses it
  // is accepted: the core would have to match a refused one again, and keeps it in memory anyway.
  static constexpr size_t kBytesMax = size_t{16} << 20;
  // The same while no client is connected; above it the port is woken.
  static constexpr size_t kIdleBytesMax = size_t{1} << 20;

  // `wake` is called when there is something to take, at most once until Take(), and must not
  // block. The intake is idle at first.
  explicit Intake(std::function<void()> wake) : wake_(std::move(wake)) {}

  // While idle, `wake` is called only for replies, or when many changes have gathered. Used
  // while no client is connected that could watch them. Code that reads the port's state must call
  // Take() first.
  void SetIdle(bool idle) PANDO_EXCLUDES(mutex_);

  // Returns the turns that have ended. Sets `*drained` if the stream was refused and has room
  // again.
  std::vector<Turn> Take(bool* drained) PANDO_EXCLUDES(mutex_);

  // Called by the core. All batches are for this port.
  void Send(std::vector<Batch> batches) override PANDO_EXCLUDES(mutex_);
  bool TryWrite(model::WatchOutput&& output) override PANDO_EXCLUDES(mutex_);
  bool Write(model::WatchOutput output) override PANDO_EXCLUDES(mutex_);
  void End(model::Error error) override PANDO_EXCLUDES(mutex_);
  void Deliver(std::vector<io::Completion> completions) override;

 private:
  const std::function<void()> wake_;
  base::Mutex mutex_;
  Turn open_ PANDO_GUARDED_BY(mutex_);
  std::vector<Turn> ended_ PANDO_GUARDED_BY(mutex_);
  size_t bytes_ PANDO_GUARDED_BY(mutex_) = 0;
  bool refused_ PANDO_GUARDED_BY(mutex_) = false;
  bool idle_ PANDO_GUARDED_BY(mutex_) = true;
  bool woken_ PANDO_GUARDED_BY(mutex_) = false;
};

// Returns the event that makes the core write all changes of the tree to `intake`, from the next
// one on.
io::MultiplexedOpen StreamOfAllChanges(model::StreamId stream, std::shared_ptr<Intake> intake);

}  // namespace pando::zookeeper

#endif  // PANDO_ZOOKEEPER_INTAKE_H_
