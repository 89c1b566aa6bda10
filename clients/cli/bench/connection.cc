#include "bench/connection.h"

#include <utility>

#include "absl/strings/str_cat.h"

namespace pando::load {

using asio::ip::tcp;

Connection::Connection(Loop* loop, tcp::endpoint endpoint, std::string server,
                       const MakeWire& make_wire)
    : loop_(loop),
      endpoint_(std::move(endpoint)),
      server_(std::move(server)),
      wire_(make_wire(this)),
      dialer_(&loop->context()),
      socket_(&loop->context(), loop->buffer(), this) {}

void Connection::Fail(std::string_view what) {
  loop_->Fail(absl::UnavailableError(absl::StrCat(server_, ": ", base::View(what))));
}

void Connection::OnBroken(const absl::Status& why) {
  // The server may close the connection after the last response.
  if (wire_->state() == Wire::State::kOpen) Fail(absl::StrCat("broke: ", why.message()));
}

void Connection::Connect() {
  socket_.Close();
  dialer_.Dial(endpoint_, [this](const net::DialError& error, tcp::socket socket) {
    if (error) return Fail(absl::StrCat("cannot connect: ", error.text));
    socket_.Open(std::move(socket));
    wire_->Open();
    Flush();
    socket_.Read();
  });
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
  if (!read.ok()) return Fail(std::string(read.message()));
  Flush();
  socket_.Read();
}

}  // namespace pando::load
