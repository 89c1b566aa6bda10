// MemoryAccount counts all memory that a server holds for its clients, on both ports
// (docs/decisions/0040).
//
// Memory is counted for as long as a Charge exists. A piece of work, such as a read, asks for room
// before it allocates memory, and waits in a MemoryQueue if there is none. It is charged
// afterwards, for what it has allocated. So each MemoryUse can exceed its limit by one piece of
// work.
//
// All uses share one total. A small part of the total is guaranteed to each use, so that no use can
// starve another. Beyond that part, a use may take whatever the other uses leave free.
//
// Within a use, a tenant may hold as much memory as remains free (a dynamic threshold, as in the
// buffers of network switches). For example, a single tenant can take half of the limit, and two
// tenants a third each. So a further tenant always finds some memory left.
//
// The account is thread-safe. A Charge is used by one thread at a time.
#ifndef PANDO_IO_MEMORY_ACCOUNT_H_
#define PANDO_IO_MEMORY_ACCOUNT_H_

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "base/mutex.h"
#include "model/ids.h"
#include "model/limits.h"

namespace pando::io {

// A tenant is the id of a namespace, or the empty id for the tree outside of all namespaces. It is
// nullopt if the memory counts against no tenant's share, for example while there are no
// namespaces.
using Tenant = std::optional<model::NamespaceId>;

enum class MemoryUse : uint8_t {
  kWatches,
  kStreams,      // These are the open gRPC calls, with the requests that they keep.
  kFrames,       // These are the large requests that are being received, or wait to be taken.
  kRequests,     // These are the requests that have been taken, and not answered yet.
  kReplies,      // These are the replies and events that clients have not read yet.
  kTlsRecords,   // These are the TLS records that gRPC has encrypted, and not sent yet.
  kConnections,  // These are the idle connections of both ports.
  kDeletedAcls,  // These are the ACLs that protect the history of deleted nodes.
  kParts,        // These are the parts of unanswered requests that have very many of them.
};
inline constexpr std::array kMemoryUseNames = {"watches",     "streams",      "frames",
                                               "requests",    "replies",      "tls_records",
                                               "connections", "deleted_acls", "parts"};

struct MemoryLimits {
  // The approximate memory of one gRPC call, and the overhead of one request beyond its own bytes.
  static constexpr size_t kStreamBytes = 16 * model::kKiB;
  static constexpr size_t kRequestBytes = model::kInboxRequestBytesMax / model::kInboxRequestsMax;

  // Returns the limits of a server whose memory allows a tree of `possible_tree_bytes`
  // (model/memory.h), and whose tree is limited to `tree_bytes_max`.
  static MemoryLimits For(uint64_t possible_tree_bytes, uint64_t tree_bytes_max);
  size_t total() const { return lasting + buffer; }
  // This much of the total is set aside for each use.
  size_t guaranteed() const { return buffer / 8; }

  // The limit for each long-lived use (watches, streams and connections), as far as the total
  // allows.
  size_t lasting = 1024 * model::kMiB;
  // The limit for each of the other uses.
  size_t buffer = 256 * model::kMiB;
  // The server's memory has room for a tree of this size.
  size_t tree = 0;
};

class MemoryAccount {
 public:
  explicit MemoryAccount(MemoryLimits limits = {}) : limits_(limits) {}

  // Lowering a limit does not take away memory that is already charged.
  void SetLimits(MemoryLimits limits) PANDO_EXCLUDES(mutex_);
  MemoryLimits limits() const PANDO_EXCLUDES(mutex_);
  size_t bytes(MemoryUse use) const PANDO_EXCLUDES(mutex_);

  void SetTreeBytes(size_t bytes) PANDO_EXCLUDES(mutex_);
  // Returns how much memory the gRPC library may use for partly received messages. That memory is
  // borrowed from what the tree and the long-lived uses do not need at present. Borrowing is safe
  // because the library gives memory back as soon as its limit is lowered.
  size_t RoomForIncompleteMessages() const PANDO_EXCLUDES(mutex_);

  // These functions compare a tenant's memory with its share, at four rising thresholds:
  // - IsShort, from 75 %: large work waits, and stalled clients are closed.
  // - !HasRoom, from 100 %: small work waits too, and new streams are refused.
  // - !HasReserve, from 125 %: the reserve is used up. It is for work that ends soon or keeps a
  //   session alive.
  // - IsOverdrawn, from 200 %: even work that already has its memory, and cannot wait, is refused.
  bool IsShort(MemoryUse use, Tenant tenant) const { return UsesQuarters(3, use, tenant); }
  bool HasRoom(MemoryUse use, Tenant tenant) const { return !UsesQuarters(4, use, tenant); }
  bool HasReserve(MemoryUse use, Tenant tenant) const { return !UsesQuarters(5, use, tenant); }
  bool IsOverdrawn(MemoryUse use, Tenant tenant) const { return UsesQuarters(8, use, tenant); }

