#include "bench/connection.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/status.h"

namespace pando::load {

using asio::ip::tcp;

Connection::Connection(Loop* loop, const Endpoint* server, const MakeWire* make_wire)
    : loop_(loop),
      server_(*server),
      make_wire_(*make_wire),
      wire_(make_wire_(this, {})),
      dialer_(&loop->context()),
      socket_(&loop->context(), loop->buffer(), this) {}

const char* Connection::Advice() const {
  if (answered_) return "";
  return server_.tls == nullptr
             ? "; check --protocol, and if the port uses TLS, name its CA with --tls-ca"
             : "; check --protocol, and if the port requires a client certificate, give one that "
               "it trusts with --tls-cert and --tls-key";
}

void Connection::Lose(const absl::Status& why) {
  const absl::Status named = base::Annotate(why, server_.name);
  if (on_failure_ == nullptr) return loop_->Fail(named);
  socket_.Close();
  on_failure_(named);
}

void Connection::OnBroken(const absl::Status& why) {
  // The server may close the connection after the last response.
  if (wire_->state() != Wire::State::kOpen) return;
  Lose(absl::UnavailableError(absl::StrCat("broke: ", why.message(), Advice())));
}

void Connection::Connect() {
  socket_.Close();
  dialer_.Dial(server_.address, [this](const net::DialError& error, tcp::socket socket) {
    if (error) return Lose(absl::UnavailableError(absl::StrCat("cannot connect: ", error.text)));
    OnDialed(std::move(socket));
  });
}

void Connection::Reconnect(std::function<void(const absl::Status&)> on_failure) {
  const SessionKey session = wire_->session();
  CHECK(session.id != 0);
  wire_ = make_wire_(this, session);
  on_failure_ = std::move(on_failure);
  Connect();
}

void Connection::OnDialed(tcp::socket socket) {
  if (server_.tls == nullptr) {
    socket_.Open(std::move(socket));
    return OnOpen();
  }
  socket_.OpenTls(std::move(socket), server_.tls->MakeConnection(server_.tls_host),
                  [this](const absl::Status& status) {
                    if (status.ok()) return OnOpen();
                    Lose(absl::UnauthenticatedError(absl::StrCat(
                        status.message(),
                        answered_ ? "" : "; check the TLS options, and that the port uses TLS")));
                  });
}

void Connection::OnOpen() {
  wire_->Open();
  Flush();
  socket_.Read();
}

void Connection::Beat() {
  wire_->Beat();
  Flush();
}

void Connection::Flush() {
  if (wire_->state() == Wire::State::kNeedsReconnect) {
    if (socket_.is_open()) Connect();
    return;
  }
  if (!socket_.is_open()) return;
  wire_->Write(socket_.output());
  socket_.Flush();
}

void Connection::OnInput(std::string_view bytes) {
  const absl::Status read = wire_->Read(bytes);
  if (!read.ok()) {
    const bool refused = absl::IsUnauthenticated(read) || absl::IsPermissionDenied(read);
    const absl::Status why =
        refused ? read : absl::UnavailableError(absl::StrCat(read.message(), Advice()));
    if (absl::IsUnavailable(read)) return Lose(why);
    return loop_->Fail(base::Annotate(why, server_.name));
  }
  answered_ = true;
  Flush();
  socket_.Read();
}

}  // namespace pando::load
