// RunReconnectLoad: all clients lose their connections at once, and resume their sessions on new
// connections to the same servers, 512 at a time. A client whose attempt fails tries again after a
// random pause of up to a second, as ZooKeeper's Java client does.
#ifndef PANDO_CLIENTS_BENCH_RECONNECT_LOAD_H_
#define PANDO_CLIENTS_BENCH_RECONNECT_LOAD_H_

#include <cstdint>
#include <vector>

#include "base/status.h"
#include "base/time.h"
#include "bench/connection.h"
#include "bench/loop.h"
#include "bench/tally.h"

namespace pando::load {

struct Reconnects {
  Tally resumed;  // each client once, with the time since the connections were closed
  uint64_t failed_attempts = 0;
};

// UNAVAILABLE: a server refuses a session, or no client gets its session for `silence_max`.
// REQUIRES: each connection has a session.
absl::StatusOr<Reconnects> RunReconnectLoad(Loop* loop, const std::vector<Connection*>& connections,
                                            base::Duration silence_max);

}  // namespace pando::load

#endif  // PANDO_CLIENTS_BENCH_RECONNECT_LOAD_H_
