// Workloads: operations that run through the server's code in a single thread, without disks,
// sockets, clocks or randomness, so that every run has the same costs. The test's own code, such as
// a disk that discards its data, costs almost nothing.
#ifndef PANDO_TESTS_GUARD_WORKLOAD_H_
#define PANDO_TESTS_GUARD_WORKLOAD_H_

#include <cstddef>
#include <functional>

namespace pando::guard {

struct Workload {
  std::function<void()> turn;
  size_t operations = 1;  // per turn
};

// Requests that are processed together, as with 30 connections with several requests each.
inline constexpr size_t kRequestsInTurn = 16;

// Sets and local gets on a Pipeline: from the bytes of the request to those of the response.
Workload MakeSet();
Workload MakeGet();
// The same for a transaction of ten sets.
Workload MakeMulti();
// The same for a list of 100 names.
Workload MakeList();
// getData of a ZooKeeper client: from the frames of the requests to those of the replies.
Workload MakeZooKeeperGet();
// A set of a node with 1,000 watching streams: from the command to their Outboxes.
Workload MakeFanOut();
// setData of a ZooKeeper client for a node that 1,000 connections watch, including their events.
Workload MakeZooKeeperFanOut();
// One of 64 entries: from the leader's command to its commit on three servers, including their
// frames and log writes.
Workload MakeReplication();

}  // namespace pando::guard

#endif  // PANDO_TESTS_GUARD_WORKLOAD_H_
