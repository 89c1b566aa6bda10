// Demand: how much a request takes from the write rates of namespaces and from its tenant's
// allowance, which is the tenant's fair share of this server (admission/rate_limiter.h).
#ifndef PANDO_ADMISSION_DEMAND_H_
#define PANDO_ADMISSION_DEMAND_H_

#include <cstdint>
#include <optional>
#include <vector>

#include "absl/container/inlined_vector.h"
#include "io/client.h"
#include "model/acl.h"
#include "model/command.h"
#include "model/ids.h"
#include "model/namespace.h"
#include "model/reply.h"
#include "model/watch.h"

namespace pando::admission {

struct Demand {
  // The tenant that is charged for the request: a namespace that the request names and of which its
  // caller is a member. If a command names several, it is the one whose rate needs the longest for
  // the command, or else the first. The empty id stands for the tree outside of all namespaces,
  // which is also charged for callers who are not members.
  model::NamespaceId tenant;
  // The amount that is taken from the tenant's allowance. Reading a small node costs 1. The
  // superuser's requests cost nothing.
  int64_t cost = 0;
  // The number of writes in a command, which counts as at least 1; 0 for a read. For a transaction,
  // it is that of the branch with more writes.
  int64_t writes = 0;
  // The size of a command's paths and data. For a transaction, it is that of the larger branch.
  int64_t bytes = 0;
  // The namespaces whose write rates a command uses: those that it names, and in which its caller
  // may write.
  absl::InlinedVector<model::NamespaceId, 1> rates;
};

// These functions return nullopt for a request that no tenant's limit delays. That is a request
// that names no node, such as one about sessions, members or namespaces, and every request of the
// superuser except a write in a namespace.
std::optional<Demand> DemandOf(const model::Namespaces& namespaces, const io::Request& request);
std::optional<Demand> DemandOf(const model::Namespaces& namespaces, const model::Command& command);
std::optional<Demand> DemandOf(const model::Namespaces& namespaces, const model::Query& query);
std::optional<Demand> DemandOf(const model::Namespaces& namespaces,
                               const std::vector<model::WatchTarget>& targets, bool send_initial,
                               const std::vector<model::Identity>& identities);

// The cost of accepting a connection, of its handshake and session, and of closing it.
inline constexpr int64_t kConnectionCost = 60;

// These two costs are known only after a request has run: that of its reply, and that of sending
// the event of its change to `streams` watch streams.
int64_t CostOfReply(const model::Reply& reply);
inline int64_t CostOfEvents(size_t streams) { return static_cast<int64_t>(streams / 4); }

}  // namespace pando::admission

#endif  // PANDO_ADMISSION_DEMAND_H_
