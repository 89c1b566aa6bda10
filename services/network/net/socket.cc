#include "net/socket.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <span>
#include <string_view>
#include <utility>

#include "base/check.h"

namespace pando::net {
namespace {

using asio::ip::tcp;
using Error = asio::error_code;

// Sizes of the read buffer. Of 10,000 connections few are busy, and each holds a buffer while it
// waits for input: only busy connections get the large one.
constexpr size_t kReadBytes = size_t{2} << 10;
constexpr size_t kBusyReadBytes = size_t{32} << 10;
constexpr size_t kReservedReadBytes = size_t{256} << 10;
constexpr size_t kPiecesPerWrite = 9;

class PlainSocket : public Socket {
 public:
  explicit PlainSocket(tcp::socket socket) : state_(std::make_shared<State>(std::move(socket))) {}
  ~PlainSocket() override { Close(); }

  void Start(Events events) override {
    state_->events = std::move(events);
    Read();
  }
  std::string* input() override { return &state_->input; }
  bool reading() const override { return state_->reading; }
  bool writing() const override { return state_->writing; }

  void Read() override {
    CHECK(!state_->reading);
    if (state_->closed) return;
    state_->reading = true;
    if (!state_->busy) ShrinkIfEmpty(&state_->input);
    const size_t had = state_->input.size();
    const size_t reserved = had == 0 ? 0 : state_->input.capacity() - had;
    const size_t room =
        std::clamp(reserved, state_->busy ? kBusyReadBytes : kReadBytes, kReservedReadBytes);
    state_->input.resize(had + room);
    state_->socket.async_read_some(asio::buffer(state_->input.data() + had, room),
                                   [state = state_, had, room](const Error& error, size_t count) {
                                     state->reading = false;
                                     state->busy = count >= std::min(room, kBusyReadBytes);
                                     state->input.resize(had + (error ? 0 : count));
                                     if (state->closed) return;
                                     if (error) return state->Ended(error);
                                     state->events.on_input();
                                   });
  }

  void WriteRope(base::Rope* bytes) override {
    CHECK(!state_->writing);
    if (state_->closed || bytes->empty()) return;
    state_->writing = true;
    state_->output.Take(bytes);
    WriteSome(state_);
  }

  void CloseWrite() override {
    CHECK(!state_->writing);
    Error ignored;
    state_->socket.shutdown(tcp::socket::shutdown_send, ignored);
  }

  void Close() override {
    if (std::exchange(state_->closed, true)) return;
    Error ignored;
    state_->socket.shutdown(tcp::socket::shutdown_both, ignored);
    state_->socket.close(ignored);
  }

 private:
  // Shared with the socket's pending handlers, which may outlive it.
  struct State {
    explicit State(tcp::socket s) : socket(std::move(s)) {}
    void Ended(const Error& error) {
      if (std::exchange(ended, true)) return;
      const bool by_client = error == asio::error::eof || error == asio::error::connection_reset ||
                             error == asio::error::broken_pipe;
      events.on_end(by_client ? std::string() : error.message());
    }

    tcp::socket socket;
    Events events;
    std::string input;
    base::RopeReader output;
    std::array<asio::const_buffer, kPiecesPerWrite> buffers;
    bool busy = false;  // the last read filled the buffer
    bool reading = false;
    bool writing = false;
    bool ended = false;
    bool closed = false;
  };

  static void WriteSome(const std::shared_ptr<State>& state) {
    std::array<std::string_view, kPiecesPerWrite> pieces;
    const size_t count = state->output.Peek(pieces);
    for (size_t i = 0; i < count; ++i) state->buffers[i] = asio::buffer(pieces[i]);
    auto on_written = [state](const Error& error, size_t bytes) {
      state->output.Skip(bytes);
      state->writing = !error && !state->closed && !state->output.done();
      if (state->writing) return WriteSome(state);
      if (state->closed) return;
      if (error) return state->Ended(error);
      state->events.on_written();
    };
    if (count == 1) return state->socket.async_write_some(state->buffers[0], std::move(on_written));
    state->socket.async_write_some(std::span(state->buffers).first(count), std::move(on_written));
  }

  const std::shared_ptr<State> state_;
};

}  // namespace

void Socket::Write(std::string* bytes) {
  base::Rope rope;
  rope.text()->swap(*bytes);
  WriteRope(&rope);
  rope.text()->swap(*bytes);
}

void ShrinkIfEmpty(std::string* bytes) {
  if (bytes->empty() && bytes->capacity() > kSpareBytesMax) std::string().swap(*bytes);
}

std::unique_ptr<Socket> MakePlainSocket(tcp::socket socket) {
  Error ignored;
  socket.set_option(tcp::no_delay(true), ignored);
  return std::make_unique<PlainSocket>(std::move(socket));
}

}  // namespace pando::net
