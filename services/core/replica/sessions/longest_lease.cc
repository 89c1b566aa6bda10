#include "replica/sessions/longest_lease.h"

#include <algorithm>
#include <variant>

#include "codec/command.h"
#include "model/mutant.h"

namespace pando::replica {

int64_t LongestLeaseMs(const Context& ctx) {
  if (Is(model::Mutant::kLeasesNotAwaited)) return 0;
  if (*ctx.is_unfinished) return ctx.replaced_lease_ms;
  int64_t timeout_ms = 0;
  for (const auto& [id, session] : ctx.state.sessions())
    timeout_ms = std::max(timeout_ms, session.timeout_ms);
  uint32_t grace_ms = ctx.state.summary().lease_grace_ms;
  const raft::Log& log = ctx.raft.log();
  model::Command command;
  for (model::Revision index = std::max(ctx.state.applied(), log.previous()) + 1;
       index <= log.last(); ++index) {
    const model::Entry& entry = *log.At(index);
    if (entry.kind != model::EntryKind::kCommand || !codec::DecodeCommand(entry.payload, &command))
      continue;
    if (const auto* open = std::get_if<model::OpenSession>(&command.body))
      timeout_ms = std::max(timeout_ms, open->timeout_ms);
    if (const auto* attach = std::get_if<model::ReattachSession>(&command.body))
      timeout_ms = std::max(timeout_ms, attach->timeout_ms);
    if (const auto* grace = std::get_if<model::SetLeaseGrace>(&command.body))
      grace_ms = std::max(grace_ms, grace->grace_ms);
  }
  return timeout_ms == 0 ? 0 : timeout_ms + grace_ms;
}

}  // namespace pando::replica
