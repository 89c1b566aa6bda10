// InboxQuota counts, for each namespace, the requests that this port has posted and the core has
// not answered yet.
//
// The Inbox has one limit for all clients. A namespace that floods it, or whose requests wait for
// its rate limit, would get the requests of other namespaces refused. So each namespace may have
// only its quota of that limit in flight. While there are no namespaces, nothing is counted.
//
// The EventLoop owns this object, and only the loop's thread uses it.
//
// Invariant: for each tenant, `requests_` and `bytes_` hold the sums of its charges in
// `in_flight_`.
//
// Invariant: a tenant is in `waiting_` only while it has requests in flight, so a later Release
// wakes its writers.
#ifndef PANDO_API_INBOX_QUOTA_H_
#define PANDO_API_INBOX_QUOTA_H_

#include <cstddef>
#include <list>
#include <memory>
#include <string_view>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "api/recent_connections.h"
#include "frontend/tenant_quota.h"
#include "io/client.h"
#include "io/shared_namespaces.h"
#include "model/limits.h"

namespace pando::api {

class Writer;

class InboxQuota {
 public:
  // A Charge is what one batch of requests counts against the quota of its tenant.
  struct Charge {
    // If this is absent, no quota applies to the batch.
    frontend::Tenant tenant;
    size_t requests = 0;
    size_t bytes = 0;
  };

  // `namespaces` may be null, and must outlive this object.
  explicit InboxQuota(const io::SharedNamespaces* namespaces) : namespaces_(namespaces) {}

  // Returns false while there are no namespaces and no request is counted. The other methods then
  // need not be called.
  bool in_use() {
    namespaces_.Refresh();
    return !namespaces_.get().empty() || !in_flight_.empty();
  }
  // Returns the tenant that a request for `path` counts for, or nothing if there are no namespaces.
  // A caller that is no member of the path's namespace counts for the tree outside of all
  // namespaces.
  frontend::Tenant TenantOf(std::string_view path, const std::vector<model::Identity>& identities);
  // Returns the tenant of the request's first path, or nothing for a request without a path, such
  // as a heartbeat.
  frontend::Tenant TenantOf(const io::Request& request);

  RecentConnections* connections() { return &connections_; }

  // A batch counts for the tenant of its first request with a path.
  Charge ChargeOf(const io::RequestBatch& batch);
  // Returns true if the tenant's quota allows `charge`. Otherwise it remembers `waiter`, if there
  // is one, and a later Release returns it. Only streams have a waiter. They are held back a little
  // below the quota, which leaves the rest to the calls that cannot wait and would be refused.
  bool AdmitOrAddWaiter(const Charge& charge, const std::weak_ptr<Writer>& waiter);
  // Counts a batch of `sink` that has been posted.
  void Add(const io::ReplySink* sink, const Charge& charge);
  // Stops counting the oldest `requests` requests of `sink`, which have been answered or never will
  // be. Returns the waiting writers that should try again now.
  std::vector<std::weak_ptr<Writer>> Release(const io::ReplySink* sink, size_t requests);

 private:
  void Remove(const Charge& charge, std::vector<std::weak_ptr<Writer>>* woken);

  struct Waiting {
    // The tenant had this many requests in flight when the first of the writers began to wait.
    size_t requests = 0;
    std::vector<std::weak_ptr<Writer>> writers;
  };

  io::SharedNamespaces::View namespaces_;
  RecentConnections connections_;
  frontend::TenantQuota requests_{model::kInboxRequestsMax};
  frontend::TenantQuota bytes_{model::kInboxRequestBytesMax};
  // These are the charges of each sink's unanswered batches, oldest first.
  absl::flat_hash_map<const io::ReplySink*, std::list<Charge>> in_flight_;
  absl::flat_hash_map<model::NamespaceId, Waiting> waiting_;
};

}  // namespace pando::api

#endif  // PANDO_API_INBOX_QUOTA_H_
