// InboxQuota: the requests that this port has posted and the core has not answered, by namespace.
//
// The Inbox has one limit for all. A namespace that floods it, or whose requests wait for its rate,
// would get the requests of the others refused. So each has only its quota of that limit in flight.
// While there are no namespaces, nothing is counted. Not thread-safe.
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
  // What a batch counts for.
  struct Charge {
    frontend::Tenant tenant;  // absent: it is not limited
    size_t requests = 0;
    size_t bytes = 0;
  };

  // `namespaces` may be null, and must outlive this object.
  explicit InboxQuota(const io::SharedNamespaces* namespaces) : namespaces_(namespaces) {}

  // False while there are no namespaces and nothing is counted: the rest need not be called.
  bool in_use() {
    namespaces_.Refresh();
    return !namespaces_.get().empty() || !in_flight_.empty();
  }
  // A caller that is no member of the path's namespace counts for the tree outside.
  frontend::Tenant TenantOf(std::string_view path, const std::vector<model::Identity>& identities);
  // By its first path. Absent for a request without one, such as a heartbeat.
  frontend::Tenant TenantOf(const io::Request& request);

  RecentConnections* connections() { return &connections_; }

  // A batch counts for the tenant of its first request with a path.
  Charge ChargeOf(const io::RequestBatch& batch);
  // If not, a later Release returns `waiter`. A stream, which can wait like that, leaves some of
  // the quota to the calls that would be refused.
  bool HasRoom(const Charge& charge, const std::weak_ptr<Writer>& waiter);
  void Add(const io::ReplySink* sink, const Charge& charge);
  // The oldest `requests` of the sink are answered, or will never be. Returns the writers that may
  // have room now.
  std::vector<std::weak_ptr<Writer>> Release(const io::ReplySink* sink, size_t requests);

 private:
  void Remove(const Charge& charge, std::vector<std::weak_ptr<Writer>>* woken);

  struct Waiting {
    size_t requests = 0;  // that the tenant held when the first began to wait
    std::vector<std::weak_ptr<Writer>> writers;
  };

  io::SharedNamespaces::View namespaces_;
  RecentConnections connections_;
  frontend::TenantQuota requests_{model::kInboxRequestsMax};
  frontend::TenantQuota bytes_{model::kInboxRequestBytesMax};
  absl::flat_hash_map<const io::ReplySink*, std::list<Charge>> in_flight_;  // oldest first
  absl::flat_hash_map<model::NamespaceId, Waiting> waiting_;
};

}  // namespace pando::api

#endif  // PANDO_API_INBOX_QUOTA_H_
