// WatchOutboxes: connects the watch streams to the ports that send their events to clients.
//
// Owned by the replica; core thread only.
#ifndef PANDO_REPLICA_WATCH_OUTBOXES_H_
#define PANDO_REPLICA_WATCH_OUTBOXES_H_

#include <algorithm>
#include <memory>
#include <utility>

#include "absl/container/btree_map.h"
#include "absl/container/btree_set.h"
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
  void OnInitialSent(const io::InitialSent& sent);
  WatchUpdates& updates() { return updates_; }
  // Carries out updates, and opens the streams that have waited for their namespace's share.
  // REQUIRES: the state is not lent.
  void Work() {
    if (!delayed_.empty()) OpenDelayed();
    updates_.Work();
  }
  bool HasWork() const { return updates_.HasWork(); }
  base::Instant next_deadline() const {
    return std::min(updates_.next_deadline(),
                    delayed_.empty() ? base::kNever : due_.begin()->first);
  }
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

  void OpenNow(const io::WatchOpen& open);
  void OpenDelayed();
  void SendInitial(const io::WatchOpen& open);

  Context& ctx_;
  absl::flat_hash_map<model::StreamId, Outbox> outboxes_;
  absl::btree_map<model::StreamId, std::pair<base::Instant, io::WatchOpen>> delayed_;
  absl::btree_set<std::pair<base::Instant, model::StreamId>> due_;  // of delayed_
  WatchUpdates updates_;  // has the Outboxes of multiplexed streams
  bool wrote_streams_ = false;
};

}  // namespace pando::replica

#endif  // PANDO_REPLICA_WATCH_OUTBOXES_H_
