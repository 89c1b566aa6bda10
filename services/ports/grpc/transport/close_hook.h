// Tells when gRPC closes a socket that it was given.
//
// gRPC has no interface for that. So the program defines close(2), which gRPC then calls instead of
// libc's. Watching a duplicate of each descriptor would halve the number of connections.
// acceptor_test.cc fails if a version of gRPC closes its sockets in another way.
#ifndef PANDO_TRANSPORT_CLOSE_HOOK_H_
#define PANDO_TRANSPORT_CLOSE_HOOK_H_

#include <functional>

namespace pando::transport {

// Calls `notify` once, on the thread that closes `fd` and while the descriptor is still open. Any
// thread may call this function.
void NotifyOnClose(int fd, std::function<void()> notify);

}  // namespace pando::transport

#endif  // PANDO_TRANSPORT_CLOSE_HOOK_H_
