#include "transport/read_quantum.h"

#include <dlfcn.h>
#include <netinet/in.h>
#include <sys/epoll.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <unistd.h>

#include <atomic>
#include <cerrno>
#include <utility>

#include "base/check.h"
#include "transport/split_hooks.h"

namespace pando::transport {
namespace {

// After one EAGAIN, gRPC parses what it has read so far, and tries again before it polls.
constexpr int kRefusalsPerQuantum = 2;

// A thread's consecutive reads of one socket.
struct ReadRun {
  int fd = -1;
  size_t bytes = 0;
  int refusals = 0;
};
thread_local ReadRun read_run;
std::atomic<bool> quantum_enabled = false;
std::atomic<bool> grpc_has_read = false;

ssize_t ReceiveFromLibc(int fd, msghdr* message, int flags) {
  using Function = ssize_t (*)(int, msghdr*, int);
  static const auto kNext = reinterpret_cast<Function>(dlsym(RTLD_NEXT, "recvmsg"));
  CHECK(kNext != nullptr);
  return kNext(fd, message, flags);
}

// gRPC offers up to 4 MiB at once.
ssize_t ReceiveOneQuantum(int fd, msghdr* message) {
  size_t left = kReadQuantumBytes;
  for (size_t i = 0; i < message->msg_iovlen; left -= message->msg_iov[i++].iov_len) {
    if (message->msg_iov[i].iov_len < left) continue;
    const auto count = std::exchange(message->msg_iovlen, i + 1);
    const size_t length = std::exchange(message->msg_iov[i].iov_len, left);
    const ssize_t got = ReceiveFromLibc(fd, message, 0);
    message->msg_iov[i].iov_len = length;
    message->msg_iovlen = count;
    return got;
  }
  return ReceiveFromLibc(fd, message, 0);
}

// Returns true if the socket has input, for which epoll will report a new edge. Setting the
// low-water mark, even to its default, makes TCP check for input.
bool SignalAgain(int fd) {
  int bytes = 0;
  const int mark = 1;
  return ioctl(fd, FIONREAD, &bytes) == 0 && bytes > 0 &&
         setsockopt(fd, SOL_SOCKET, SO_RCVLOWAT, &mark, sizeof mark) == 0;
}

ssize_t ReceiveInTurn(int fd, msghdr* message, int flags) {
  if (message->msg_control == nullptr || flags != 0 || !quantum_enabled) {
    return ReceiveFromLibc(fd, message, flags);
  }
  grpc_has_read.store(true, std::memory_order_relaxed);
  ReadRun& run = read_run;
  if (run.fd != fd) run = {.fd = fd};
  if (run.bytes >= kReadQuantumBytes && SignalAgain(fd)) {
    if (++run.refusals == kRefusalsPerQuantum) run.fd = -1;
    errno = EAGAIN;
    return -1;
  }
  const ssize_t got = ReceiveOneQuantum(fd, message);
  if (got > 0) run.bytes += static_cast<size_t>(got);
  return got;
}

// TCP lets a socket connect to itself.
bool SendsToItself(int fd) {
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  auto* const generic = reinterpret_cast<sockaddr*>(&address);
  socklen_t size = sizeof address;
  const timeval timeout{.tv_sec = 0, .tv_usec = 100'000};
  return setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &timeout, sizeof timeout) == 0 &&
         bind(fd, generic, size) == 0 && getsockname(fd, generic, &size) == 0 &&
         connect(fd, generic, size) == 0 && send(fd, "x", 1, MSG_NOSIGNAL) == 1;
}

bool KernelSignalsAgain() {
  constexpr int kWaitMs = 100;
  const int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  const int epoll = epoll_create1(EPOLL_CLOEXEC);
  epoll_event event{.events = EPOLLIN | EPOLLET, .data = {}};
  const bool supported = SendsToItself(fd) && epoll_ctl(epoll, EPOLL_CTL_ADD, fd, &event) == 0 &&
                         epoll_wait(epoll, &event, 1, kWaitMs) == 1 &&
                         epoll_wait(epoll, &event, 1, 0) == 0 && SignalAgain(fd) &&
                         epoll_wait(epoll, &event, 1, 0) == 1;
  close(epoll);
  close(fd);
  return supported;
}

}  // namespace

bool TakeGrpcHasRead() { return grpc_has_read.exchange(false); }

bool EnableReadQuantum() {
  if (!quantum_enabled && KernelSignalsAgain()) quantum_enabled = true;
  return quantum_enabled;
}

}  // namespace pando::transport

extern "C" ssize_t recvmsg(int fd, msghdr* message, int flags) {
  const ssize_t got = pando::transport::ReceiveInTurn(fd, message, flags);
  if (got > 0 && flags == 0) {
    pando::transport::SplitReceived(fd, *message, static_cast<size_t>(got));
  }
  return got;
}
