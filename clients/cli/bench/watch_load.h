// RunWatchLoad: many watches of one node, and a client that sets it. The latency of an event counts
// from sending the write that caused it.
//
// Assigns the n-th event of a watch to the n-th write, so writes must be applied in the order in
// which they are sent. Fails if a watch misses an event, unless it is a one-shot watch that was
// being renewed.
#ifndef PANDO_CLIENTS_BENCH_WATCH_LOAD_H_
#define PANDO_CLIENTS_BENCH_WATCH_LOAD_H_

#include <vector>

#include "base/status.h"
#include "bench/connection.h"
#include "bench/pump.h"

namespace pando::load {

struct WatchOptions {
  size_t count = 0;
  size_t idle = 0;  // further watches, each of a node of its own that does not exist
  bool one_shot = false;
};

struct WatchTallies {
  Tally writes;
  Tally events;
};

// `watches` are spread evenly over `watchers`. `options` is for the pump of the writer.
absl::StatusOr<WatchTallies> RunWatchLoad(Loop* loop, const std::vector<Connection*>& watchers,
                                          WatchOptions watches, Connection* writer,
                                          const Workload& workload, PumpOptions options);

// Only watches, while another process writes: a writer that shares its thread with the watches
// also waits for that. Returns the events, without latencies. Of `options`, only the times and
// on_begin apply.
absl::StatusOr<Tally> RunListeners(Loop* loop, const std::vector<Connection*>& watchers,
                                   WatchOptions watches, const Workload& workload,
                                   const PumpOptions& options);

}  // namespace pando::load

#endif  // PANDO_CLIENTS_BENCH_WATCH_LOAD_H_
