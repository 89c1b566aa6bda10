#include "peer/link.h"

#include <algorithm>
#include <chrono>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/log.h"
#include "codec/succession.h"
#include "model/limits.h"
#include "pando/internal/v1/peer.pb.h"
#include "protocol/wire.h"

namespace pando::peer {
namespace {

constexpr std::string_view kMethod = "/pando.internal.v1.PeerService/Channel";

// Minimum interval between calls caused by OnUp, so that a server that repeats its Hello does not
// cause a call each time.
constexpr std::chrono::milliseconds kCallBackInterval(20);

std::string RequestOf(std::string frame, const model::EnsembleSummary* ensemble = nullptr) {
  internal::v1::ChannelRequest request;
  if (ensemble != nullptr) request.set_ensemble(codec::EncodeEnsembleSummary(ensemble));
  request.set_frame(std::move(frame));
  return request.SerializeAsString();
}

}  // namespace

Link::Link(const Shared& shared, io::PeerAddress address, uint64_t seed)
    : shared_(shared),
      address_(std::move(address)),
      counters_(shared_.counters->Of(address_.id)),
      rng_(seed),
      retry_(*shared_.context) {}

// --- Sending ----------------------------------------------------------------------------------

void Link::Send(const std::vector<io::PeerMessage>& messages) {
  const std::shared_ptr<OutgoingCall> call = open_call();
  if (call == nullptr) {
    counters_->dropped_messages += messages.size();
    return;
  }
  // Pack the messages into as few frames as the limits allow.
  std::string frame;
  size_t parts = 0;
  size_t bulk_bytes = 0;  // in `frame`
  size_t room = std::any_of(messages.begin(), messages.end(), io::IsBulk) ? call->BulkRoom() : 0;
  std::vector<std::string> held_back;
  for (const io::PeerMessage& message : messages) {
    // Each message gets a string of its own, so that a large one can wait without being copied.
    std::string encoded;
    const size_t added = protocol::EncodeMessage(message, &encoded);
    const size_t bytes = encoded.size();
    // Not a CHECK: a message can hold what another server has sent.
    if (bytes > model::kPeerMessageBytesMax || added > model::kPeerFramePartsMax) {
      return Break(call.get(), "a message is too large to be sent", bytes);
    }
    const size_t bulk = io::IsBulk(message) ? bytes : 0;
    if (bulk > room) {
      held_back.push_back(std::move(encoded));
      room = 0;  // later bulk messages must not overtake this one
      continue;
    }
    const bool full = frame.size() + bytes > model::kPeerSharedFrameBytesMax ||
                      parts + added > model::kPeerFramePartsMax;
    if (full && !frame.empty()) {
      SendFrame(call.get(), std::exchange(frame, {}), std::exchange(bulk_bytes, 0));
      parts = 0;
    }
    if (frame.empty()) {
      frame = std::move(encoded);
    } else {
      frame += encoded;
    }
    parts += added;
    bulk_bytes += bulk;
    room -= bulk;
  }
  if (!frame.empty()) SendFrame(call.get(), std::move(frame), bulk_bytes);
  for (std::string& message : held_back) {
    counters_->sent_bytes += message.size();
    call->Queue(std::move(message));
  }
  counters_->sent_messages += messages.size();

  const size_t waiting = call->unsent_bytes();
  if (waiting <= model::kPeerQueueBytesMax) return;
  Break(call.get(), "the peer or the network is too slow for the messages queued", waiting);
}

void Link::Break(OutgoingCall* call, std::string_view why, size_t bytes) {
  base::Log(base::Severity::kWarning, "closed the channel to a peer, and will reconnect",
            {{"peer", address_.id}, {"address", address_.address}, {"why", why}, {"bytes", bytes}});
  MarkBroken();
  call->Cancel();
}

void Link::SendFrame(OutgoingCall* call, std::string frame, size_t bulk_bytes) {
  counters_->sent_bytes += frame.size();
  call->Send(RequestOf(std::move(frame)), bulk_bytes);
}

std::shared_ptr<OutgoingCall> Link::open_call() const {
  const base::MutexLock lock(&mutex_);
  return open_call_;
}

void Link::MarkBroken() {
  const base::MutexLock lock(&mutex_);
  if (std::exchange(open_call_, nullptr) != nullptr) ++counters_->broken;
}

PeerAddresses Link::known_addresses() const {
  const base::MutexLock lock(&mutex_);
  return known_;
}

bool Link::is_plaintext() const {
  const std::shared_ptr<OutgoingCall> call = open_call();
  return call != nullptr && !call->uses_tls();
}

bool Link::peer_tls_is_optional() const {
  const std::shared_ptr<OutgoingCall> call = open_call();
  return call != nullptr && call->peer_tls_is_optional();
}

size_t Link::queued_bytes() const {
  const std::shared_ptr<OutgoingCall> call = open_call();
  return call == nullptr ? 0 : call->unsent_bytes();
}

std::optional<base::Duration> Link::round_trip_min() const {
  const std::shared_ptr<OutgoingCall> call = open_call();
  return call == nullptr ? std::nullopt : call->round_trip_min();
}

// --- Connecting -------------------------------------------------------------------------------

void Link::Start() {
  asio::post(*shared_.context, [self = shared_from_this()] { self->Connect(); });
}

void Link::OnUp() {
  const auto at = called_at_ + kCallBackInterval;
  if (call_ == nullptr && !refused_ && !closed_ && at < retry_.expiry()) ConnectAt(at);
}

void Link::Close() {
  asio::post(*shared_.context, [self = shared_from_this()] {
    self->closed_ = true;
    self->retry_.cancel();
    if (self->call_ != nullptr) self->call_->Cancel();
  });
}

void Link::Connect() {
  if (closed_ || call_ != nullptr) return;
  called_at_ = asio::steady_timer::clock_type::now();
  refused_ = false;
  opened_at_ = {};
  call_ = std::make_shared<OutgoingCall>(
      shared_.context,
      OutgoingCall::Options{.address = address_.address,
                            .known = known_addresses(),
                            .method = kMethod,
                            .tls = tls_failure_ ? nullptr : shared_.options.current_tls(),
                            .ping_timeout = shared_.options.ping_timeout});
  const auto self = shared_from_this();
  const io::PeerHello hello = shared_.hello();
  call_->Start({.on_ready = [self] { self->OnReady(); },
                .on_message = [self](std::string_view answer) { self->OnAnswer(answer); },
                .on_end = [self](const absl::Status& status) { self->OnEnd(status); }},
               RequestOf(protocol::EncodeGreeting({.to = address_.id, .hello = hello}),
                         hello.ensemble.get()));
}

void Link::OnReady() {
  opened_at_ = shared_.options.now();
  ++counters_->opened;
  if (outage_.OnOpen(opened_at_)) {
    base::Log(base::Severity::kInfo, "connected to peer",
              {{"peer", address_.id}, {"address", address_.address}});
  }
  if (tls_failure_ && *tls_failure_ != logged_tls_failure_) {
    base::Log(base::Severity::kWarning, "connected to a peer without TLS, because TLS has failed",
              {{"peer", address_.id}, {"address", address_.address}, {"why", *tls_failure_}});
  }
  logged_tls_failure_ = std::exchange(tls_failure_, std::nullopt).value_or("");
  {
    const base::MutexLock lock(&mutex_);
    open_call_ = call_;
    known_.OnAnswered(*call_->connected_to());
  }
  shared_.inbox->Post(io::PeerReady{address_.id, call_->peer_cluster()});
}

void Link::OnAnswer(std::string_view answer) {
  internal::v1::ChannelResponse response;
  // Only the first refusal counts; more would only fill the inbox.
  if (std::exchange(refused_, true)) return;
  if (response.ParseFromArray(answer.data(), static_cast<int>(answer.size()))) {
    const auto refusal = static_cast<io::Refusal>(response.refusal() & 0xff);
    shared_.inbox->Post(io::PeerRefused{address_.id, refusal, response.detail(),
                                        codec::DecodeEnsembleSummary(response.ensemble())});
  }
  call_->Cancel();
}

void Link::OnEnd(const absl::Status& status) {
  MarkBroken();
  const std::optional<asio::ip::tcp::endpoint> connected_to = call_->connected_to();
  const bool used_tls = call_->uses_tls();
  const std::optional<std::string> tls_failure = std::exchange(tls_failure_, std::nullopt);
  call_ = nullptr;
  if (closed_) return;
  std::string why(status.message());
  // Silence says nothing about TLS: a port without it closes the connection at once.
  if (shared_.options.tls_is_optional && used_tls && connected_to && !refused_ &&
      opened_at_ == base::Instant() && !absl::IsDeadlineExceeded(status)) {
    tls_failure_ = std::move(why);
    return Connect();
  }
  if (connected_to && (refused_ || opened_at_ == base::Instant())) {
    const base::MutexLock lock(&mutex_);
    known_.OnFailed(*connected_to);
  }
  // The peer can send this status, too, so the time is checked: it must not cause a tight loop.
  const auto lasted = asio::steady_timer::clock_type::now() - called_at_;
  if (opened_at_ > base::Instant() && absl::IsDeadlineExceeded(status) &&
      lasted >= shared_.options.ping_timeout) {
    base::Log(base::Severity::kInfo, "replacing the connection to a peer that does not answer",
              {{"peer", address_.id}, {"address", address_.address}});
    return Connect();
  }
  if (tls_failure) why = absl::StrCat("with TLS: ", *tls_failure, "; without TLS: ", why);
  // The core logs a refusal, with the peer's reason.
  const bool warn = !refused_ && outage_.OnFailure(shared_.options.now(), why);
  base::Log(warn ? base::Severity::kWarning : base::Severity::kDebug, "no channel to peer",
            {{"peer", address_.id}, {"address", address_.address}, {"why", why}});
  ConnectAt(asio::steady_timer::clock_type::now() + NextDelay());
}

void Link::ConnectAt(asio::steady_timer::time_point time) {
  retry_.expires_at(time);
  retry_.async_wait([self = shared_from_this()](const asio::error_code& error) {
    if (!error) self->Connect();
  });
}

// The backoff is reset only if the channel stayed open for a while. A peer that accepts and
// then disconnects is therefore not called in a tight loop.
base::Duration Link::NextDelay() {
  const Options& options = shared_.options;
  if (refused_) return options.refused_delay;
  const bool lasted = opened_at_ > base::Instant() && options.now() - opened_at_ >= Outage::kGrace;
  backoff_ = lasted ? base::Duration(0) : backoff_;
  backoff_ = std::clamp(2 * backoff_, options.backoff_min, options.backoff_max);
  const auto half = static_cast<uint64_t>(backoff_.count() / 2);
  return base::Duration(static_cast<int64_t>(half + rng_.Below(half + 1)));
}

}  // namespace pando::peer
