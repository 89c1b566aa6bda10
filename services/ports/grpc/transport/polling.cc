#include "transport/polling.h"

#include <grpcpp/version_info.h>

#include <cstdlib>

namespace pando::transport {

void PollOnCompletionQueue() {
  // gRPC logs an error for a name that it does not know. This is the oldest version that was tried.
  constexpr int kMinorVersionMin = 83;
  if (GRPC_CPP_VERSION_MINOR < kMinorVersionMin) return;
  setenv("GRPC_EXPERIMENTS", "-event_engine_listener", /*replace=*/0);
}

}  // namespace pando::transport
