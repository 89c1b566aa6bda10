#include "transport/polling.h"

#include <grpcpp/version_info.h>

#include <cstdlib>

namespace pando::transport {

void PollOnCompletionQueue() {
  // gRPC logs an error for an experiment that it does not know. 1.83 is the oldest version that was
  // tried, and 1.86 has removed the experiment, so it always polls on its pool of threads.
  if (GRPC_CPP_VERSION_MINOR < 83 || GRPC_CPP_VERSION_MINOR >= 86) return;
  setenv("GRPC_EXPERIMENTS", "-event_engine_listener", /*replace=*/0);
}

}  // namespace pando::transport
