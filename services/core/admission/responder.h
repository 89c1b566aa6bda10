// What accompanies a request from its arrival to its reply.
#ifndef PANDO_ADMISSION_RESPONDER_H_
#define PANDO_ADMISSION_RESPONDER_H_

#include <cstddef>
#include <cstdint>
#include <memory>

#include "io/client.h"

namespace pando::admission {

// The destination of one reply.
struct Responder {
  std::shared_ptr<io::ReplySink> sink;
  uint64_t tag = 0;
  model::LaneId lane;  // none: sent at once
  uint64_t slot = 0;   // within the lane
};

// What is known of the batch that a request came in.
struct Arrival {
  size_t batch_bytes = 0;
  bool waits_for_room = false;
  bool by_administrator = false;  // of the request itself
};

}  // namespace pando::admission

#endif  // PANDO_ADMISSION_RESPONDER_H_
