// WatchUpdates connects the watch streams to the ports. It opens streams, adds and cancels watches
// as their clients request it, and passes the output of watch::Streams on to the Outboxes.
//
// A stream's updates take effect in order, one watch at a time. They wait while the stream's Outbox
// is full, while a scan sends a watch's initial state, while the tenant of the next watch is over
// its allowance, and while the turn's budget is spent. The stream's other watches get their events
// meanwhile.
//
// Invariant: `waiting_bytes_` is the size of the `updates` of all clients. A stream is in `ready_`
// at most once.
//
// Owned by the replica; core thread only.
#ifndef PANDO_REPLICA_WATCHES_WATCH_UPDATES_H_
#define PANDO_REPLICA_WATCHES_WATCH_UPDATES_H_

#include <cstddef>
#include <deque>
#include <list>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "absl/container/btree_set.h"
#include "absl/container/node_hash_map.h"
#include "base/time.h"
#include "io/event.h"
#include "io/multiplexed_stream.h"
#include "model/ids.h"
#include "model/limits.h"
#include "replica/context.h"
#include "watch/streams.h"

namespace pando::replica {

class WatchUpdates final : public watch::Streams::Sink {
 public:
  // The constructor does not use `ctx`, so this object can be constructed before the Context, which
  // needs it as the sink of the streams.
  explicit WatchUpdates(Context* ctx) : ctx_(*ctx) {}

  // Returns true if Open would refuse the stream without using the state.
  bool Refuses(const io::MultiplexedOpen& open) const {
    if (open.purpose == model::StreamPurpose::kClient) {
      return ctx_.serving->state() != Serving::State::kServing;
    }
    return open.purpose == model::StreamPurpose::kWaiter && ctx_.serving->outdated();
  }
  void Open(io::MultiplexedOpen open);
  // These four ignore unknown streams.
  void Add(io::WatchUpdate update);
  void Drained(model::StreamId id);
  void OnInitialSent(const io::InitialSent& sent);
  void Close(model::StreamId id);

  // Carries out waiting updates, and renews the turn's budget for that. REQUIRES: the state is not
  // on the worker.
  void Work();
  bool HasWork() const { return !ready_.empty(); }
  base::Instant next_deadline() const {
    return delayed_.empty() ? base::kNever : delayed_.begin()->first;
  }

  // Ends the streams of clients and waiters, because this server has stopped serving. It may be
  // called while the state is on the worker.
  void EndAllButInternal();
  // Returns true if an internal stream was written to or ended since the last call.
  bool TakeWroteInternal() { return std::exchange(wrote_internal_, false); }

  // watch::Streams::Sink
  bool TryWrite(model::StreamId id, model::WatchOutput&& output) override;
  bool Write(model::StreamId id, model::WatchOutput output) override;
  void Hurry(model::StreamId id, model::Revision revision) override;
  void End(model::StreamId id, model::Error error) override;
  void ReadChanges(model::Revision from) override;
  const model::Acl* PresentAcl(std::string_view path) override;
  bool HasOlderNode(std::string_view path) override;
  model::Error TryAddWatches(const model::Namespace& space, int64_t count) override;
  void AddWatches(model::NamespaceId space, int64_t count) override;
  bool HasMemoryForWatches(size_t bytes) override;
  void SetWatchBytes(size_t bytes) override;
  bool SetLastAclBytes(size_t bytes) override;

 private:
  struct Client {
    std::shared_ptr<io::MultiplexedStream> outbox;
    bool is_internal = false;
    bool obeys_acls = false;
    model::SessionId session;
    std::vector<model::Identity> identities;
    std::list<io::WatchUpdate> updates;
    // How many steps of the first update are done. Its steps are its adds, and then its cancels.
    size_t steps_done = 0;
    // The watch whose initial state is being scanned.
    std::optional<io::WatchUpdate::Add> scanned;
    // The Outbox is full. Drained resets this.
    bool full = false;
    // At least one update of the stream has been completed.
    bool answered = false;
    // The stream is in `ready_`, or Work is running its steps.
    bool ready = false;
    // The cost of the next watch to add has been charged to its tenant already.
    bool reserved = false;
    // The stream is in `delayed_`.
    bool delayed = false;

    bool MayStep() const { return !updates.empty() && !full && !scanned && !delayed; }
  };

  Client* Find(model::StreamId id);
  // Puts the stream into `ready_` if it can take a step and is not there yet.
  void Wake(model::StreamId id, Client& client);
  // Charges the watch to its tenant's allowance, once. Returns true if the watch has to wait for
  // that allowance; the stream is then in `delayed_`.
  bool Delay(model::StreamId id, Client& client, const io::WatchUpdate::Add& add);
  // Step and AddWatch may end the stream, which destroys `client`.
  void Step(model::StreamId id, Client& client);
  void AddWatch(model::StreamId id, Client& client, io::WatchUpdate::Add add);
  // Ends the watch and returns false if the client may not enter one of its namespaces.
  bool Enter(model::StreamId id, const Client& client, const io::WatchUpdate::Add& add);
  void FinishUpdate(model::StreamId id, Client& client);
  void SendInitial(model::StreamId id, Client& client, io::WatchUpdate::Add add);

  Context& ctx_;
  absl::node_hash_map<model::StreamId, Client> clients_;
  // The streams that can take a step, and those that wait for an allowance until the given time.
  // Both may include streams that have been closed since.
  std::deque<model::StreamId> ready_;
  absl::btree_set<std::pair<base::Instant, model::StreamId>> delayed_;
  bool wrote_internal_ = false;
  // These charges are created on first use, because the Context is constructed after this object.
  std::optional<io::Charge> watch_memory_;
  std::optional<io::Charge> last_acl_memory_;
};

}  // namespace pando::replica

#endif  // PANDO_REPLICA_WATCHES_WATCH_UPDATES_H_
