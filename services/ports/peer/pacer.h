// Pacer: holds back the bulk data of one call, and hands it to HTTP/2 in pieces as the SendWindow
// allows, with the pings that acknowledge them. Has no socket and no clock. Not thread-safe.
#ifndef PANDO_PEER_PACER_H_
#define PANDO_PEER_PACER_H_

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <string>

#include "base/time.h"
#include "peer/send_window.h"
#include "protocol/fragments.h"
#include "rpc/client.h"

namespace pando::peer {

class Pacer {
 public:
  enum class Pieces : uint8_t {
    // Frames of a channel are cut into ChannelRequests, between which others may be sent.
    kFragments,
    // gRPC messages are cut at any byte, so nothing else may be sent on the call.
    kBytes,
  };
  static constexpr base::Duration kInvestedMax = std::chrono::seconds(10);

  // `client` must outlive the pacer. Room, Advance and Ping REQUIRE that `call` has not ended.
  Pacer(rpc::Client* client, rpc::Client::Call* call, Pieces pieces, SendWindow window);

  // Returns how many bytes of bulk data may bypass the queue. OnBypassed must be told of them.
  size_t Room(base::Instant now);
  void OnBypassed(size_t bytes) { window_.OnSent(bytes); }
  void Queue(std::string data);
  // Gives the client the next ping or piece, or returns false if none is due. The client must write
  // after each, because HTTP/2 sends a ping ahead of all data that waits.
  bool Advance(base::Instant now);

  void Ping(base::Instant now);
  void OnPingAck(base::Instant now, uint64_t id) { window_.OnPingAck(now, id); }

  size_t queued_bytes() const { return queue_.bytes(); }
  const SendWindow& window() const { return window_; }
  // The time that went into sending a message that has not arrived completely, up to kInvestedMax.
  // A new connection would have to spend it again.
  base::Duration invested() const;

 private:
  rpc::Client* const client_;
  rpc::Client::Call* const call_;
  const Pieces pieces_;
  SendWindow window_;
  protocol::FragmentQueue queue_;
  base::Instant began_;  // when the first piece of the newest message was sent
  base::Duration invested_{0};
  uint64_t invested_until_ = 0;  // invested_ counts until this many bytes are acknowledged
};

}  // namespace pando::peer

#endif  // PANDO_PEER_PACER_H_
