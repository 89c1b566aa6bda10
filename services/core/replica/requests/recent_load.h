// RecentLoad counts which clients and paths have had the most requests and bytes on this server in
// the last ten minutes. A client is identified by its address, identities and name, and not by its
// session. So a client that opens a new session for each request is found too.
//
// No number is higher than the truth. It is lower if its name had to make room for others, which
// happens to those with the least load. A name that is new gets a counter at once.
//
// Owned by the replica; core thread only.
#ifndef PANDO_REPLICA_REQUESTS_RECENT_LOAD_H_
#define PANDO_REPLICA_REQUESTS_RECENT_LOAD_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "base/time.h"
#include "machine/machine.h"
#include "model/inspection.h"

namespace pando::replica {

class RecentLoad {
 public:
  // A table keeps this many entries with the most requests, and this many with the most bytes.
  static constexpr size_t kKeptMax = 64;

  // Counts a query that is being answered.
  void Count(const model::Query& query, const model::Reply& reply, const machine::Machine& machine,
             base::Instant now);
  // Counts an admitted command. Each operation of a transaction counts as a request for its path.
  void Count(const model::Command& command, const machine::Machine& machine, base::Instant now);

  void Report(base::Instant now, model::SessionActivity* activity) const;

 private:
  static constexpr size_t kCounters = 1'024;
  // A name can have one of this many adjacent counters.
  static constexpr size_t kCountersOfName = 4;

  struct Sums {
    int64_t requests = 0;
    int64_t bytes = 0;
  };
  using Table = std::map<std::string, Sums, std::less<>>;
  struct Minute {
    base::Instant start;
    Table clients;
    Table paths;
  };

  // Counters count the present minute with the algorithm Space-Saving (Metwally, Agrawal and El
  // Abbadi, 2005): a new name takes over the counter with the lowest rank, and continues that rank.
  // So it cannot be kept out by names that were busy before.
  struct Counter {
    uint64_t hash = 0;  // The hash of the name.
    int64_t rank = 0;   // The load of all names that have had this counter.
    Sums sums;          // The load of the name since it has taken this counter over.
    std::string name;
  };
  using Counters = std::vector<Counter>;

  void BeginMinute(base::Instant now);
  void CountPath(std::string_view path, size_t bytes);
  void CountClient(const model::Identities& identities, model::SessionId session, size_t bytes,
                   const machine::Machine& machine);
  // Counts a request for the name with this `hash`, and returns its counter. If that has been taken
  // over, its name is empty, and what it had counted may have been moved to `table`.
  static Counter& CountIn(Counters* counters, uint64_t hash, size_t bytes, Table* table);
  static void AddTo(Table* table, std::string_view name, Sums sums);
  static void KeepHeaviest(Table* table);

  // The last minute is the present one. Its tables lack what the counters still have.
  std::deque<Minute> minutes_;
  base::Instant minute_end_;
  Counters clients_ = Counters(kCounters);
  Counters paths_ = Counters(kCounters);
  // The requests of a connection arrive in runs, so the hash of the last client is kept.
  struct {
    model::Identities identities;
    model::SessionId session;
    uint64_t hash = 0;
  } last_client_;
};

}  // namespace pando::replica

#endif  // PANDO_REPLICA_REQUESTS_RECENT_LOAD_H_
