// A running server never moves its own files. It restarts with one of these causes, and the start
// does what the cause asks for (store/start_steps.h).
#ifndef PANDO_MODEL_RESTART_CAUSE_H_
#define PANDO_MODEL_RESTART_CAUSE_H_

#include <algorithm>
#include <cstdint>
#include <string>
#include <variant>

#include "base/time.h"
#include "model/ids.h"
#include "model/lineage.h"
#include "model/membership.h"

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
  // without data may hear both leaders for a moment. It also counts the milliseconds since 2026, so
  // that of two successors which know nothing of each other, the later one prevails.
  Term BaseTerm(Term of_state, base::WallTime now) const {
    constexpr uint64_t kTermsSkipped = 100;
    return std::max({term, of_state, Term(RevisionsSkippedAt(now) / 1'000)}) + kTermsSkipped;
  }

  Membership members;
  // This names the backup that has the state. If it is 0, the server's own tree and log have it.
  uint64_t upload = 0;
  // This is from OriginOfSuccessor. It is 0 if the server belongs to no ensemble, and the backup's
  // ensemble is then the predecessor.
  uint64_t origin = 0;
  // These say how far the old ensemble is known to have come.
  Revision above = {};
  Term term = {};
};

// This server's ensemble has a successor, from which the server is to get its data.
struct Superseded {};

// The first alternative is an ordinary start.
using RestartCause = std::variant<std::monostate, Damage, Succession, Superseded>;

}  // namespace pando::model

#endif  // PANDO_MODEL_RESTART_CAUSE_H_
