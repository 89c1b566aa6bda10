// This pure function decides what a server does when it meets a server of another ensemble. Both
// servers call it, each with its own facts. docs/protocols.md has the rules that it keeps:
//
//   1. A server gives up data only if a finished command has given up exactly that data.
//   2. Of two ensembles of one line, at most one goes on. The other keeps its data.
//   3. Only the record of a command stops a server: that of a command which has replaced its
//      ensemble, or a predecessor of that. A copy whose original has gone on stops no ensemble.
//
// The function reads no clock. But it compares start counts, which are raised to the wall clock. So
// it can fail to recognise an old volume on a machine whose clock is behind. It is never called for
// an unfinished successor, which neither makes nor accepts calls.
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
  // An upper bound on the position of the newest client write in this server's data. It is nullopt
  // if no client has written.
  std::optional<model::LogPosition> last_write = std::nullopt;
  // For each member, the newest write that came through that member: among the writes that this
  // server has applied, and among those in its log.
  std::map<model::StorageId, model::WriteNumber> applied_writes = {};
  std::map<model::StorageId, model::WriteNumber> logged_writes = {};
  // How far the logs of the other members are known to reach.
  std::vector<io::PeerPosition> positions = {};
  // The processes of this server's ensemble from which it has heard recently. Their `revision` is
  // not set.
  std::vector<io::PeerPosition> connected = {};
};

enum class Rivalry : uint8_t {
  kUnrelated,   // The other ensemble is of another line, even if it has this one's backup.
  kGoOn,        // The server goes on. If one ensemble has to stop, it is the other one.
  kExposeCopy,  // The server goes on, and tells the other that it was built on a copy.
  kStop,        // The server stops serving, and keeps its data until a command decides.
  kYield,       // The server sets its data aside, and follows the other.
};

// REQUIRES: the two summaries have different cluster ids.
Rivalry JudgeRival(const model::EnsembleSummary& own, const OwnFacts& facts,
                   const model::EnsembleSummary& other);

// Returns the addresses that a successor calls in addition to those of its `members`. They belong
// to former voters that the successor's command did not reach, that were removed later, and that
// are enough to form a quorum of the old ensemble. The successor must call them, because they may
// know no address at which it still answers.
std::vector<std::string> AddressesToWarn(const model::Lineage& lineage,
                                         const model::Membership& members);

}  // namespace pando::lifecycle

#endif  // PANDO_LIFECYCLE_RIVALRY_H_
