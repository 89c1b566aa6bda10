#include "io/memory_account.h"

#include <algorithm>

namespace pando::io {

// The long-lived uses (watches, streams and connections) get about a quarter of the server's
// memory. They borrow it from the memory that is reserved for a second tree. A server needs a
// second tree only while it installs a snapshot, and it has no clients then.
MemoryLimits MemoryLimits::For(uint64_t possible_tree_bytes, uint64_t tree_bytes_max) {
  MemoryLimits limits;
  limits.lasting = std::min(possible_tree_bytes, possible_tree_bytes / 2 + 256 * model::kMiB);
  limits.buffer = std::clamp<uint64_t>(tree_bytes_max / 2, 32 * model::kMiB, limits.buffer);
  limits.tree = possible_tree_bytes;
  return limits;
}

void MemoryAccount::SetLimits(MemoryLimits limits) {
  const base::MutexLock lock(&mutex_);
  limits_ = limits;
}

MemoryLimits MemoryAccount::limits() const {
  const base::MutexLock lock(&mutex_);
  return limits_;
}

size_t MemoryAccount::bytes(MemoryUse use) const {
  const base::MutexLock lock(&mutex_);
  return UsageOf(use).bytes;
}

void MemoryAccount::SetTreeBytes(size_t bytes) {
  const base::MutexLock lock(&mutex_);
  tree_bytes_ = bytes;
}

size_t MemoryAccount::RoomForIncompleteMessages() const {
  const base::MutexLock lock(&mutex_);
  const size_t tree_bytes = std::min(tree_bytes_, limits_.tree);
  size_t lasting = 0;
  for (const MemoryUse use : {MemoryUse::kWatches, MemoryUse::kStreams, MemoryUse::kConnections}) {
    lasting += UsageOf(use).bytes;
  }
  const size_t lasting_room = limits_.lasting - std::min(lasting, limits_.lasting);
  return std::clamp(lasting_room / 4, limits_.guaranteed(), limits_.buffer / 2) +
         (limits_.tree - tree_bytes) / 2;
}

size_t MemoryAccount::LimitOf(MemoryUse use) const {
  const size_t guaranteed = limits_.guaranteed();
  size_t others = 0;
  for (const Usage& usage : usages_) others += std::max(usage.bytes, guaranteed);
  others -= std::max(UsageOf(use).bytes, guaranteed);
  const size_t left = std::max(limits_.total() - std::min(others, limits_.total()), guaranteed);
  switch (use) {
    case MemoryUse::kWatches:
    case MemoryUse::kStreams:
      return std::min(left, limits_.lasting);
    // A client that is refused a connection cannot keep its session. So connections get at least
    // half of their limit, even if the other uses have taken the whole total.
    case MemoryUse::kConnections:
      return std::clamp(left, limits_.lasting / 2, limits_.lasting);
    // With a higher limit than the Inbox's, one tenant's requests could fill the Inbox.
    case MemoryUse::kRequests:
      return std::min({left, limits_.buffer, model::kInboxRequestBytesMax});
    // The one request by which this use may exceed its limit can be very large.
    case MemoryUse::kParts:
      return std::min(left, limits_.buffer / 4);
    default:
      return std::min(left, limits_.buffer);
  }
}

bool MemoryAccount::UsesQuarters(size_t quarters, MemoryUse use, Tenant tenant) const {
  const base::MutexLock lock(&mutex_);
  const Usage& usage = UsageOf(use);
  size_t own = 0;
  if (tenant) {
    const auto found = usage.by_tenant.find(*tenant);
    if (found != usage.by_tenant.end()) own = found->second;
    // A tenant that holds no memory for requests always has room. Otherwise the large requests of
    // other tenants could get its only request refused.
    if (use == MemoryUse::kRequests && own == 0) return false;
    // The other uses may have lowered the limit for streams so far that the long-lived calls of
    // other tenants fill it. So a tenant that has few calls may use the reserve.
    if (use == MemoryUse::kStreams && own < limits_.lasting / 128) {
      quarters = std::max<size_t>(quarters, 5);
    }
  }
  return 4 * (usage.bytes + own) >= quarters * LimitOf(use);
}

bool MemoryAccount::AdmitsWatches(size_t held, size_t more) const {
  const base::MutexLock lock(&mutex_);
  return UsageOf(MemoryUse::kWatches).bytes + more + held + more <= LimitOf(MemoryUse::kWatches);
}

bool MemoryAccount::AdmitsRestoredWatches(size_t more) const {
  const base::MutexLock lock(&mutex_);
  const size_t limit = LimitOf(MemoryUse::kWatches);
  return UsageOf(MemoryUse::kWatches).bytes + more <= limit + limit / 2;
}

void MemoryAccount::Count(MemoryUse use, Tenant tenant, size_t before, size_t after) {
  Usage& usage = usages_[static_cast<size_t>(use)];
  usage.bytes = usage.bytes - before + after;
  if (!tenant) return;
  const auto own = usage.by_tenant.try_emplace(*tenant).first;
  own->second = own->second - before + after;
  if (own->second == 0) usage.by_tenant.erase(own);
}

Charge::~Charge() {
  MemoryAccount& account = *account_;
  const base::MutexLock lock(&account.mutex_);
  account.Count(use_, tenant_, bytes_, 0);
  for (const void* block : shared_) {
    const auto found = account.shared_.find(block);
    if (--found->second.charges > 0) continue;
    account.Count(found->second.use, found->second.tenant, found->second.bytes, 0);
    account.shared_.erase(found);
  }
}

void Charge::Set(size_t bytes) {
  if (bytes == bytes_) return;
  MemoryAccount& account = *account_;
  const base::MutexLock lock(&account.mutex_);
  account.Count(use_, tenant_, std::exchange(bytes_, bytes), bytes);
}

void Charge::AddShared(const void* block, const std::function<size_t()>& measure) {
  shared_.push_back(block);
  MemoryAccount& account = *account_;
  const base::MutexLock lock(&account.mutex_);
  const auto [entry, is_new] =
      account.shared_.try_emplace(block, MemoryAccount::SharedBlock{use_, tenant_, 0});
  ++entry->second.charges;
  if (!is_new) return;
  entry->second.bytes = measure();
  account.Count(use_, tenant_, 0, entry->second.bytes);
}

}  // namespace pando::io
