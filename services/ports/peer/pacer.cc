#include "peer/pacer.h"

#include <algorithm>
#include <utility>

#include "model/limits.h"
#include "pando/internal/v1/peer.pb.h"
#include "rpc/framing.h"

namespace pando::peer {
namespace {

// Both servers copy a piece several times on its way. At this size it stays in the processor's
// cache meanwhile.
constexpr size_t kPieceBytesMax = 60 * model::kKiB;

}  // namespace

Pacer::Pacer(rpc::Client* client, rpc::Client::Call* call, Pieces pieces, SendWindow window)
    : client_(client), call_(call), pieces_(pieces), window_(std::move(window)) {}

size_t Pacer::Room(base::Instant now) {
  if (!queue_.empty() || rpc::Client::UnsentBytes(call_) > 0) return 0;
  return std::min(window_.Room(now), kPieceBytesMax);
}

void Pacer::Queue(std::string data) {
  if (pieces_ == Pieces::kFragments) return queue_.Push(std::move(data));
  std::string message;
  rpc::AppendMessage(data, &message);
  queue_.Push(std::move(message));
}

bool Pacer::Advance(base::Instant now) {
  if (rpc::Client::UnsentBytes(call_) > 0) return false;
  const size_t until_ping = window_.BytesUntilPing(now);
  if (until_ping == 0) {
    Ping(now);
    return true;
  }
  if (queue_.empty()) return false;
  // A full window has pings in flight, whose answers make room.
  const size_t room = window_.Room(now);
  if (room == 0) return false;
  const protocol::FragmentQueue::Fragment piece =
      queue_.Front(std::min({room, until_ping, kPieceBytesMax}));
  if (pieces_ == Pieces::kBytes) {
    client_->SendBytes(call_, piece.bytes);
  } else {
    internal::v1::ChannelRequest request;
    request.mutable_fragment()->mutable_part()->assign(piece.bytes);
    request.mutable_fragment()->set_last(piece.last);
    client_->Send(call_, request.SerializeAsString());
  }
  window_.OnSent(piece.bytes.size());
  if (piece.first) began_ = now;
  // The end of the message before may still be in flight, and be worth more.
  if (now - began_ >= invested()) {
    invested_ = std::min(now - began_, kInvestedMax);
    invested_until_ = window_.sent();
  }
  queue_.Pop(piece);
  return true;
}

void Pacer::Ping(base::Instant now) {
  client_->Ping(window_.OnPing(now, rpc::Client::UnsentBytes(call_)));
}

base::Duration Pacer::invested() const {
  return window_.acknowledged() < invested_until_ ? invested_ : base::Duration(0);
}

}  // namespace pando::peer
