#include "peer/snapshot_sender.h"

#include <utility>

#include "base/log.h"
#include "pando/internal/v1/peer.pb.h"

namespace pando::peer {

using internal::v1::InstallRequest;

SnapshotSink::SnapshotSink(const Options& options, io::Inbox* inbox, model::ServerId to,
                           std::string greeting, MakeCall make_call)
    : options_(options),
      inbox_(inbox),
      to_(to),
      greeting_(std::move(greeting)),
      make_call_(std::move(make_call)) {}

std::string_view SnapshotSink::method() { return "/pando.internal.v1.PeerService/Install"; }

void SnapshotSink::Begin(const io::StateMark& mark) {
  call_ = make_call_();
  if (call_ == nullptr) return;
  const auto on_end = [&options = options_, inbox = inbox_, to = to_, bytes = bytes_,
                       began = options_.now()](const absl::Status& status) {
    if (options.on_snapshot) {
      options.on_snapshot(
          {.sent = true, .good = status.ok(), .bytes = *bytes, .taken = options.now() - began});
    }
    if (!status.ok()) {
      base::Log(base::Severity::kWarning, "could not send a snapshot to a peer",
                {{"peer", to}, {"error", std::string(status.message())}});
    }
    inbox->Post(io::SnapshotSent{to, status.ok()});
  };
  InstallRequest first;
  first.set_greeting(greeting_);
  first.set_revision(mark.revision.value());
  first.set_term(mark.term.value());
  first.set_digest(mark.digest);
  call_->Start({.on_end = on_end}, first.SerializeAsString());
}

io::TakeResult SnapshotSink::Take(model::Revision, const std::vector<model::RecordWrite>& records) {
  if (call_ == nullptr) return io::TakeResult::kCancelled;
  if (call_->unsent_bytes() > 0) return io::TakeResult::kFull;
  InstallRequest part;
  for (const model::RecordWrite& record : records) {
    internal::v1::Record* out = part.add_records();
    out->set_key(record.key);
    out->set_value(*record.value);
    *bytes_ += out->key().size() + out->value().size();
  }
  return call_->Queue(part.SerializeAsString()) ? io::TakeResult::kAccepted
                                                : io::TakeResult::kCancelled;
}

// If there is a call, its on_end posts SnapshotSent.
void SnapshotSink::Finish(model::Revision, absl::Status status) {
  if (call_ == nullptr) {
    inbox_->Post(io::SnapshotSent{to_, false});
  } else if (status.ok()) {
    InstallRequest last;
    last.set_last(true);
    call_->Queue(last.SerializeAsString());
    call_->Finish();
  } else {
    call_->Cancel();
  }
}

}  // namespace pando::peer
