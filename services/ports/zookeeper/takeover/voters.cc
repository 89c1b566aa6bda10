#include "takeover/voters.h"

#include <algorithm>
#include <asio.hpp>
#include <chrono>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "net/client_socket.h"
#include "net/dialer.h"
#include "takeover/encoding.h"
#include "tls/client_connection.h"

namespace pando::takeover {
namespace {

using Clock = std::chrono::steady_clock;

constexpr base::Duration kRetryInterval = std::chrono::seconds(5);
// A call that has made no progress for this long is given up.
constexpr base::Duration kIdleTimeMax = std::chrono::seconds(5);
constexpr size_t kReadBytes = size_t{64} << 10;

absl::Status NotAPandod() { return absl::UnimplementedError("it is not replaced yet"); }

absl::Status InvalidResponse() { return absl::UnavailableError("its response is invalid"); }

bool IsAboutCertificate(int alert) {
  return (alert >= SSL_AD_BAD_CERTIFICATE && alert <= SSL_AD_CERTIFICATE_UNKNOWN) ||
         alert == SSL_AD_UNKNOWN_CA || alert == SSL_AD_CERTIFICATE_REQUIRED;
}

// One request and its response. Its handlers keep it alive.
class Call : public std::enable_shared_from_this<Call> {
 public:
  using Done = std::function<void(const absl::Status&)>;

  Call(asio::io_context* context, const Request& request, Voters::Sink sink, Done done)
      : request_(request),
        sink_(std::move(sink)),
        done_(std::move(done)),
        dialer_(context),
        socket_(context),
        deadline_(*context) {}

  void Start(const base::Address& address, const TlsSource& tls) {
    ExtendDeadline();
    dialer_.Dial({.address = address.ToString(), .connect_timeout = kIdleTimeMax / 3},
                 [self = shared_from_this(), address, tls](const net::DialError& error,
                                                           asio::ip::tcp::socket socket) {
                   if (error) return self->End(absl::UnavailableError(error.text));
                   self->socket_.Open(std::move(socket));
                   tls ? self->ShakeHands(*tls(), address.host) : self->Send();
                 });
  }

 private:
  void ExtendDeadline() {
    deadline_.expires_after(kIdleTimeMax);
    deadline_.async_wait([self = shared_from_this()](const asio::error_code& cancelled) {
      if (cancelled) return;
      self->dialer_.Cancel();
      self->End(absl::UnavailableError("it does not answer"));
    });
  }

  void ShakeHands(const tls::Material& material, const std::string& host) {
    tls::Connection connection = tls::MakeClientConnection(material, host);
    SSL* const ssl = connection.get();
    SSL_set_msg_callback(ssl, &NoteRejection);
    SSL_set_msg_callback_arg(ssl, this);
    socket_.StartTls(std::move(connection), [self = shared_from_this(), ssl](const auto& status) {
      if (status.ok()) return self->Send();
      self->End(SSL_get_verify_result(ssl) == X509_V_OK ? self->WhyClosed() : status);
    });
  }

  // OpenSSL calls this for each message of TLS. In TLS 1.3, the alert that rejects the caller's
  // certificate arrives only after the caller has completed its handshake.
  static void NoteRejection(int is_sent, int, int type, const void* message, size_t size, SSL*,
                            void* call) {
    if (is_sent != 0 || type != SSL3_RT_ALERT || size != 2) return;
    const int alert = static_cast<const unsigned char*>(message)[1];
    if (!IsAboutCertificate(alert)) return;
    static_cast<Call*>(call)->rejection_ = SSL_alert_desc_string_long(alert);
  }

  // Explains a connection that has ended before the response has begun.
  absl::Status WhyClosed() const {
    if (rejection_.empty()) return NotAPandod();
    return absl::UnauthenticatedError("it rejects this server's certificate: " + rejection_);
  }

  // A new connection always has room for a request. If the write fails, the connection has ended,
  // and reading finds out why.
  void Send() {
    socket_.WriteSome(EncodeRequest(request_)).IgnoreError();
    Receive();
  }

  void Receive() {
    for (std::string buffer(kReadBytes, '\0'); done_ != nullptr;) {
      const absl::StatusOr<size_t> count = socket_.ReadSome(buffer);
      if (!count.ok()) return End(missing_ ? count.status() : WhyClosed());
      if (*count == 0) {
        return socket_.AwaitInput(
            [self = shared_from_this()](const asio::error_code&) { self->Receive(); });
      }
      const absl::Status taken = Take({buffer.data(), *count});
      if (!taken.ok() || missing_ == 0U) return End(taken);
      ExtendDeadline();
    }
  }

