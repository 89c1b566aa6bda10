// A running server never moves its own files. It restarts with one of these causes, and the start
// does what the cause asks for (store/start_steps.h).
#ifndef PANDO_MODEL_RESTART_CAUSE_H_
#define PANDO_MODEL_RESTART_CAUSE_H_

#include <algorithm>
#include <cstdint>
#include <string>
#include <variant>
#include <vector>

#include "model/ids.h"
#include "model/lineage.h"
#include "model/membership.h"
#include "model/succession.h"

namespace pando::model {

// These are the parts of a data directory. The file CURRENT counts as part of the tree.
enum class DamagedPart : uint8_t { kLog, kTree, kSnapshot, kChanges, kIdentity };

struct Damage {
  DamagedPart part = DamagedPart::kLog;
  // This describes the damage, and names the file.
  std::string what;
};

// An operator has ordered this server to become the only voter of its ensemble's successor. The
// other members copy its state.
struct Succession {
  // Returns the term after which the successor begins. It is far above the old ensemble's term,
  // because a server without data may hear from the old leader just before it hears from the new
  // one.
  Term BaseTerm(Term of_state) const {
    constexpr uint64_t kTermsSkipped = 100;
    return std::max(term, of_state) + kTermsSkipped;
  }
  // Returns the successor's cluster id, which is also its origin. The id is derived from that of
  // the server's ensemble, or from the backup's ensemble `of_state` if the server belongs to none.
  ClusterId Id(ClusterId of_state) const {
    const ClusterId replaced = predecessors.empty() ? of_state : predecessors.front().cluster;
    return NewClusterId(configured, OriginOf(replaced, random), random);
  }

  Membership members;
  // The id of the uploaded backup from which to build the successor. If it is 0, the successor is
  // built from the server's own tree and log.
  uint64_t upload = 0;
  ClusterId configured = {};  // This is the server's --cluster-id.
  uint64_t random = 0;
  // The highest revision and term that the old ensemble is known to have reached.
  Revision above = {};
  Term term = {};
  // The server's own ensemble, followed by its predecessors. When the command finishes the
  // successor, it adds what it has learned from the other servers.
  std::vector<Predecessor> predecessors = {};
  // The time that the command has to finish the successor. If it is 0, the server finishes the
  // successor itself, at once.
  uint64_t finish_within_ms = 0;
  // This is for the data that the successor replaces, as in EnsembleStatus::Server.
  int64_t longest_lease_ms = 0;
};

// This server's ensemble has a successor, from which the server is to get its data.
struct Superseded {
  // If the successor is unfinished, this is the storage id of the server that has built it.
  StorageId source = {};
};

// The successor for which this server has just set its data aside was abandoned.
struct SuccessorAbandoned {};

// The server restarts in order to load its data directory again, because the directory and the
// running server disagree. For example, the server has just recorded that it stops for a rival.
struct Reload {
  std::string why;
};

// The first alternative is an ordinary start.
using RestartCause =
    std::variant<std::monostate, Damage, Succession, Superseded, Reload, SuccessorAbandoned>;

}  // namespace pando::model

#endif  // PANDO_MODEL_RESTART_CAUSE_H_
