// ReadQuantum: makes gRPC turn to its other connections after it has read so much from one.
//
// gRPC 1.51 reads a socket until it is empty, within one poll. A client that sends frames faster
// than gRPC parses them keeps that thread for as long as it likes, and the library has no option
// or interface to bound this. So the program defines recvmsg(2), which gRPC then calls instead of
// libc's. After a quantum it reports EAGAIN, and has the kernel signal the socket again, behind the
// other ready ones.
//
// Any of gRPC's threads may read, and so may the one that hands it a connection. Its reads are
// known by their control buffer (for TCP_INQ), which nothing else in the program passes.
#ifndef PANDO_TRANSPORT_READ_QUANTUM_H_
#define PANDO_TRANSPORT_READ_QUANTUM_H_

#include <cstddef>

namespace pando::transport {

inline constexpr size_t kReadQuantumBytes = size_t{64} << 10;

// For the whole process. Returns false, and changes nothing, unless the kernel signals a socket
// again on request, as Linux does from 4.18 on. Thread-safe.
bool EnableReadQuantum();

// Returns true if a read was recognised as gRPC's since the last call. acceptor_test.cc checks
// with this that the installed version of gRPC still reads in that way.
bool TakeGrpcHasRead();

}  // namespace pando::transport

#endif  // PANDO_TRANSPORT_READ_QUANTUM_H_
