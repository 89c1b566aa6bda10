#include "replica/watches/watch_updates.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "replica/watches/initial_state.h"
#include "replica/watches/watch_entry.h"

namespace pando::replica {
namespace {

// One stream takes at most this many steps before the next stream has its turn.
constexpr size_t kStepsInARowMax = 256;

}  // namespace

void WatchUpdates::Open(io::MultiplexedOpen open) {
  const model::StreamId id = open.stream;
  const bool is_internal = open.purpose == model::StreamPurpose::kInternal;
  Client& client = clients_[id] = {.outbox = std::move(open.outbox),
                                   .is_internal = is_internal,
                                   .obeys_acls = open.purpose == model::StreamPurpose::kClient,
                                   .session = open.session,
                                   .identities = open.identities};
  if (Refuses(open)) return End(id, ctx_.NotServing());
  watch::Streams& streams = ctx_.state.streams();
  model::Error error = streams.Open(id, open.session, std::move(open.identities), open.purpose,
                                    open.lags_until_started);
  if (!error.ok()) return End(id, std::move(error));
  if (!open.only_watch) return;
  AddWatch(id, client, *std::move(open.only_watch));
  streams.EndWhenEmpty(id);
}

void WatchUpdates::Add(io::WatchUpdate update) {
  const model::StreamId id = update.stream;
  Client* client = Find(id);
  if (client == nullptr) return;
  client->updates.push_back(std::move(update));
  Wake(id, *client);
}

void WatchUpdates::Drained(model::StreamId id) {
  ctx_.state.streams().Drained(id);
  Client* client = Find(id);
  if (client == nullptr) return;
  client->full = false;
  Wake(id, *client);
}

// The watch starts at the revision after that of the scan. The stream may have got past that
// revision during the scan, and the watch then starts in the past.
void WatchUpdates::OnInitialSent(const io::InitialSent& sent) {
  Client* client = Find(sent.stream);
  if (client == nullptr) return;
  io::WatchUpdate::Add add = *std::exchange(client->scanned, std::nullopt);
  if (sent.error != nullptr) {
    Write(sent.stream, model::WatchEnded{add.watch, sent.error});
  } else if (Enter(sent.stream, *client, add)) {
    ctx_.budget.Spend(add.targets.size());
    ctx_.state.streams().AddWatch(sent.stream, add.watch, std::move(add.targets),
                                  sent.revision + 1);
  }
  Wake(sent.stream, *client);
}

void WatchUpdates::Close(model::StreamId id) {
  ctx_.state.streams().Close(id);
  clients_.erase(id);
}

WatchUpdates::Client* WatchUpdates::Find(model::StreamId id) {
  const auto found = clients_.find(id);
  return found == clients_.end() ? nullptr : &found->second;
}

void WatchUpdates::Wake(model::StreamId id, Client& client) {
  if (client.MayStep() && !std::exchange(client.ready, true)) ready_.push_back(id);
}

// --- Updates ----------------------------------------------------------------------------------

void WatchUpdates::Work() {
  while (!delayed_.empty() && delayed_.begin()->first <= ctx_.now()) {
    const model::StreamId id = delayed_.begin()->second;
    delayed_.erase(delayed_.begin());
    if (Client* client = Find(id); client != nullptr) {
      client->delayed = false;
      Wake(id, *client);
    }
  }
  if (ready_.empty()) return;
  ctx_.budget.Renew();
  while (!ready_.empty() && !ctx_.budget.spent()) {
    const model::StreamId id = ready_.front();
    ready_.pop_front();
    Client* client = Find(id);
    for (size_t i = 0; i < kStepsInARowMax; ++i, client = Find(id)) {
      if (client == nullptr || !client->MayStep() || ctx_.budget.spent()) break;
      ctx_.budget.Spend(1);
      Step(id, *client);
    }
    if (client == nullptr) continue;
    client->ready = false;
    Wake(id, *client);
  }
}

bool WatchUpdates::Delay(model::StreamId id, Client& client, const io::WatchUpdate::Add& add) {
  if (std::exchange(client.reserved, false)) return false;
  const base::Instant due = ReserveWatch(ctx_, add.targets, add.send_initial, client.identities);
  if (due <= ctx_.now()) return false;
  client.reserved = client.delayed = true;
  delayed_.emplace(due, id);
  return true;
}

void WatchUpdates::Step(model::StreamId id, Client& client) {
  io::WatchUpdate& update = client.updates.front();
  const size_t step = client.steps_done;
  if (step < update.add.size() && Delay(id, client, update.add[step])) return;
  ++client.steps_done;
  if (step < update.add.size()) return AddWatch(id, client, std::move(update.add[step]));
  const size_t cancel = step - update.add.size();
  if (cancel == update.cancel.size()) return FinishUpdate(id, client);
  ctx_.budget.Spend(ctx_.state.streams().CancelWatch(id, update.cancel[cancel]));
}

void WatchUpdates::AddWatch(model::StreamId id, Client& client, io::WatchUpdate::Add add) {
  watch::Streams& streams = ctx_.state.streams();
  if (streams.HasWatch(id, add.watch)) {
    return streams.Abort(id, {.reason = model::Reason::kInvalidArgument,
                              .detail = absl::StrCat("watch_id ", add.watch.value(),
                                                     " is in use on this stream: choose another")});
  }
  ctx_.budget.Spend(add.targets.size());
  if (add.refused == nullptr && !Enter(id, client, add)) return;
  if (add.refused == nullptr && add.send_initial) {
    model::Error error = streams.CheckWatch(id, add.targets, add.start_revision);
    if (error.ok()) error = streams.CheckQuota(id, add.targets);
    if (error.ok()) return SendInitial(id, client, std::move(add));
    add.refused = std::make_shared<model::Error>(std::move(error));
  }
  if (add.refused == nullptr) {
    streams.AddWatch(id, add.watch, std::move(add.targets), add.start_revision);
  } else {
    Write(id, model::WatchEnded{add.watch, std::move(add.refused)});
  }
}

bool WatchUpdates::Enter(model::StreamId id, const Client& client,
                         const io::WatchUpdate::Add& add) {
  model::Error error = EnterNamespaces(ctx_, add.targets, client.session, client.identities);
  if (error.ok() && client.obeys_acls) {
    error = CheckReadable(ctx_.state.machine(), add.targets, client.session, client.identities);
  }
  if (!error.ok()) {
    Write(id, model::WatchEnded{add.watch, std::make_shared<model::Error>(std::move(error))});
    return false;
  }
  return true;
}

void WatchUpdates::SendInitial(model::StreamId id, Client& client, io::WatchUpdate::Add add) {
  const InitialState initial(add.targets, client.identities, client.session);
  std::optional<model::WalkResult> all = initial.FromMemory(ctx_.state.machine());
  ctx_.budget.Spend(model::kWalkInTurnNodesMax);
  if (all) {
    if (!all->nodes.empty() &&
        !TryWrite(id, model::WatchInitial{add.watch, *std::move(all), ctx_.state.applied()})) {
      // The step is repeated once the Outbox has room, with the state of that time.
      client.updates.front().add[--client.steps_done] = std::move(add);
      client.full = client.reserved = true;
      return;
    }
    return ctx_.state.streams().AddWatch(id, add.watch, std::move(add.targets), {});
  }
  const auto try_write = [outbox = client.outbox, watch = add.watch](model::Revision revision,
                                                                     model::WalkResult part) {
    return outbox->TryWrite(model::WatchInitial{watch, std::move(part), revision});
  };
  const auto finish = [outbox = client.outbox, watch = add.watch, id, post = ctx_.adapters.post](
                          model::Revision revision, model::WalkResult rest) {
    if (!rest.nodes.empty()) outbox->Write(model::WatchInitial{watch, std::move(rest), revision});
    post(io::InitialSent{id, revision});
  };
  const auto abort = [id, post = ctx_.adapters.post](model::Error error) {
    post(io::InitialSent{id, {}, std::make_shared<model::Error>(std::move(error))});
  };
  const auto has_room = [outbox = client.outbox] { return outbox->HasRoomForLargeOutput(); };
  client.scanned = std::move(add);
  ctx_.adapters.store->StartScan(
      {.ranges = initial.Ranges(),
       .sink = initial.MakeScanSink({try_write, finish, abort, has_room})});
}

void WatchUpdates::FinishUpdate(model::StreamId id, Client& client) {
  const io::WatchUpdate update = std::move(client.updates.front());
  client.updates.pop_front();
  client.steps_done = 0;
  // The first update is answered even if it asks for nothing.
  if (!std::exchange(client.answered, true) && update.add.empty()) {
    ctx_.state.streams().Report(id, {});
  }
  if (update.report) ctx_.state.streams().Report(id, update.report);
  client.outbox->UpdateDone();
  if (update.is_last) ctx_.state.streams().EndWhenEmpty(id);
}

// --- Outboxes ---------------------------------------------------------------------------------

// Flattened, because it runs once for each stream that a change matches (tests/guard).
[[gnu::flatten]] bool WatchUpdates::TryWrite(model::StreamId id, model::WatchOutput&& output) {
  const Client* client = Find(id);
  if (client == nullptr) return false;
  wrote_internal_ |= client->is_internal;
  return client->outbox->TryWrite(std::move(output));
}

bool WatchUpdates::Write(model::StreamId id, model::WatchOutput output) {
  Client* client = Find(id);
  if (client == nullptr) return false;
  wrote_internal_ |= client->is_internal;
  const bool accepts_more = client->outbox->Write(std::move(output));
  client->full |= !accepts_more;
  return accepts_more;
}

void WatchUpdates::Hurry(model::StreamId id, model::Revision revision) {
  if (const Client* client = Find(id); client != nullptr) client->outbox->Hurry(revision);
}

void WatchUpdates::End(model::StreamId id, model::Error error) {
  const Client* client = Find(id);
  if (client == nullptr) return;
  wrote_internal_ |= client->is_internal;
  client->outbox->End(std::move(error));
  clients_.erase(id);
}

// The Outboxes are ended directly and not through watch::Streams, which the worker may have. To
// watch::Streams, these streams look full until their ports close them.
void WatchUpdates::EndAllButInternal() {
  std::vector<model::StreamId> ids;
  for (const auto& [id, client] : clients_) {
    if (!client.is_internal) ids.push_back(id);
  }
  std::sort(ids.begin(), ids.end());  // must not depend on hash order
  const model::Error error = ctx_.NotServing();
  for (const model::StreamId id : ids) End(id, error);
}

// --- The change log, the namespaces and the memory --------------------------------------------

void WatchUpdates::ReadChanges(model::Revision from) {
  ctx_.adapters.store->ReadChanges(from, model::kChangesReadBytesMax);
}

const model::Acl* WatchUpdates::PresentAcl(std::string_view path) {
  return ctx_.state.machine().AclOf(path);
}

bool WatchUpdates::HasOlderNode(std::string_view path) {
  const std::optional<model::Stat> stat = ctx_.state.machine().StatOf(path);
  return stat && stat->create_revision < ctx_.state.applied();
}

model::Error WatchUpdates::TryAddWatches(const model::Namespace& space, int64_t count) {
  model::Error error = ctx_.adapters.namespaces->TryAddWatches(space, count);
  if (!error.ok()) ctx_.limiter.CountRefused(&space);
  return error;
}

void WatchUpdates::AddWatches(model::NamespaceId space, int64_t count) {
  ctx_.adapters.namespaces->AddWatches(space, count);
}

bool WatchUpdates::HasMemoryForWatches(size_t bytes) {
  return ctx_.adapters.memory->AdmitsWatches(watch_memory_ ? watch_memory_->bytes() : 0, bytes);
}

void WatchUpdates::SetWatchBytes(size_t bytes) {
  if (!watch_memory_) watch_memory_.emplace(ctx_.adapters.memory, io::MemoryUse::kWatches);
  watch_memory_->Set(bytes);
}

bool WatchUpdates::SetLastAclBytes(size_t bytes) {
  if (!last_acl_memory_)
    last_acl_memory_.emplace(ctx_.adapters.memory, io::MemoryUse::kDeletedAcls);
  last_acl_memory_->Set(bytes);
  return last_acl_memory_->HasRoom();
}

}  // namespace pando::replica
