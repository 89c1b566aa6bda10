#include "transport/cork.h"

#include <dlfcn.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include <array>
#include <cstddef>
#include <span>
#include <utility>

#include "base/check.h"

namespace pando::transport {
namespace {

// Writes to further sockets leave at once. That keeps the search below short.
constexpr size_t kCorkedSocketsMax = 64;

// The sockets to which a thread has written since it made its Cork.
struct CorkedSockets {
  struct Socket {
    int fd = -1;
    bool has_waiting_bytes = false;
  };
  bool has_cork = false;
  size_t count = 0;
  std::array<Socket, kCorkedSocketsMax> sockets;
};
thread_local CorkedSockets corked;

// Records a write to `fd`, and returns true if its bytes may wait for more.
bool RecordCorkedWrite(int fd) {
  for (CorkedSockets::Socket& socket : std::span(corked.sockets).first(corked.count)) {
    if (socket.fd != fd) continue;
    socket.has_waiting_bytes = true;
    return true;
  }
  if (corked.count < kCorkedSocketsMax) corked.sockets[corked.count++] = {.fd = fd};
  return false;
}

ssize_t SendCorked(int fd, const msghdr* message, int flags) {
  using Function = ssize_t (*)(int, const msghdr*, int);
  static const auto kNext = reinterpret_cast<Function>(dlsym(RTLD_NEXT, "sendmsg"));
  CHECK(kNext != nullptr);
  return kNext(fd, message, corked.has_cork && RecordCorkedWrite(fd) ? flags | MSG_MORE : flags);
}

}  // namespace

Cork::Cork() {
  CHECK(!corked.has_cork);
  corked.has_cork = true;
}

Cork::~Cork() {
  corked.has_cork = false;
  for (const auto& socket : std::span(corked.sockets).first(std::exchange(corked.count, 0))) {
    // Clearing TCP_CORK sends what is waiting. Nothing in the program sets that option, so this
    // does no harm if gRPC has closed the socket and its number now belongs to another.
    const int off = 0;
    if (socket.has_waiting_bytes) setsockopt(socket.fd, IPPROTO_TCP, TCP_CORK, &off, sizeof off);
  }
}

}  // namespace pando::transport

extern "C" ssize_t sendmsg(int fd, const msghdr* message, int flags) {
  return pando::transport::SendCorked(fd, message, flags);
}
