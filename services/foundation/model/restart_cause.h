// A running server never moves its own files. It restarts with one of these causes, and the start
// does what the cause asks for (store/start_steps.h).
#ifndef PANDO_MODEL_RESTART_CAUSE_H_
#define PANDO_MODEL_RESTART_CAUSE_H_

#include <algorithm>
#include <cstdint>
#include <string>
#include <variant>
#include <vector>

#include "base/time.h"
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
  // Returns the revision above which the successor begins, if its state is that of `revision`.
  Revision Base(Revision revision, base::WallTime now) const {
    return std::max(above, revision + RevisionsSkippedAt(now));
  }
  // Returns the term after which it begins. That is far above the old ensemble's, because a server
  // without data may hear the old leader just before the new one.
  Term BaseTerm(Term of_state) const {
    constexpr uint64_t kTermsSkipped = 100;
    return std::max(term, of_state) + kTermsSkipped;
  }
  // Returns the successor's id, which is also its origin. If the server belongs to no ensemble, the
  // successor follows the backup's ensemble `of_state`.
  ClusterId Id(ClusterId of_state) const {
    const ClusterId replaced = predecessors.empty() ? of_state : predecessors.front().cluster;
    return NewClusterId(configured, OriginOf(replaced, random), random);
  }

  Membership members;
  // This names the backup that has the state. If it is 0, the server's own tree and log have it.
  uint64_t upload = 0;
  ClusterId configured = {};  // This is the server's --cluster-id.
  uint64_t random = 0;
  // These say how far the old ensemble is known to have come.
  Revision above = {};
  Term term = {};
  // These are the server's own ensemble and those before it. The command adds what it has seen.
  std::vector<Predecessor> predecessors = {};
  // The command has this long to finish the successor. If it is 0, the server does so at once.
  uint64_t finish_within_ms = 0;
};

// This server's ensemble has a successor, from which the server is to get its data.
struct Superseded {
  // This is set if the successor is unfinished. It is the data directory that has built it.
  StorageId source = {};
};

// The successor for which this server has just set its data aside was abandoned.
struct SuccessorAbandoned {};

// The server starts again on what its data directory says, which is not what it is running as.
struct Reload {
  std::string why;
};

// The first alternative is an ordinary start.
using RestartCause =
    std::variant<std::monostate, Damage, Succession, Superseded, Reload, SuccessorAbandoned>;

}  // namespace pando::model

#endif  // PANDO_MODEL_RESTART_CAUSE_H_
