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
    io::RequestBatch batch;
    batch.sink = self;
    batch.requests.push_back({.min_revision = caller.header.min_revision,
                              .consistency = caller.header.consistency,
                              .deadline = call.Deadline(),
                              .body = io::TakeBackup{self}});
    if (!server->inbox()->TryPost(std::move(batch))) {
      self->EndWith({.reason = model::Reason::kOverloaded});
    }
  }
  self->Proceed();
  return self;
}

BackupCall::BackupCall(const Call& call) : server_(call.server()), call_(call) {}

// --- From the core and the scan ---------------------------------------------------------------

// The completion and the scan's calls come from different threads, in any order.
void BackupCall::Deliver(std::vector<io::Completion> completions) {
  CHECK(completions.size() == 1);
  const model::Reply& reply = completions.front().reply;
  if (reply.ok()) return;
  base::MutexLock lock(&mutex_);
  EndWith(reply.error);
  Proceed();
}

void BackupCall::Begin(const io::StateMark& mark) {
  base::MutexLock lock(&mutex_);
  revision_ = mark.revision;
  encoder_.emplace(codec::SnapshotHeader{server_->options().cluster(), mark});
}

io::TakeResult BackupCall::Take(model::Revision revision,
                                const std::vector<model::RecordWrite>& records) {
  base::MutexLock lock(&mutex_);
  if (final_status_ || finished_ || broken_) return io::TakeResult::kCancelled;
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
  if (final_status_ || finished_ || broken_) return;
  if (status.ok()) {
    encoder_->Finish();
    EndWith({});
  } else {
    EndWith(ErrorOfScan(status));
  }
  SchedulePump();
}

// --- To the client ----------------------------------------------------------------------------

void BackupCall::SchedulePump() {
  if (writing_ || scheduled_) return;
  scheduled_ = true;
  server_->loop()->Schedule(shared_from_this());
}

void BackupCall::Pump() {
  base::MutexLock lock(&mutex_);
  scheduled_ = false;
  Proceed();
}

void BackupCall::OnWriteDone(bool ok) {
  base::MutexLock lock(&mutex_);
  CHECK(writing_);
  writing_ = false;
  if (!ok) broken_ = true;
  Proceed();
}

void BackupCall::OnCancel() {
  base::MutexLock lock(&mutex_);
  broken_ = true;
  Proceed();
}

void BackupCall::OnDone() { call_.ReleaseUnread(); }

void BackupCall::EndWith(const model::Error& error) {
  if (final_status_) return;
  final_status_ = error.ok() ? grpc::Status::OK : ToStatus(error);
  call_.RecordResult(error);
  // The chunk that is being written exists as a message and serialised.
  if (encoder_) call_.HoldUnread(unsent_.size() + encoder_->encoded().size() + 2 * kChunkBytesMax);
}

void BackupCall::Proceed() {
  if (finished_ || writing_) return;
  if (broken_ && !final_status_) {
    final_status_ = grpc::Status::CANCELLED;
    call_.RecordCancelled();
  }
  const bool wanted = !broken_ && (!final_status_ || final_status_->ok());
  if (wanted && WriteChunk()) return;
  if (final_status_) {
    finished_ = true;
    Reactor::Finish(*final_status_);
  }
}

// Returns false if there is nothing to write yet.
bool BackupCall::WriteChunk() {
  if (!encoder_) return false;
  if (unsent_from_ == unsent_.size()) {
    unsent_ = encoder_->Take();
    unsent_from_ = 0;
  }
  if (unsent_.empty()) return false;
  const std::string_view chunk = std::string_view(unsent_).substr(unsent_from_, kChunkBytesMax);
  unsent_from_ += chunk.size();
  hasher_.Add(chunk);
  message_.Clear();
  server_->WriteHeader(revision_, {}, message_.mutable_header());
  message_.set_revision(static_cast<int64_t>(revision_.value()));
  message_.set_offset(static_cast<int64_t>(offset_));
  message_.set_chunk(chunk.data(), chunk.size());
  offset_ += chunk.size();
  const bool last = final_status_ && unsent_from_ == unsent_.size() && encoder_->encoded().empty();
  if (last) {
    message_.set_size_bytes(static_cast<int64_t>(offset_));
    message_.set_checksum(hasher_.value());
  }
  writing_ = true;
  StartWrite(&message_);
  return true;
}

}  // namespace pando::api
