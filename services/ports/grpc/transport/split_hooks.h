// Passes what gRPC reads from its clients through a MessageSplitter for each connection.
//
// gRPC has no interface for that. Without TLS, the program's own recvmsg(2) sees the bytes
// (read_quantum.h). For TLS, the program defines SSL_read, which gRPC then calls instead of
// OpenSSL's. oversized_message_test.py fails if a version of gRPC reads in another way.
//
// All functions are thread-safe.
#ifndef PANDO_TRANSPORT_SPLIT_HOOKS_H_
#define PANDO_TRANSPORT_SPLIT_HOOKS_H_

#include <sys/socket.h>

#include <cstddef>

namespace pando::transport {

// Sets the size of the largest message that is accepted, for all later connections of the process.
// Until it is called, no message is split.
void SplitMessagesAbove(size_t bytes_max);

// Call these before gRPC gets a socket without TLS, and when it closes that socket.
void BeginSplitting(int fd);
void EndSplitting(int fd);

// Called when recvmsg has read `bytes` from any socket into the buffers of `message`.
void SplitReceived(int fd, const msghdr& message, size_t bytes);

}  // namespace pando::transport

#endif  // PANDO_TRANSPORT_SPLIT_HOOKS_H_
