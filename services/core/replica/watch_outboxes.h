// WatchOutboxes: connects the watch streams to the ports that send their events to clients.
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
  // Does not use `ctx` yet, so that it can be constructed first.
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
  // Ends the streams of clients, because this server does not serve. The state may be lent.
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
    std::shared_ptr<io::Stream> stream;  // null: ended, and not closed yet
    bool is_internal = false;
  };

  Context& ctx_;
  absl::flat_hash_map<model::StreamId, Outbox> outboxes_;
  WatchUpdates updates_;  // has the Outboxes of multiplexed streams
  bool wrote_streams_ = false;
};

}  // namespace pando::replica

#endif  // PANDO_REPLICA_WATCH_OUTBOXES_H_
