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
      socket_(&loop->context()) {}

void Connection::Fail(std::string_view what) {
  loop_->Fail(absl::UnavailableError(absl::StrCat(server_, ": ", base::View(what))));
}

void Connection::OnBroken(const absl::Status& why) {
  // The server may close the connection after the last response.
  if (wire_->state() == Wire::State::kOpen) Fail(absl::StrCat("broke: ", why.message()));
}

void Connection::Connect() {
  socket_.Close();
  connected_ = false;
  blocked_ = false;
  out_.clear();
  dialer_.Dial(endpoint_, [this](const net::DialError& error, tcp::socket socket) {
    if (error) return Fail(absl::StrCat("cannot connect: ", error.text));
    connected_ = true;
    socket_.Open(std::move(socket));
    wire_->Open();
    Flush();
    AwaitBytes();
  });
}

void Connection::Beat() {
  wire_->Beat();
  Flush();
}

void Connection::Flush() {
  if (wire_->state() == Wire::State::kNeedsReconnect) {
    if (connected_) Connect();
    return;
  }
  if (!connected_) return;
  wire_->Write(&out_);
  if (blocked_ || out_.empty()) return;
  const absl::StatusOr<size_t> count = socket_.WriteSome(out_);
  if (!count.ok()) return OnBroken(count.status());
  out_.erase(0, *count);
  if (out_.empty()) return;
  blocked_ = true;
  socket_.AwaitRoom([this](const asio::error_code& failed) {
    if (failed) return;
    blocked_ = false;
    Flush();
  });
}

void Connection::AwaitBytes() {
  socket_.AwaitInput([this](const asio::error_code& error) {
    if (!error) ReadBytes();
  });
}

void Connection::ReadBytes() {
  const absl::StatusOr<size_t> count = socket_.ReadSome(loop_->buffer());
  if (!count.ok()) return OnBroken(count.status());
  const absl::Status read = wire_->Read({loop_->buffer().data(), *count});
  if (!read.ok()) return Fail(std::string(read.message()));
  Flush();
  if (connected_) AwaitBytes();
}

}  // namespace pando::load
