// SnapshotSink: streams the whole state to a peer that installs it, on a connection of its own, so
// that heartbeats do not wait behind it. The call is paced, because both share the network.
//
//   pando-scan ── Begin, Take … Finish ──► SnapshotSink ──► OutgoingCall ──► socket
//                                              the call has ended: SnapshotSent ──► Inbox
//
// Sends one part at a time; until it is sent, Take returns kFull. Used by the scan thread.
#ifndef PANDO_PEER_SNAPSHOT_SENDER_H_
#define PANDO_PEER_SNAPSHOT_SENDER_H_

#include <atomic>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "io/inbox.h"
#include "io/peers.h"
#include "io/store.h"
#include "peer/options.h"
#include "peer/outgoing_call.h"

namespace pando::peer {

class SnapshotSink : public io::ScanSink {
 public:
  // `make_call` makes a call of `method()` when the scan begins, or returns null if there is to be
  // none.
  using MakeCall = std::function<std::shared_ptr<OutgoingCall>()>;
  SnapshotSink(const Options& options, io::Inbox* inbox, model::ServerId to, std::string greeting,
               MakeCall make_call);
  static std::string_view method();

  void Begin(const io::StateMark& mark) override;
  io::TakeResult Take(model::Revision revision,
                      const std::vector<model::RecordWrite>& records) override;
  void Finish(model::Revision revision, absl::Status status) override;

 private:
  const Options& options_;
  io::Inbox* const inbox_;
  const model::ServerId to_;
  const std::string greeting_;
  const MakeCall make_call_;
  std::shared_ptr<OutgoingCall> call_;
  // Size of the records sent. Shared with the call's on_end, which runs on another thread.
  const std::shared_ptr<std::atomic<uint64_t>> bytes_ = std::make_shared<std::atomic<uint64_t>>(0);
};

}  // namespace pando::peer

#endif  // PANDO_PEER_SNAPSHOT_SENDER_H_
