// This pure function decides what a server does when it meets a server of another ensemble. Both
// servers call it, each with its own facts. docs/protocols.md has the rules that it keeps:
//
//   1. A server gives up data only if a finished command has given up exactly that data.
//   2. Of two ensembles of one line, at most one goes on. The other keeps its data.
//   3. A copy whose original has gone on, and a volume of another founding, stop no ensemble.
//
// It reads no clock. But it compares counts of starts, which follow the wall clock, so it can
// overlook an old volume whose clock is behind. An unfinished successor meets nobody, because it
// makes and takes no calls.
#ifndef PANDO_LIFECYCLE_RIVALRY_H_
#define PANDO_LIFECYCLE_RIVALRY_H_

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "io/peer_position.h"
#include "model/ids.h"
#include "model/membership.h"
#include "model/succession.h"

namespace pando::lifecycle {

// These are the facts that only the deciding server has.
struct OwnFacts {
  model::StorageId storage = {};
  model::Membership members = {};
  // The server is in the phase kMember. Until then, its membership may be long out of date.
  bool is_member = false;
  model::LogPosition log_end = {};
  // No client's write in its data is later than this. It is nullopt if there is no such write.
  std::optional<model::LogPosition> last_write = std::nullopt;
  // These are the newest write of each member that the server has applied, and that its log has.
  std::map<model::StorageId, model::WriteNumber> applied_writes = {};
  std::map<model::StorageId, model::WriteNumber> logged_writes = {};
  // These say how far the other members are known to have come.
  std::vector<io::PeerPosition> positions = {};
  // These are the processes of its ensemble that it hears at this moment. Their revisions are
  // unset.
  std::vector<io::PeerPosition> connected = {};
};

enum class Rivalry : uint8_t {
  kUnrelated,   // The other ensemble is of another line.
  kGoOn,        // If one of the two has to stop, it is the other.
  kExposeCopy,  // The server goes on, and tells the other that it was built on a copy.
  kStop,        // The server stops serving, and keeps its data until a command decides.
  kYield,       // The server sets its data aside, and follows the other.
};

// REQUIRES: the two summaries have different cluster ids.
Rivalry JudgeRival(const model::EnsembleSummary& own, const OwnFacts& facts,
                   const model::EnsembleSummary& other);

// Returns the addresses that a successor with `members` calls besides theirs. They are those of
// voters that its command has not seen, that were removed later, and that are enough to serve as
// the old ensemble. Such servers may know no address at which the successor still answers.
std::vector<std::string> AddressesToWarn(const model::Lineage& lineage,
                                         const model::Membership& members);

}  // namespace pando::lifecycle

#endif  // PANDO_LIFECYCLE_RIVALRY_H_
