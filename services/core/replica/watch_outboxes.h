// WatchOutboxes: connects the watch streams to the ports that send their events to clients.
//
// Invariant: the Outbox of a stream that a WatchOpen has opened is in `outboxes_`, and that of a
// multiplexed stream is in `updates_`.
//
// Owned by the replica; core thread only.
#ifndef PANDO_REPLICA_WATCH_OUTBOXES_H_
#define PANDO_REPLICA_WATCH_OUTBOXES_H_

#include <algorithm>
#include <memory>
#include <utility>

#include "absl/container/flat_hash_map.h"
#include "base/time.h"
#include "io/client.h"
#include "io/event.h"
#include "model/ids.h"
#include "replica/context.h"
#include "replica/watch_updates.h"
#include "watch/streams.h"

namespace pando::replica {

class WatchOutboxes : public watch::Streams::Sink {
 public:
  // The constructor does not use `ctx`, so this object can be constructed before the Context, which
  // needs it as the sink of the streams.
  explicit WatchOutboxes(Context* ctx) : ctx_(*ctx), updates_(ctx) {}

  bool Refuses(const io::WatchOpen& open) const {
    return ctx_.serving.outdated() && !open.is_internal;
  }
  void Open(const io::WatchOpen& open);
  void Open(const io::MultiplexedOpen& open);
  void Close(model::StreamId stream);
  void Drained(model::StreamId stream);
  const WatchUpdates& updates() const { return updates_; }
  WatchUpdates& updates() { return updates_; }
  // Ends the streams of all clients, because this server has stopped serving. Internal streams stay
  // open. It may be called while the state is on the worker.
  void EndAll();
  // Returns true if a stream was written to since the last call.
  bool TakeWritten() { return std::exchange(wrote_streams_, false); }

  bool TryWrite(model::StreamId stream, model::StreamBatch batch) override;
  bool TryWriteOutput(model::StreamId stream, model::WatchOutput output) override;
  bool WriteOutput(model::StreamId stream, model::WatchOutput output) override;
  void Hurry(model::StreamId stream, model::Revision revision) override;
  void End(model::StreamId stream, model::Error error) override;
  void ReadChanges(model::Revision from) override;
  model::Error TryAddWatches(const model::Namespace& space, int64_t count) override;
  void AddWatches(model::NamespaceId space, int64_t count) override;

 private:
  struct Outbox {
    // Null if EndAll has ended the stream, and the port has not closed it yet.
    std::shared_ptr<io::Stream> stream;
    bool is_internal = false;
  };

  Context& ctx_;
  absl::flat_hash_map<model::StreamId, Outbox> outboxes_;
  WatchUpdates updates_;
  bool wrote_streams_ = false;
};

}  // namespace pando::replica

#endif  // PANDO_REPLICA_WATCH_OUTBOXES_H_
