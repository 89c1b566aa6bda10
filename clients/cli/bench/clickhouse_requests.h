// The requests that a replicated table of ClickHouse makes for its inserts. Pure.
//
// An insert takes six requests:
//
//   1. multi   create and delete blocks/HASH, to detect a duplicate; create a block number
//   2. multi   append to the log; delete the block number; check is_active and host; create
//              blocks/HASH and the part
//   3. list    the log, which then has kClickHouseLogEntries names
//   4. get     its newest entry
//   5. multi   copy the entry to the replica's queue; set log_pointer
//   6. multi   delete the queue's entry, the oldest entry of the log, the hash and the part
//
// Unlike ClickHouse, the load sets no watches, its block numbers are not ephemeral, and it cleans
// up after each insert instead of in batches, so that the tree keeps its size.
#ifndef PANDO_CLIENTS_BENCH_CLICKHOUSE_REQUESTS_H_
#define PANDO_CLIENTS_BENCH_CLICKHOUSE_REQUESTS_H_

#include <cstdint>
#include <string>

#include "bench/operation.h"

namespace pando::load {

inline constexpr uint64_t kClickHouseRequestsPerInsert = 6;
// The default of ClickHouse's setting max_replicated_logs_to_keep.
inline constexpr uint64_t kClickHouseLogEntries = 1'000;

// Makes the transaction that creates the node `table`, with a full log. Its nodes have no data.
void MakeClickHouseTable(const std::string& table, Operation* operation);
// Makes request `number` of the table, and leaves the operation's data as it is. The request
// succeeds only after all earlier ones, because it predicts the names of sequential nodes.
void MakeClickHouseRequest(const std::string& table, uint64_t number, Operation* operation);

}  // namespace pando::load

#endif  // PANDO_CLIENTS_BENCH_CLICKHOUSE_REQUESTS_H_
