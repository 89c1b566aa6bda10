#include "replica/watches/watch_entry.h"

#include <algorithm>
#include <optional>

#include "acl/permission.h"
#include "admission/demand.h"

namespace pando::replica {

model::Error EnterNamespaces(Context& ctx, const std::vector<model::WatchTarget>& targets,
                             model::SessionId session,
                             const std::vector<model::Identity>& identities) {
  if (ctx.state.namespaces().empty()) return {};
  const machine::Machine& machine = ctx.state.machine();
  std::vector<const model::Namespace*> entered;
  for (const model::WatchTarget& target : targets) {
    const model::Namespace* space = ctx.state.namespaces().Of(target.path);
    if (space == nullptr || std::find(entered.begin(), entered.end(), space) != entered.end()) {
      continue;
    }
    if (model::Error error = machine.CheckEntry(*space, session, identities); !error.ok()) {
      if (error.reason == model::Reason::kQuotaExceeded) ctx.limiter.CountRefused(space);
      return error;
    }
    entered.push_back(space);
  }
  for (const model::Namespace* space : entered) {
    ctx.joins.OnEntered(machine, *space, session, identities);
  }
  return {};
}

model::Error CheckReadable(const machine::Machine& machine,
                           const std::vector<model::WatchTarget>& targets, model::SessionId session,
                           const std::vector<model::Identity>& identities) {
  for (const model::WatchTarget& target : targets) {
    const model::Acl* acl = machine.AclOf(target.path);
    if (acl == nullptr || acl::Allows(*acl, model::kRead, identities)) continue;
    if (session && machine.StatOf(target.path)->ephemeral_owner == session) continue;
    return {.reason = model::Reason::kPermissionDenied,
            .path = target.path,
            .detail =
                "a watch needs the permission READ, which the node's ACL does not give the "
                "caller"};
  }
  return {};
}

base::Instant ReserveWatch(Context& ctx, const std::vector<model::WatchTarget>& targets,
                           bool send_initial, const std::vector<model::Identity>& identities) {
  if (ctx.state.namespaces().empty() || ctx.shutting_down()) return ctx.now();
  const std::optional<admission::Demand> demand =
      admission::DemandOf(ctx.state.namespaces(), targets, send_initial, identities);
  if (!demand) return ctx.now();
  ctx.limiter.Advance(ctx.now());
  return ctx.limiter.Reserve(*demand);
}

}  // namespace pando::replica
