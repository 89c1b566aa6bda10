#include "peer/outgoing_call.h"

#include <algorithm>
#include <array>
#include <limits>
#include <utility>

#include "absl/strings/numbers.h"
#include "base/check.h"
#include "base/host_port.h"
#include "model/limits.h"
#include "net/keepalive.h"
#include "protocol/wire.h"

namespace pando::peer {
namespace {

using asio::ip::tcp;
using Error = asio::error_code;

// A peer's only response is a refusal.
constexpr size_t kAnswerBytesMax = 64 * model::kKiB;
constexpr size_t kReadBytes = 16 * model::kKiB;
constexpr size_t kWriteBytes = 256 * model::kKiB;

base::Instant ReadClock() { return {std::chrono::steady_clock::now().time_since_epoch()}; }

absl::Status Broken(std::string_view why) { return absl::UnavailableError(base::View(why)); }

absl::Status Cancelled() { return absl::CancelledError("this server closed the connection"); }

}  // namespace

OutgoingCall::OutgoingCall(std::shared_ptr<asio::io_context> context, Options options)
    : executor_(context->get_executor()),
      options_(std::move(options)),
      dialer_(context.get()),
      timer_(*context),
      socket_(context.get()),
      client_(this, {.scheme = options_.tls == nullptr ? "http" : "https",
                     .message_bytes_max = kAnswerBytesMax}),
      call_(client_.StartStream(options_.method, 0)) {
  if (!options_.paced_round_trip) return;
  const base::MutexLock lock(&mutex_);
  StartPacing(Pacer::Pieces::kBytes, *options_.paced_round_trip);
}

// --- Public methods ---------------------------------------------------------------------------

void OutgoingCall::Start(Events events, std::string_view first) {
  CHECK(events.on_end != nullptr);
  Send(first);
  asio::post(executor_, [self = shared_from_this(), events = std::move(events)] {
    self->events_ = events;
    if (self->over()) return self->End(Cancelled());
    self->Dial();
  });
}

bool OutgoingCall::Send(std::string_view message, size_t bulk_bytes) {
  const base::MutexLock lock(&mutex_);
  if (over_ || finished_) return false;
  client_.Send(call_, message);
  if (pacer_) pacer_->OnBypassed(bulk_bytes);
  WriteOut();
  return !over_;
}

size_t OutgoingCall::BulkRoom() {
  const base::MutexLock lock(&mutex_);
  return pacer_ && !over_ ? pacer_->Room(ReadClock()) : std::numeric_limits<size_t>::max();
}

bool OutgoingCall::Queue(std::string data) {
  const base::MutexLock lock(&mutex_);
  if (over_ || finished_) return false;
  if (pacer_) {
    pacer_->Queue(std::move(data));
  } else {
    client_.Send(call_, data);
  }
  WriteOut();
  return !over_;
}

void OutgoingCall::Finish() {
  const base::MutexLock lock(&mutex_);
  if (over_ || std::exchange(finished_, true)) return;
  WriteOut();
}

void OutgoingCall::Cancel() {
  {
    const base::MutexLock lock(&mutex_);
    over_ = true;
  }
  EndLater(Cancelled());
}

bool OutgoingCall::over() const {
  const base::MutexLock lock(&mutex_);
  return over_;
}

size_t OutgoingCall::unsent_bytes() const {
  const base::MutexLock lock(&mutex_);
  if (over_) return 0;
  return out_.size() + rpc::Client::UnsentBytes(call_) + (pacer_ ? pacer_->queued_bytes() : 0);
}

std::optional<base::Duration> OutgoingCall::round_trip_min() const {
  const base::MutexLock lock(&mutex_);
  return pacer_ ? std::optional(pacer_->window().round_trip_min()) : std::nullopt;
}

// --- Connecting -------------------------------------------------------------------------------

void OutgoingCall::Dial() {
  dialer_.Dial(
      {.address = options_.address,
       .connect_timeout = options_.connect_timeout,
       .fallback = options_.known.last_known(),
       .lookup_timeout = options_.lookup_timeout,
       .order = [this](net::Endpoints found) { return options_.known.Order(std::move(found)); }},
      [self = shared_from_this()](const net::DialError& error, tcp::socket socket) {
        if (error) return self->End(Broken(error.text));
        self->OnConnected(std::move(socket));
      });
}

void OutgoingCall::OnConnected(tcp::socket socket) {
  connected_to_ = dialer_.endpoint();
  net::EnableKeepalive(socket.native_handle());
  socket_.Open(std::move(socket));
  SetPingTimer(options_.connect_timeout);
  if (options_.tls == nullptr) return OnOpen();
  socket_.StartTls(*options_.tls, base::SplitHostPort(options_.address).host,
                   [self = shared_from_this()](const absl::Status& shaken) {
                     if (!shaken.ok()) return self->End(shaken);
                     self->OnOpen();
                   });
}

void OutgoingCall::OnOpen() {
  {
    const base::MutexLock lock(&mutex_);
    open_ = true;
    WriteOut();
  }
  WaitToRead();
}

// --- The open connection ----------------------------------------------------------------------

void OutgoingCall::WaitToRead() {
  socket_.AwaitInput([self = shared_from_this()](const Error& error) {
    if (!error && !self->ended()) self->OnReadable();
  });
}

// Reads once and then waits again: senders need the lock, and a peer could keep a loop busy for
// ever.
void OutgoingCall::OnReadable() {
  Received received;
  absl::Status broken;
  {
    const base::MutexLock lock(&mutex_);
    std::array<char, kReadBytes> buffer;
    const absl::StatusOr<size_t> count = socket_.ReadSome(buffer);
    broken = count.status();
    if (count.ok() && *count > 0) {
      received_since_ping_ = true;
      broken = client_.Read({buffer.data(), *count});
    }
    if (broken.ok()) WriteOut();  // responses of HTTP/2 itself, such as acknowledged settings
    if (broken.ok() && client_.over())
      broken = Broken("the peer does not speak HTTP/2: is this its --listen-peer port?");
    received = std::exchange(received_, {});
  }
  if (received.takes_fragments) {
    takes_fragments_ = true;
    ping_interval_ = std::min(ping_interval_, options_.ping_timeout / 4);
    Ping();  // measures the round trip before any data is in its way
  }
  if (received.ready && events_.on_ready) events_.on_ready();
  for (const std::string& message : received.messages) {
    if (events_.on_message) events_.on_message(message);
  }
  if (received.end) return End(*received.end);
  if (!broken.ok()) return End(broken);
  WaitToRead();
}

// Detects connections that lead nowhere: a firewall has forgotten them, or a proxy or the kernel of
// a machine with a hung server keeps them open. Counts pings instead of reading the clock, so that
// a process that was suspended does not blame its peers.
void OutgoingCall::OnPingTimer() {
  const bool received = std::exchange(received_since_ping_, false);
  silence_ = received ? base::Duration(0) : silence_ + ping_interval_;
  // Rounds to the nearest number of pings.
  if (silence_ + ping_interval_ / 2 < SilenceMax()) return Ping();
  {
    // What the kernel still holds would compete with the next connection for a narrow link.
    const base::MutexLock lock(&mutex_);
    open_ = false;
    socket_.Abort();
  }
  End(absl::DeadlineExceededError("the peer does not answer"));
}

base::Duration OutgoingCall::SilenceMax() const {
  if (!takes_fragments_) return ping_interval_;
  const base::MutexLock lock(&mutex_);
  return options_.ping_timeout + 2 * pacer_->window().round_trip() + pacer_->invested();
}

void OutgoingCall::Ping() {
  {
    const base::MutexLock lock(&mutex_);
    if (over_) return;
    if (pacer_) {
      pacer_->Ping(ReadClock());
    } else {
      client_.Ping();
    }
    WriteOut();
  }
  SetPingTimer(ping_interval_);
}

void OutgoingCall::SetPingTimer(base::Duration wait) {
  timer_.expires_after(wait);
  timer_.async_wait([self = shared_from_this()](const Error& error) {
    if (!error && !self->ended()) self->OnPingTimer();
  });
}

model::ClusterId OutgoingCall::peer_cluster() const {
  const base::MutexLock lock(&mutex_);
  return peer_cluster_;
}

bool OutgoingCall::peer_tls_is_optional() const {
  const base::MutexLock lock(&mutex_);
  return peer_tls_is_optional_;
}

void OutgoingCall::OnMetadata(uint64_t, std::string_view name, std::string_view value) {
  if (name == protocol::kReadyMetadata) received_.ready = true;
  if (name == protocol::kTlsOptionalMetadata) peer_tls_is_optional_ = value == "1";
  if (uint64_t id = 0; name == protocol::kClusterMetadata) {
    peer_cluster_ = model::ClusterId(absl::SimpleAtoi(base::View(value), &id) ? id : 0);
  }
  if (name == protocol::kFragmentsMetadata && !pacer_) {
    received_.takes_fragments = true;
    StartPacing(Pacer::Pieces::kFragments, SendWindow::kUnknown);
  }
}

void OutgoingCall::OnPingAck(uint64_t id) {
  if (pacer_) pacer_->OnPingAck(ReadClock(), id);
}

void OutgoingCall::OnMessage(uint64_t, std::string_view message) {
  received_.messages.emplace_back(message);
}

void OutgoingCall::OnEnd(uint64_t, const absl::Status& status) {
  over_ = true;
  received_.end = status;
}

void OutgoingCall::StartPacing(Pacer::Pieces pieces, base::Duration round_trip_min) {
  pacer_.emplace(&client_, call_, pieces, SendWindow(options_.ping_timeout / 4, round_trip_min));
}

void OutgoingCall::FillOut() {
  do {
    if (finished_ && (!pacer_ || pacer_->queued_bytes() == 0)) client_.Finish(call_);
    client_.Write(&out_, kWriteBytes);
  } while (pacer_ && !over_ && out_.size() < kWriteBytes && pacer_->Advance(ReadClock()));
}

void OutgoingCall::WriteOut() {
  while (open_ && !over_ && !waits_to_write_) {
    if (out_.empty()) FillOut();
    if (out_.empty()) return;
    const absl::StatusOr<size_t> count = socket_.WriteSome(out_);
    if (!count.ok()) {
      over_ = true;
      return EndLater(count.status());
    }
    out_.erase(0, *count);
    if (*count > 0) continue;
    waits_to_write_ = true;
    asio::post(executor_, [self = shared_from_this()] { self->WaitToWrite(); });
  }
}

void OutgoingCall::WaitToWrite() {
  if (ended()) return;
  socket_.AwaitRoom([self = shared_from_this()](const Error& error) {
    if (error) return;
    // The line is slow, and a ping would wait behind the queued data.
    self->received_since_ping_ = true;
    const base::MutexLock lock(&self->mutex_);
    self->waits_to_write_ = false;
    self->WriteOut();
  });
}

// --- The end ----------------------------------------------------------------------------------

void OutgoingCall::EndLater(absl::Status status) {
  asio::post(executor_,
             [self = shared_from_this(), status = std::move(status)] { self->End(status); });
}

void OutgoingCall::End(const absl::Status& status) {
  if (ended()) return;
  {
    const base::MutexLock lock(&mutex_);
    over_ = true;
    open_ = false;
  }
  dialer_.Cancel();
  socket_.Close();
  timer_.cancel();
  const Events events = std::exchange(events_, {});
  events.on_end(status);
}

}  // namespace pando::peer
