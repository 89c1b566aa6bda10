// Decides which threads read and write the sockets of gRPC's clients.
#ifndef PANDO_TRANSPORT_POLLING_H_
#define PANDO_TRANSPORT_POLLING_H_

namespace pando::transport {

// Makes the thread that waits on the completion queue poll the sockets, as it does with gRPC 1.51.
// By default, newer versions poll on a pool of threads, so that every request is handed from one
// thread to another.
//
// This sets the variable GRPC_EXPERIMENTS, unless the environment has it. So it must be called
// before gRPC is used, and before any thread is started.
void PollOnCompletionQueue();

}  // namespace pando::transport

#endif  // PANDO_TRANSPORT_POLLING_H_
