#include "machine/first_revision.h"

#include <algorithm>
#include <cstdint>

#include "model/limits.h"
#include "model/mutant.h"

namespace pando::machine {
namespace {

// The clock's revisions begin here. Release 0.6.0 added the time and kRestoreRevisionGap with every
// restore, and this is above what dozens of those have reached. A century later, revisions are
// still below 2^53, up to which JavaScript and jq read numbers exactly.
constexpr uint64_t kRevisionAtStartOf2026 = 1'000'000'000'000'000;

// The limit of a century keeps a clock that is far off from using up the revisions.
uint64_t MicrosecondsSince2026(base::WallTime now) {
  constexpr int64_t kStartMs = 1'767'225'600'000;
  constexpr int64_t kCenturyMs = int64_t{100} * 365 * 24 * 3'600'000;
  return static_cast<uint64_t>(std::clamp(now.ms, kStartMs, kStartMs + kCenturyMs) - kStartMs) *
         1'000;
}

}  // namespace

model::Revision FirstRevisionOfRestore(const Machine& state, model::Revision above,
                                       base::WallTime now) {
  const uint64_t elapsed = MicrosecondsSince2026(now);
  if (Is(model::Mutant::kRevisionJumpsAddUp))
    return std::max(above, state.applied() + elapsed) + model::kRestoreRevisionGap;
  // Data from ZooKeeper may have begun at any revision, which is the same in all its backups.
  const model::Move move = state.move().value_or(model::Move());
  const model::Revision by_clock =
      std::max(move.last_zxid, move.first_revision) + kRevisionAtStartOf2026 + elapsed;
  const model::Revision known = std::max(state.applied(), above);
  // The gap is only for a clock that has proved wrong. Adding it every time would take the
  // revisions ahead of the clock, where a restore that knows nothing of this one does not look.
  return by_clock > known ? by_clock : known + model::kRestoreRevisionGap;
}

}  // namespace pando::machine
