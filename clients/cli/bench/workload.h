// Workload: the operations of a load. Pure: operation N is always the same, so a run can be
// repeated.
//
// Reads and writes use the nodes ROOT/NNNNNN/NN, with kNodesPerDirectory nodes in each directory.
#ifndef PANDO_CLIENTS_BENCH_WORKLOAD_H_
#define PANDO_CLIENTS_BENCH_WORKLOAD_H_

#include <cstddef>
#include <cstdint>
#include <string>

#include "bench/operation.h"

namespace pando::load {

class Workload {
 public:
  enum class Kind : uint8_t {
    kAncestors,    // the ancestors of ROOT, and ROOT itself; each once
    kDirectories,  // the parents of all nodes, each once
    kCreate,       // nodes 0, 1, 2, …, each once
    kSet,          // a random node
    kGet,          // a random node
    kMixed,        // 80 % gets, 20 % sets
    kList,         // a random directory
    kMulti,        // sets several neighbouring nodes in one transaction
    kSession,      // ROOT/session-RUN-N, unique to this run
    kWatch,        // sets ROOT
    kLock,         // is not made here, but by lock_load.h
    kReconnect,    // is not made here, but by reconnect_load.h
    kTables,       // the tables of kClickHouse, each once (clickhouse_requests.h)
    kClickHouse,   // request N / tables of table N % tables; those of a table must run in order
  };
  struct Options {
    std::string root = "/bench";
    std::string run = "1";     // must differ from runs whose sessions may still exist
    uint64_t nodes = 10'000;   // from multi_writes to kNodesMax
    size_t data_bytes = 100;   // per node
    size_t multi_writes = 10;  // per transaction; at least 1
    size_t tables = 1;         // for kTables and kClickHouse; at least 1
    bool creator_acl = false;  // for all new nodes, except those of kAncestors
  };
  static constexpr uint64_t kNodesPerDirectory = 100;
  static constexpr uint64_t kNodesMax = 100'000'000;

  Workload(Kind kind, Options options);

  // Number of operations. Unlimited for random nodes.
  uint64_t size() const;
  // Writes operation `number` to `*operation`, reusing its memory. Its data is valid as long as the
  // workload.
  void Make(uint64_t number, Operation* operation) const;

 private:
  void AppendDirectory(uint64_t directory, std::string* path) const;
  void AppendNode(uint64_t node, std::string* path) const;

  const Kind kind_;
  const Options options_;
  const std::string data_;  // longer than the data of a node, which is a part of it
};

}  // namespace pando::load

#endif  // PANDO_CLIENTS_BENCH_WORKLOAD_H_
