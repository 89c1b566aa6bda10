#include "replica/watch_outboxes.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "model/limits.h"
#include "replica/initial_state.h"
#include "replica/watch_entry.h"

namespace pando::replica {

// The watch of a lock or an election must be in place before the reads that follow it.
void WatchOutboxes::Open(const io::WatchOpen& open) {
  if (open.ignores_acls || Refuses(open)) return OpenNow(open);
  const base::Instant due = ReserveWatch(ctx_, open.targets, open.send_initial, open.identities);
  if (due <= ctx_.now) return OpenNow(open);
  delayed_.try_emplace(open.stream, due, open);
  due_.emplace(due, open.stream);
}

void WatchOutboxes::OpenDelayed() {
  ctx_.budget.Renew();
  while (!due_.empty() &&
         (ctx_.shutting_down || (due_.begin()->first <= ctx_.now && !ctx_.budget.spent()))) {
    const auto next = delayed_.extract(due_.begin()->second);
    due_.erase(due_.begin());
    OpenNow(next.mapped().second);
  }
}

void WatchOutboxes::OpenNow(const io::WatchOpen& open) {
  outboxes_[open.stream] = {open.outbox, open.is_internal};
  if (Refuses(open)) return End(open.stream, ctx_.NotServing());
  ctx_.budget.Spend(open.send_initial ? model::kWalkInTurnNodesMax : open.targets.size());
  if (model::Error error = EnterNamespaces(ctx_, open.targets, open.session, open.identities);
      !error.ok()) {
    return End(open.stream, std::move(error));
  }
  const bool send_initial = open.send_initial;
  watch::Streams::Open stream{open.stream,      open.session,        open.identities,
                              open.targets,     open.start_revision, send_initial,
                              open.is_internal, open.ignores_acls};
  if (model::Error error = ctx_.state.streams().Add(std::move(stream)); !error.ok()) {
    End(open.stream, std::move(error));
    return;
  }
  if (send_initial) SendInitial(open);
}

// A small state is read from memory in this turn; the scan thread reads a large one at one
// revision. In both cases the stream continues with the first change after that revision.
void WatchOutboxes::SendInitial(const io::WatchOpen& open) {
  const InitialState initial(open.targets, open.identities);
  if (std::optional<model::WalkResult> all = initial.FromMemory(ctx_.state.machine())) {
    open.outbox->WriteInitialDone(ctx_.state.applied(), *std::move(all));
    ctx_.state.streams().InitialDone(open.stream, ctx_.state.applied());
    return;
  }
  const auto try_write = [outbox = open.outbox](model::Revision revision, model::WalkResult part) {
    return outbox->TryWriteInitial(revision, std::move(part));
  };
  const auto finish = [outbox = open.outbox, stream = open.stream, post = ctx_.adapters.post](
                          model::Revision revision, model::WalkResult rest) {
    outbox->WriteInitialDone(revision, std::move(rest));
    post(io::InitialSent{stream, revision});
  };
  const auto abort = [outbox = open.outbox, stream = open.stream,
                      post = ctx_.adapters.post](model::Error error) {
    outbox->End(std::move(error));
    post(io::WatchClose{stream});
  };
  ctx_.adapters.store->StartScan(
      {.ranges = initial.Ranges(), .sink = initial.MakeScanSink({try_write, finish, abort})});
}

void WatchOutboxes::Open(const io::MultiplexedOpen& open) {
  model::Error error = ctx_.serving.outdated() ? ctx_.NotServing()
                                               : ctx_.state.streams().AddMultiplexed(
                                                     open.stream, open.session, open.identities);
  if (error.ok()) return updates_.Open(open);
  open.outbox->End(std::move(error));
}

void WatchOutboxes::Drained(model::StreamId stream) {
  ctx_.state.streams().Drained(stream);
  updates_.Drained(stream);
}

void WatchOutboxes::OnInitialSent(const io::InitialSent& sent) {
  if (outboxes_.contains(sent.stream)) {
    ctx_.state.streams().InitialDone(sent.stream, sent.revision);
  } else {
    updates_.OnInitialSent(sent);
  }
}

void WatchOutboxes::Close(model::StreamId stream) {
  ctx_.state.streams().Close(stream);
  outboxes_.erase(stream);
  if (const auto found = delayed_.find(stream); found != delayed_.end()) {
    due_.erase({found->second.first, stream});
    delayed_.erase(found);
  }
  updates_.Close(stream);
}

void WatchOutboxes::EndAll() {
  // Not through the streams, which the worker may have. They count as full until they are closed.
  std::vector<model::StreamId> ids;
  for (const auto& [id, outbox] : outboxes_) {
    if (outbox.stream != nullptr && !outbox.is_internal) ids.push_back(id);
  }
  std::sort(ids.begin(), ids.end());  // must not depend on hash order
  for (const model::StreamId id : ids) {
    std::exchange(outboxes_.at(id).stream, nullptr)->End(ctx_.NotServing());
    wrote_streams_ = true;
  }
  for (const auto& [id, delayed] : std::exchange(delayed_, {})) {
    delayed.second.outbox->End(ctx_.NotServing());
    wrote_streams_ = true;
  }
  due_.clear();
  updates_.EndAll(ctx_.NotServing());
}

bool WatchOutboxes::TryWrite(model::StreamId stream, model::StreamBatch batch) {
  wrote_streams_ = true;
  const Outbox& outbox = outboxes_.at(stream);
  return outbox.stream != nullptr && outbox.stream->TryWrite(std::move(batch));
}

bool WatchOutboxes::TryWriteOutput(model::StreamId stream, model::WatchOutput output) {
  return updates_.TryWrite(stream, std::move(output));
}

bool WatchOutboxes::WriteOutput(model::StreamId stream, model::WatchOutput output) {
  return updates_.Write(stream, std::move(output));
}

void WatchOutboxes::Hurry(model::StreamId stream, model::Revision revision) {
  updates_.Hurry(stream, revision);
}

void WatchOutboxes::End(model::StreamId stream, model::Error error) {
  const auto found = outboxes_.find(stream);
  if (found == outboxes_.end()) return updates_.End(stream, std::move(error));
  wrote_streams_ = true;
  if (found->second.stream != nullptr) found->second.stream->End(std::move(error));
  outboxes_.erase(found);
}

void WatchOutboxes::ReadChanges(model::Revision from) {
  ctx_.adapters.store->ReadChanges(from, model::kChangesReadBytesMax);
}

model::Error WatchOutboxes::TryAddWatches(const model::Namespace& space, int64_t count) {
  model::Error error = ctx_.adapters.namespaces->TryAddWatches(space, count);
  if (!error.ok()) ctx_.shares.CountRefused(&space);
  return error;
}

void WatchOutboxes::AddWatches(model::NamespaceId space, int64_t count) {
  ctx_.adapters.namespaces->AddWatches(space, count);
}

}  // namespace pando::replica
