#include "api/backup.h"

#include <memory>
#include <string>
#include <string_view>

#include "api/to_proto.h"
#include "base/check.h"
#include "model/limits.h"

namespace pando::api {

model::Error BackupCall::Serve(const v1::SnapshotRequest&) {
  return TryPost(ReadOf(io::TakeBackup{AsSink()}));
}

void BackupCall::Begin(const io::StateMark& mark) {
  revision_ = mark.revision;
  encoder_.emplace(codec::SnapshotHeader{server_->options().cluster(), mark});
}

bool BackupCall::EncodeRecords(model::Revision revision,
                               const std::vector<model::RecordWrite>& records) {
  CHECK(revision == revision_);
  for (const model::RecordWrite& record : records) encoder_->Add(record.key, *record.value);
  SendEncoded(/*is_end=*/false);
  return true;
}

// The snapshot's trailer is never empty, so there is a chunk that can carry the checksum.
model::Error BackupCall::EncodeEnd(model::Revision) {
  encoder_->Finish();
  SendEncoded(/*is_end=*/true);
  return {};
}

void BackupCall::SendEncoded(bool is_end) {
  const std::string encoded = encoder_->Take();
  for (std::string_view rest = encoded; !rest.empty();) {
    const std::string_view chunk = rest.substr(0, model::kScanChunkBytesMax);
    rest.remove_prefix(chunk.size());
    const auto message = std::make_shared<v1::SnapshotResponse>();
    message->set_revision(Number(revision_));
    message->set_offset(static_cast<int64_t>(offset_));
    message->set_chunk(chunk.data(), chunk.size());
    offset_ += chunk.size();
    hasher_.Add(chunk);
    if (is_end && rest.empty()) {
      message->set_size_bytes(static_cast<int64_t>(offset_));
      message->set_checksum(hasher_.value());
    }
    Send({message, message->mutable_header(), revision_, chunk.size()});
  }
}

}  // namespace pando::api
