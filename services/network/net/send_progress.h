#ifndef PANDO_NET_SEND_PROGRESS_H_
#define PANDO_NET_SEND_PROGRESS_H_

#include <cstdint>

namespace pando::net {

// This is what the kernel knows of a TCP connection's output. It shows the progress of a slow
// reader long before a write that waits for it returns.
struct SendProgress {
  uint64_t acknowledged_bytes = 0;
  bool has_unsent_bytes = false;
};

SendProgress SendProgressOf(int fd);

}  // namespace pando::net

#endif  // PANDO_NET_SEND_PROGRESS_H_
