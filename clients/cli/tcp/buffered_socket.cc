#include "cli/tcp/buffered_socket.h"

#include <cstddef>
#include <utility>

namespace pando::cli {

void BufferedSocket::Open(asio::ip::tcp::socket socket) {
  Close();
  socket_.Open(std::move(socket));
  open_ = true;
}

void BufferedSocket::OpenTls(asio::ip::tcp::socket socket, tls::Connection connection,
                             std::function<void(const absl::Status&)> done) {
  Close();
  socket_.Open(std::move(socket));
  socket_.StartTls(std::move(connection),
                   [this, then = std::move(done)](const absl::Status& status) {
                     open_ = status.ok();
                     then(status);
                   });
}

void BufferedSocket::Close() {
  socket_.Close();
  output_.clear();
  ++generation_;
  open_ = reading_ = awaits_room_ = false;
}

void BufferedSocket::Read() {
  if (!open_ || std::exchange(reading_, true)) return;
  socket_.AwaitInput([this, generation = generation_](const asio::error_code& cancelled) {
    if (cancelled || generation != generation_) return;
    reading_ = false;
    const absl::StatusOr<size_t> count = socket_.ReadSome(input_);
    if (!count.ok()) return reader_.OnBroken(count.status());
    if (*count == 0) return Read();
    reader_.OnInput({input_.data(), *count});
  });
}

void BufferedSocket::Flush() {
  if (!open_ || awaits_room_ || output_.empty()) return;
  const absl::StatusOr<size_t> count = socket_.WriteSome(output_);
  if (!count.ok()) return;
  output_.erase(0, *count);
  if (output_.empty()) return;
  awaits_room_ = true;
  socket_.AwaitRoom([this, generation = generation_](const asio::error_code& cancelled) {
    if (cancelled || generation != generation_) return;
    awaits_room_ = false;
    Flush();
  });
}

}  // namespace pando::cli