  absl::Status Take(std::string_view bytes) {
    if (!missing_) {
      const std::string_view part = bytes.substr(0, kResponseHeaderBytes - header_.size());
      header_ += part;
      bytes.remove_prefix(part.size());
      if (header_.size() < kResponseHeaderBytes) return absl::OkStatus();
      missing_ = DecodeResponseHeader(header_);
    }
    if (!missing_) return NotAPandod();
    if (bytes.size() > *missing_) return InvalidResponse();
    *missing_ -= bytes.size();
    return sink_(bytes);
  }

  void End(const absl::Status& status) {
    deadline_.cancel();
    socket_.Close();
    if (const Done done = std::exchange(done_, nullptr)) done(status);
  }

  const Request request_;
  const Voters::Sink sink_;
  Done done_;  // null once it has been called
  net::Dialer dialer_;
  net::ClientSocket socket_;
  asio::steady_timer deadline_;
  std::string rejection_;  // the alert with which the voter has rejected the certificate, if any
  std::string header_;
  std::optional<uint64_t> missing_;  // bytes of the response; none until its header is complete
};

absl::StatusOr<Report> ReportOf(model::ServerId id, const std::string& bytes) {
  if (bytes.empty()) return absl::UnavailableError("it is still converting its data");
  std::optional<Report> report = DecodeReport(bytes);
  if (!report) return InvalidResponse();
  if (report->id == id) return *std::move(report);
  return absl::UnavailableError(absl::StrCat("server ", report->id.value(), " has its address"));
}

}  // namespace

struct Voters::State {
  struct Voter {
    base::Address address;
    bool is_asked = false;
    Clock::time_point retry_at = {};
    std::string received = {};
  };

  void AskForReport(model::ServerId id, Voter* voter) {
    voter->is_asked = true;
    voter->received.clear();
    const auto collect = [voter](std::string_view bytes) {
      voter->received += bytes;
      return voter->received.size() <= kReportBytesMax ? absl::OkStatus() : InvalidResponse();
    };
    const auto note = [this, id, voter](const absl::Status& status) {
      voter->is_asked = false;
      // One that has answered before is no ZooKeeper, so its first failure is followed by no pause.
      voter->retry_at = answers[id].ok() ? Clock::now() : Clock::now() + kRetryInterval;
      answers[id] = status.ok() ? ReportOf(id, voter->received) : status;
    };
    StartCall(voter->address, Request{self}, collect, note);
  }

  // A call that ends with NotAPandod has given nothing to `sink`, so it can be repeated.
  void StartCall(const base::Address& address, const Request& request, const Sink& sink,
                 const Call::Done& done) {
    const auto fall_back = [this, address, request, sink, done](const absl::Status& status) {
      if (!tls.is_optional || !absl::IsUnimplemented(status)) return done(status);
      std::make_shared<Call>(&context, request, sink, done)->Start(address, nullptr);
    };
    std::make_shared<Call>(&context, request, sink, fall_back)->Start(address, tls.source);
  }

  model::ServerId self;
  CallerTls tls;
  std::map<model::ServerId, Voter> voters;
  Answers answers;
  asio::io_context context{1};
  asio::executor_work_guard<asio::io_context::executor_type> work{context.get_executor()};
};

Voters::Voters(model::ServerId self, const std::map<model::ServerId, base::Address>& others,
               CallerTls tls)
    : state_(std::make_unique<State>()) {
  state_->self = self;
  state_->tls = std::move(tls);
  for (const auto& [id, address] : others) {
    state_->voters[id].address = address;
    state_->answers[id] = absl::UnknownError("it has not answered yet");
  }
}

Voters::~Voters() = default;

const Voters::Answers& Voters::Poll(base::Duration duration,
                                    const std::set<model::ServerId>& callers) {
  for (auto& [id, voter] : state_->voters) {
    const bool is_due =
        state_->answers[id].ok() || callers.contains(id) || Clock::now() >= voter.retry_at;
    if (is_due && !voter.is_asked) state_->AskForReport(id, &voter);
  }
  state_->context.run_for(duration);
  return state_->answers;
}

absl::Status Voters::Fetch(model::ServerId from, uint64_t backup_key, const Sink& sink) {
  std::optional<absl::Status> result;
  state_->StartCall(state_->voters.at(from).address, Request{state_->self, backup_key}, sink,
                    [&](const absl::Status& status) { result = status; });
  while (!result) state_->context.run_one();
  return *result;
}

}  // namespace pando::takeover
