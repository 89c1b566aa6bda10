#include "replica/watch_outboxes.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "model/limits.h"
#include "replica/watch_entry.h"

namespace pando::replica {

void WatchOutboxes::Open(const io::WatchOpen& open) {
  outboxes_[open.stream] = {open.outbox, open.is_internal};
  if (Refuses(open)) return End(open.stream, ctx_.NotServing());
  ctx_.budget.Spend(open.targets.size());
  model::Error error = EnterNamespaces(ctx_, open.targets, open.session, open.identities);
  if (error.ok()) {
    error = ctx_.state.streams().Add({open.stream, open.session, open.identities, open.targets,
                                      open.start_revision, open.is_internal, open.ignores_acls});
  }
  if (!error.ok()) End(open.stream, std::move(error));
}

void WatchOutboxes::Open(const io::MultiplexedOpen& open) {
  model::Error error = ctx_.serving.outdated() ? ctx_.NotServing()
                                               : ctx_.state.streams().AddMultiplexed(
                                                     open.stream, open.session, open.identities,
                                                     open.lags_until_started);
  if (error.ok()) return updates_.Open(open);
  open.outbox->End(std::move(error));
}

void WatchOutboxes::Drained(model::StreamId stream) {
  ctx_.state.streams().Drained(stream);
  updates_.Drained(stream);
}

void WatchOutboxes::Close(model::StreamId stream) {
  ctx_.state.streams().Close(stream);
  outboxes_.erase(stream);
  updates_.Close(stream);
}

void WatchOutboxes::EndAll() {
  // The Outboxes are ended directly and not through watch::Streams, which the worker may have. To
  // watch::Streams, these streams look full until their ports close them.
  std::vector<model::StreamId> ids;
  for (const auto& [id, outbox] : outboxes_) {
    if (outbox.stream != nullptr && !outbox.is_internal) ids.push_back(id);
  }
  std::sort(ids.begin(), ids.end());  // must not depend on hash order
  for (const model::StreamId id : ids) {
    std::exchange(outboxes_.at(id).stream, nullptr)->End(ctx_.NotServing());
    wrote_streams_ = true;
  }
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
  if (!error.ok()) ctx_.limiter.CountRefused(&space);
  return error;
}

void WatchOutboxes::AddWatches(model::NamespaceId space, int64_t count) {
  ctx_.adapters.namespaces->AddWatches(space, count);
}

}  // namespace pando::replica
