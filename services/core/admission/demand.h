// Demand: what a request takes from the rates and the allowance of a tenant
// (admission/rate_limiter.h).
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
  // A namespace that the request names and its caller is a member of: the one with the tightest
  // rate, or else the first. The empty id is the tree outside, on which outsiders draw too.
  model::NamespaceId tenant;
  // This is taken from the tenant's allowance. Reading a small node costs 1. The superuser's
  // requests cost nothing.
  int64_t cost = 0;
  // For a command, at least 1: the writes in its longer branch. And their paths and data.
  int64_t writes = 0;
  int64_t bytes = 0;
  // The namespaces whose rates it uses: those that it names, and that its caller may write.
  absl::InlinedVector<model::NamespaceId, 1> rates;
};

// Return none for what never waits: requests that name no node, such as those about sessions,
// members and namespaces, and all that the superuser does, except writes in a namespace.
std::optional<Demand> DemandOf(const model::Namespaces& namespaces, const io::Request& request);
std::optional<Demand> DemandOf(const model::Namespaces& namespaces, const model::Command& command);
std::optional<Demand> DemandOf(const model::Namespaces& namespaces, const model::Query& query);
std::optional<Demand> DemandOf(const model::Namespaces& namespaces,
                               const std::vector<model::WatchTarget>& targets, bool send_initial,
                               const std::vector<model::Identity>& identities);

// Accepting a connection, its handshake and session, and closing it.
inline constexpr int64_t kConnectionCost = 60;

// What is known only afterwards: the cost of a reply, and of an event for so many streams.
int64_t CostOfReply(const model::Reply& reply);
inline int64_t CostOfEvents(size_t streams) { return static_cast<int64_t>(streams / 4); }

}  // namespace pando::admission

#endif  // PANDO_ADMISSION_DEMAND_H_
