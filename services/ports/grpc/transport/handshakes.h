// Handshakes: finds the address of the client whose certificate is being verified.
//
// gRPC does not tell a certificate verifier which connection it is called for. But each external
// acceptor of a gRPC server, called a slot here, has credentials of its own and therefore a
// verifier of its own. If a slot handles one handshake at a time, the verifier's call belongs to
// that connection. Handshakes in excess of the slots share the last one, where the client's address
// is unknown. Thread-safe.
#ifndef PANDO_TRANSPORT_HANDSHAKES_H_
#define PANDO_TRANSPORT_HANDSHAKES_H_

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "base/mutex.h"

namespace pando::transport {

class Handshakes {
 public:
  // `slots` includes the shared one.
  explicit Handshakes(size_t slots);

  size_t slots() const { return slots_; }
  // Returns the slot through which gRPC must be given `fd`, the connection of `caller`.
  size_t Begin(int fd, std::string caller) PANDO_EXCLUDES(mutex_);
  // Called when a certificate is verified at `slot`. Returns the client's address, "" if unknown,
  // and frees the slot.
  std::string Finish(size_t slot) PANDO_EXCLUDES(mutex_);
  // Frees the slot of a connection that has ended, if it still has one.
  void Forget(int fd) PANDO_EXCLUDES(mutex_);

 private:
  struct PendingHandshake {
    int fd;
    std::string caller;
  };

  const size_t slots_;
  base::Mutex mutex_;
  // All slots but the shared one.
  std::vector<std::optional<PendingHandshake>> own_ PANDO_GUARDED_BY(mutex_);
};

}  // namespace pando::transport

#endif  // PANDO_TRANSPORT_HANDSHAKES_H_
