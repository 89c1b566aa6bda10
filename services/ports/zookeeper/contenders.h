// Keeps the lock recipes of ZooKeeper's clients behind the older places of Pando's own locks
// (recipe/contender.h).
//
// The create of a contender is followed by a look at the queue. If an older place is there, the
// contender gives way before its create is answered: it gets a stand-in, or it is deleted and the
// create fails. A stand-in belongs to the contender's session.
//
// ContenderCheck repeats the look. It runs while a connection has stand-ins, to delete those that
// have served their purpose. It also runs when a session is resumed, because a client that has
// missed the reply to its create would find its contender and go on with it.
#ifndef PANDO_ZOOKEEPER_CONTENDERS_H_
#define PANDO_ZOOKEEPER_CONTENDERS_H_

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/time.h"
#include "io/client.h"
#include "model/command.h"
#include "model/ids.h"
#include "model/reply.h"

namespace pando::zookeeper {

// The pause between two checks of a connection's stand-ins. They read only this server's state.
inline constexpr base::Duration kStandInCheckPause = std::chrono::milliseconds(200);

struct Contender {
  std::string path;
  model::Revision created = {};
  std::optional<std::string> stand_in = {};
};

// The request that looks at the queue, if `create` makes a contender.
std::optional<io::Request> LookAtQueue(const model::Create& create);

// The request that creates the contender's stand-in, or deletes the contender if it has none.
io::Request GiveWay(const Contender& contender, model::SessionId session);

// Completes a request of this file. The attachment keeps a server that the session has left from
// creating a stand-in, which nobody would delete.
io::Request InSession(io::Request request, const std::string& token_hash,
                      model::Attachment attachment);

// The steps after which exactly those contenders of a session that are behind a place have given
// way. Performs no I/O.
class ContenderCheck {
 public:
  // Checks all that have a stand-in, and the `count_max` newest. The creates of the others have
  // been answered.
  ContenderCheck(model::SessionId session, size_t count_max);
  // Checks the given ones, which have stand-ins.
  explicit ContenderCheck(std::vector<Contender> waiting);

  // The next request to the core; none at the end.
  std::optional<io::Request> Next() const;
  // Takes the reply to Next(). Returns false if the check cannot go on after its error.
  [[nodiscard]] bool Take(const model::Reply& reply);
  // At the end, returns the contenders that have stand-ins.
  std::vector<Contender> TakeWaiting() { return std::move(waiting_); }

 private:
  enum class Phase : uint8_t { kListing, kReadingStats, kLooking, kGivingWay };

  void TakeEphemerals(const std::vector<std::string>& paths);
  void TakeStats(const model::StatsResult& result);
  void FinishLast(bool is_behind);

  model::SessionId session_;
  size_t count_max_ = 0;
  Phase phase_;
  std::vector<Contender> contenders_;  // These are still to be checked, the last one first.
  std::vector<Contender> waiting_;
  std::vector<std::string> obsolete_stand_ins_;  // These are deleted before the next step.
};

}  // namespace pando::zookeeper

#endif  // PANDO_ZOOKEEPER_CONTENDERS_H_
