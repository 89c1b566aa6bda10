#include "api/inbox_quota.h"

#include <algorithm>
#include <iterator>
#include <string>
#include <variant>

#include "acl/membership.h"

namespace pando::api {
namespace {

// A stream is held back as if its batch were larger by the inbox's limit divided by this number.
// That leaves some of the tenant's quota to the calls that cannot wait.
constexpr size_t kCallReserveDivisor = 16;

// These return the first path in the body of a command or query, or null if it has none.
template <class Body>
const std::string* FirstPath(const Body& body) {
  if constexpr (requires { body.path; }) {
    return &body.path;
  } else {
    return nullptr;
  }
}

const std::string* FirstPath(const model::Transaction& transaction) {
  if (!transaction.compares.empty()) return &transaction.compares.front().path;
  if (transaction.then_operations.empty()) return nullptr;
  return std::visit([](const auto& operation) { return &operation.path; },
                    transaction.then_operations.front());
}

}  // namespace

frontend::Tenant InboxQuota::TenantOf(std::string_view path,
                                      const std::vector<model::Identity>& identities) {
  namespaces_.Refresh();
  if (namespaces_.get().empty()) return std::nullopt;
  const model::Namespace* space = namespaces_.get().Of(path);
  const bool is_member =
      space != nullptr && acl::RoleIn(*space, identities) != model::NamespaceRole::kNone;
  return is_member ? space->id : model::NamespaceId();
}

frontend::Tenant InboxQuota::TenantOf(const io::Request& request) {
  const auto tenant_of = [this](const auto& command_or_query) -> frontend::Tenant {
    const std::string* path =
        std::visit([](const auto& body) { return FirstPath(body); }, command_or_query.body);
    return path == nullptr ? std::nullopt : TenantOf(*path, command_or_query.identities);
  };
  if (const auto* query = std::get_if<model::Query>(&request.body)) return tenant_of(*query);
  if (const auto* command = std::get_if<model::Command>(&request.body)) return tenant_of(*command);
  return std::nullopt;
}

InboxQuota::Charge InboxQuota::ChargeOf(const io::RequestBatch& batch) {
  Charge charge{.requests = batch.requests.size(), .bytes = batch.bytes};
  for (const io::Request& request : batch.requests) {
    charge.tenant = TenantOf(request);
    if (charge.tenant) break;
  }
  return charge;
}

// A tenant without requests in flight is always admitted, and only the Inbox's own limit applies to
// it. No Release would follow to wake its waiter.
bool InboxQuota::AdmitOrAddWaiter(const Charge& charge, const std::weak_ptr<Writer>& waiter) {
  const size_t held = requests_.held(charge.tenant);
  const bool waits = !waiter.expired();
  const size_t requests =
      charge.requests + (waits ? model::kInboxRequestsMax / kCallReserveDivisor : 0);
  const size_t bytes =
      charge.bytes + (waits ? model::kInboxRequestBytesMax / kCallReserveDivisor : 0);
  if (held == 0 ||
      (requests_.Allows(charge.tenant, requests) && bytes_.Allows(charge.tenant, bytes))) {
    return true;
  }
  if (waits) {
    waiting_.try_emplace(*charge.tenant, Waiting{held}).first->second.writers.push_back(waiter);
  }
  return false;
}

void InboxQuota::Add(const io::ReplySink* sink, const Charge& charge) {
  if (charge.requests == 0 || (!charge.tenant && !in_flight_.contains(sink))) return;
  in_flight_[sink].push_back(charge);
  if (!charge.tenant) return;
  requests_.Add(charge.tenant, charge.requests);
  bytes_.Add(charge.tenant, charge.bytes);
}

std::vector<std::weak_ptr<Writer>> InboxQuota::Release(const io::ReplySink* sink, size_t requests) {
  std::vector<std::weak_ptr<Writer>> woken;
  const auto found = in_flight_.find(sink);
  if (found == in_flight_.end()) return woken;
  std::list<Charge>& charges = found->second;
  while (requests > 0 && !charges.empty()) {
    Charge& oldest = charges.front();
    const size_t count = std::min(requests, oldest.requests);
    const Charge part{oldest.tenant, count, oldest.bytes * count / oldest.requests};
    if (part.tenant) Remove(part, &woken);
    requests -= count;
    oldest.requests -= count;
    oldest.bytes -= part.bytes;
    if (oldest.requests == 0) charges.pop_front();
  }
  if (charges.empty()) in_flight_.erase(found);
  return woken;
}

// A tenant's writers are woken only when its requests in flight have fallen to half of what they
// were when the wait began. Otherwise each reply would wake them all.
void InboxQuota::Remove(const Charge& charge, std::vector<std::weak_ptr<Writer>>* woken) {
  requests_.Remove(charge.tenant, charge.requests);
  bytes_.Remove(charge.tenant, charge.bytes);
  const auto found = waiting_.find(*charge.tenant);
  if (found == waiting_.end() || requests_.held(charge.tenant) > found->second.requests / 2) return;
  std::move(found->second.writers.begin(), found->second.writers.end(), std::back_inserter(*woken));
  waiting_.erase(found);
}

}  // namespace pando::api
