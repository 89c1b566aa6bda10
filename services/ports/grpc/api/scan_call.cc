#include "api/scan_call.h"

#include <utility>

#include "model/limits.h"

namespace pando::api {

io::TakeResult ScanCall::Take(model::Revision revision,
                              const std::vector<model::RecordWrite>& records) {
  if (ending()) return io::TakeResult::kCancelled;
  if (unwritten_bytes_ > model::kOutboxBytesMax) return io::TakeResult::kFull;
  if (EncodeRecords(revision, records)) return io::TakeResult::kAccepted;
  RunOnLoop([this] {
    EndWithStatus({grpc::StatusCode::INTERNAL,
                   "a record on this server's disk is damaged: use another server, and run "
                   "pandod --check on this one"});
    DropUnsent();
    CountUnwrittenResponses();
  });
  return io::TakeResult::kCancelled;
}

void ScanCall::Finish(model::Revision revision, absl::Status status) {
  if (!ending()) Complete(status.ok() ? EncodeEnd(revision) : ErrorOfScan(status));
}

void ScanCall::Send(Response response) {
  unwritten_bytes_ += response.bytes;
  RunOnLoop([this, response = std::move(response)] { responses_.push_back(response); });
}

// The loop runs all tasks that it finds before it writes. So the responses of a small walk, which
// come in one event together with their end, are counted before the first of them is written.
void ScanCall::Complete(model::Error error) {
  RunOnLoop([this, error = std::move(error)] {
    EndWith(error);
    if (!error.ok()) DropUnsent();
    CountUnwrittenResponses();
  });
}

// Drops all responses but the one that is being written. A partial result is of no use to the
// client, so an error need not wait behind it.
void ScanCall::DropUnsent() {
  for (; responses_.size() > (writing() ? 1U : 0U); responses_.pop_back()) {
    unwritten_bytes_ -= responses_.back().bytes;
  }
}

// Counts the responses that wait for the client as unread memory. The first one counts twice,
// because gRPC has a serialised copy of the response that it writes.
void ScanCall::CountUnwrittenResponses() {
  if (!responses_.empty()) CountUnread(unwritten_bytes_ + responses_.front().bytes);
}

Buffer ScanCall::NextResponse() {
  if (responses_.empty()) return nullptr;
  const Response& first = responses_.front();
  return TryWriteHeader(first.revision, first.header) ? Encode(first.message.get()) : nullptr;
}

void ScanCall::OnWritten() {
  unwritten_bytes_ -= responses_.front().bytes;
  responses_.pop_front();
}

}  // namespace pando::api