  // Returns true if a holder whose watches take `held` bytes may add `more` bytes of watches. A
  // watch does not wait for memory, because watches are long-lived and so free none soon. Holders
  // share the limit as tenants do. Each ZooKeeper connection is one holder, and all gRPC clients
  // together are one.
  bool AdmitsWatches(size_t held, size_t more) const PANDO_EXCLUDES(mutex_);
  // Like AdmitsWatches, for the watches that a client had on its previous connection. These may
  // exceed the limit by half, because a failover brings many of them at once, and a client cannot
  // be told which of its watches were refused.
  bool AdmitsRestoredWatches(size_t more) const PANDO_EXCLUDES(mutex_);

 private:
  friend class Charge;

  struct Usage {
    size_t bytes = 0;
    std::map<model::NamespaceId, size_t> by_tenant;  // A tenant without memory has no entry.
  };
  // A shared block is counted for the use and the tenant of the first Charge that adds it.
  struct SharedBlock {
    MemoryUse use;
    Tenant tenant;
    size_t bytes;
    size_t charges = 0;
  };

  bool UsesQuarters(size_t quarters, MemoryUse use, Tenant tenant) const PANDO_EXCLUDES(mutex_);
  size_t LimitOf(MemoryUse use) const PANDO_REQUIRES(mutex_);
  const Usage& UsageOf(MemoryUse use) const PANDO_REQUIRES(mutex_) {
    return usages_[static_cast<size_t>(use)];
  }
  void Count(MemoryUse use, Tenant tenant, size_t before, size_t after) PANDO_REQUIRES(mutex_);

  mutable base::Mutex mutex_;
  size_t tree_bytes_ PANDO_GUARDED_BY(mutex_) = 0;
  MemoryLimits limits_ PANDO_GUARDED_BY(mutex_);
  std::array<Usage, kMemoryUseNames.size()> usages_ PANDO_GUARDED_BY(mutex_);
  std::map<const void*, SharedBlock> shared_ PANDO_GUARDED_BY(mutex_);
};

class Charge {
 public:
  Charge(std::shared_ptr<MemoryAccount> account, MemoryUse use, Tenant tenant = {},
         size_t bytes = 0)
      : account_(std::move(account)), use_(use), tenant_(tenant) {
    Set(bytes);
  }
  Charge(const Charge&) = delete;
  Charge& operator=(const Charge&) = delete;
  ~Charge();

  // These functions access the bytes of this charge, without its shared blocks. They never refuse,
  // not even beyond the limit.
  void Set(size_t bytes);
  void Add(size_t bytes) { Set(bytes_ + bytes); }
  void Remove(size_t bytes) { Set(bytes_ - bytes); }
  size_t bytes() const { return bytes_; }
  // Adds a shared block, which the account counts only once, however many charges refer to it.
  void AddShared(const void* block, size_t bytes) {
    AddShared(block, [bytes] { return bytes; });
  }
  // An overload for a block whose size is expensive to compute. `measure` is called only if no
  // other charge refers to the block.
  void AddShared(const void* block, const std::function<size_t()>& measure);

  const MemoryAccount& account() const { return *account_; }
  Tenant tenant() const { return tenant_; }
  bool HasRoom() const { return account_->HasRoom(use_, tenant_); }
  bool IsShort() const { return account_->IsShort(use_, tenant_); }

 private:
  const std::shared_ptr<MemoryAccount> account_;
  const MemoryUse use_;
  const Tenant tenant_;
  size_t bytes_ = 0;
  std::vector<const void*> shared_;
};

// Small replies and events are not charged one by one, but together once they add up to this size.
inline constexpr size_t kChargedBytesMin = 16 * model::kKiB;
// A client whose unanswered requests take at most this much memory does not wait behind the
// requests of other clients.
inline constexpr size_t kLightLoadBytesMax = 64 * model::kKiB;
// A part of a request, such as an operation or an entry of an ACL, has a few bytes on the wire and
// hundreds in memory. So the ports measure the parts before they parse a request. Up to this size,
// the parts count with the request's own bytes. Larger parts need room in MemoryUse::kParts first.
// They may exceed a whole buffer, and so must not share a limit with ordinary requests.
inline constexpr size_t kSmallPartsBytesMax = 4 * model::kMiB;
// A request with larger parts is refused. This admits a transaction with the most operations.
inline constexpr size_t kPartsBytesMax = 96 * model::kMiB;

}  // namespace pando::io

#endif  // PANDO_IO_MEMORY_ACCOUNT_H_
