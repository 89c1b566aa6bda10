// Keeps the lock recipes of ZooKeeper's clients out of queues that Pando's own locks use
// (recipe/contender.h).
//
// The create of a contender is followed by a look at the queue. If an older place is there, the
// contender is deleted and its create fails. A client that loses the connection before that reply
// would find its contender later and go on with it, so ContenderCheck repeats the look when a
// session is resumed.
#ifndef PANDO_ZOOKEEPER_CONTENDERS_H_
#define PANDO_ZOOKEEPER_CONTENDERS_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "io/client.h"
#include "model/command.h"
#include "model/ids.h"
#include "model/reply.h"

namespace pando::zookeeper {

// The request that looks at the queue, if `create` makes a contender.
std::optional<io::Request> LookAtQueue(const model::Create& create);

// The request that deletes a contender, if it is still the one that was created at `created`.
io::Request Withdraw(const std::string& path, model::Revision created);

// The steps that withdraw a session's contenders that are behind a place. Performs no I/O.
class ContenderCheck {
 public:
  // Checks only the `count_max` newest: the creates of the others have been answered.
  ContenderCheck(model::SessionId session, size_t count_max);

  // The next request to the core; none at the end.
  std::optional<io::Request> Next() const;
  // Takes the reply to Next(). REQUIRES: it is OK or NO_NODE.
  void Take(const model::Reply& reply);

 private:
  enum class Phase : uint8_t { kListing, kReadingStats, kLooking, kWithdrawing };
  struct Contender {
    std::string path;
    model::Revision created;
  };

  void TakeStats(const model::StatsResult& result);

  const model::SessionId session_;
  const size_t count_max_;
  Phase phase_ = Phase::kListing;
  std::vector<Contender> contenders_;  // still to check, the last one first
};

}  // namespace pando::zookeeper

#endif  // PANDO_ZOOKEEPER_CONTENDERS_H_
