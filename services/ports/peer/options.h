// Options shared by the links and the listener of a server.
#ifndef PANDO_PEER_OPTIONS_H_
#define PANDO_PEER_OPTIONS_H_

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "base/time.h"
#include "io/install.h"
#include "model/ids.h"
#include "net/refusals.h"
#include "tls/material.h"

namespace pando::peer {

// The calling side of a connection sends a ping at least this often.
inline constexpr base::Duration kPingInterval = std::chrono::seconds(10);

struct Options {
  model::ServerId id;
  std::string listen_address;          // HOST:PORT; port 0 picks a free one; empty: no port
  std::function<base::Instant()> now;  // called from any thread; must not block
  uint64_t seed = 0;                   // for the jitter of reconnects
  // Delays between attempts to connect. They double from backoff_min to backoff_max; after a
  // refusal the delay is refused_delay. A new server that is alone listens for its former peers
  // for one election timeout, so backoff_max must be shorter than that.
  base::Duration backoff_min = std::chrono::milliseconds(20);
  base::Duration backoff_max = std::chrono::milliseconds(250);
  base::Duration refused_delay = std::chrono::seconds(2);
  // A channel is replaced if its pings are not answered for this long plus two round trips: twice
  // the election timeout. Bulk data may delay heartbeats by a quarter of it.
  base::Duration ping_timeout = std::chrono::milliseconds(800);
  // Creates the receivers of incoming snapshots. Null: snapshots are not accepted.
  io::ReceiveSnapshot receive_snapshot;
  // Reports a completed or failed snapshot transfer. Called from any thread, and must not block;
  // may be null.
  struct SnapshotEnd {
    bool sent = false;  // false if it was received
    bool good = false;
    uint64_t bytes = 0;  // size of the records
    base::Duration taken{0};
  };
  std::function<void(const SnapshotEnd&)> on_snapshot;
  size_t connections_max = 2'000;
  net::Refusals* connection_refusals = nullptr;  // must outlive the peers
  // Returns the current certificates for both ends of every connection; called from any thread.
  // Null: no TLS. With TLS, a peer's certificate must have its host name.
  std::function<std::shared_ptr<const tls::Material>()> tls;
  // With `tls`: the port also takes plaintext, from anyone, and a peer that cannot be called with
  // TLS is called without it.
  bool tls_is_optional = false;
  std::vector<std::string> names;  // see MemberNames; used with TLS only
  std::shared_ptr<const tls::Material> current_tls() const { return tls ? tls() : nullptr; }
};

}  // namespace pando::peer

#endif  // PANDO_PEER_OPTIONS_H_
