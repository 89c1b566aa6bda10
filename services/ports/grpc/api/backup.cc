#include "api/backup.h"

#include <algorithm>
#include <string_view>
#include <utility>

#include "api/errors.h"
#include "base/check.h"
#include "model/limits.h"

namespace pando::api {
namespace {

constexpr size_t kChunkBytesMax = model::kScanChunkBytesMax;

}  // namespace

std::shared_ptr<Reactor> BackupCall::Start(ServerState* server, const CallContext& context,
                                           const v1::SnapshotRequest& request) {
  const Call call(server, MethodOf("ClusterService/Snapshot"), context, &request);
  Caller caller;
  const model::Error error = call.Authorize(request.header(), &caller);
  const auto self = std::make_shared<BackupCall>(call);
  base::MutexLock lock(&self->mutex_);
  if (!error.ok()) {
    self->EndWith(error);
  } else {
    self->Post({.min_revision = caller.header.min_revision,
                .consistency = caller.header.consistency,
                .deadline = call.Deadline(),
                .body = io::TakeBackup{self}});
  }
  self->Proceed();
  return self;
}

BackupCall::BackupCall(const Call& call) : StreamCall(call) {}

// --- From the core and the scan ---------------------------------------------------------------

// The completion and the scan's calls come from different threads, in any order.
void BackupCall::TakeReply(io::Completion& completion) {
  if (!completion.reply.ok()) EndWith(completion.reply.error);
}

void BackupCall::Begin(const io::StateMark& mark) {
  base::MutexLock lock(&mutex_);
  revision_ = mark.revision;
  encoder_.emplace(codec::SnapshotHeader{server_->options().cluster(), mark});
}

io::TakeResult BackupCall::Take(model::Revision revision,
                                const std::vector<model::RecordWrite>& records) {
  base::MutexLock lock(&mutex_);
  if (ending()) return io::TakeResult::kCancelled;
  CHECK(revision == revision_);
  if (unsent_.size() + encoder_->encoded().size() > model::kOutboxBytesMax) {
    return io::TakeResult::kFull;
  }
  for (const model::RecordWrite& record : records) encoder_->Add(record.key, *record.value);
  SchedulePump();
  return io::TakeResult::kAccepted;
}

void BackupCall::Finish(model::Revision, absl::Status status) {
  base::MutexLock lock(&mutex_);
  if (ending()) return;
  if (status.ok()) {
    encoder_->Finish();
    EndWith({});
  } else {
    EndWith(ErrorOfScan(status));
  }
  if (encoder_) call_.SetUnread(unsent_.size() + encoder_->encoded().size() + 2 * kChunkBytesMax);
  SchedulePump();
}

// --- To the client ----------------------------------------------------------------------------

// Returns false if there is nothing to write yet.
bool BackupCall::WriteNext() {
  if (!encoder_ || failed()) return false;
  if (unsent_from_ == unsent_.size()) {
    unsent_ = encoder_->Take();
    unsent_from_ = 0;
  }
  if (unsent_.empty()) return false;
  const std::string_view chunk = std::string_view(unsent_).substr(unsent_from_, kChunkBytesMax);
  unsent_from_ += chunk.size();
  hasher_.Add(chunk);
  v1::SnapshotResponse message;
  server_->WriteHeader(revision_, {}, message.mutable_header());
  message.set_revision(static_cast<int64_t>(revision_.value()));
  message.set_offset(static_cast<int64_t>(offset_));
  message.set_chunk(chunk.data(), chunk.size());
  offset_ += chunk.size();
  const bool last = ending() && unsent_from_ == unsent_.size() && encoder_->encoded().empty();
  if (last) {
    message.set_size_bytes(static_cast<int64_t>(offset_));
    message.set_checksum(hasher_.value());
  }
  StartWrite(&message);
  return true;
}

}  // namespace pando::api
