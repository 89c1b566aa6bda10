#include "transport/open_connections.h"

#include <algorithm>
#include <optional>

#include "absl/strings/str_cat.h"
#include "base/host_port.h"

namespace pando::transport {
namespace {

std::string WithoutZone(std::string_view peer) {
  const base::HostPort address = base::SplitHostPort(peer);
  const std::string host = address.host.substr(0, address.host.find('%'));
  const bool is_v6 = host.find(':') != std::string::npos;
  return absl::StrCat(is_v6 ? "[" : "", host, is_v6 ? "]:" : ":", address.port);
}

}  // namespace

std::string HostOf(std::string_view peer) { return base::SplitHostPort(WithoutZone(peer)).host; }

bool OpenConnections::Entry::CountsFor(const std::string& identity) const {
  return std::any_of(identities.begin(), identities.end(),
                     [&](const auto& counted) { return counted.first == identity; });
}

OpenConnections::OpenConnections(net::ConnectionLimit limit, net::Refusals* refusals)
    : limit_(std::move(limit)),
      refusals_(refusals),
      checks_identities_(limit_.clients().per_identity != 0),
      trials_(limit_.clients().trials) {}

// --- For the acceptor -------------------------------------------------------------------------

void OpenConnections::Add(int fd, std::string_view peer, net::ConnectionLimit::Slot slot) {
  const base::MutexLock lock(&mutex_);
  Insert({ReleasedSocket(fd), WithoutZone(peer), std::move(slot)});
}

base::Duration OpenConnections::AddOnTrial(int fd, std::string_view peer, base::Instant now) {
  const base::MutexLock lock(&mutex_);
  const uint64_t id = Insert({ReleasedSocket(fd), WithoutZone(peer)});
  if (const std::optional<uint64_t> displaced = trials_.Begin(id, HostOf(peer), now)) {
    CloseTrial(*displaced);
  }
  return trials_.Pause(limit_, now);
}

// A displaced trial keeps its descriptor until gRPC has noticed the shutdown. A full port bounds
// these by its pauses; one that has room could accept faster than gRPC closes.
bool OpenConnections::TakesTrials() const {
  const size_t trials = limit_.clients().trials;
  return trials != 0 && (without_slot_ < 2 * trials || limit_.IsFull());
}

void OpenConnections::Sweep(base::Instant now) {
  const base::MutexLock lock(&mutex_);
  while (const std::optional<uint64_t> expired = trials_.TakeExpired(now)) CloseTrial(*expired);
  for (const uint64_t id : std::exchange(refused_, {})) {
    entries_.at(id).socket.Shutdown();
    trials_.End(id);
  }
}

// The system calls are made without the lock, for which the API's thread may wait.
void OpenConnections::Count() {
  std::vector<std::pair<uint64_t, ReleasedSocket>> closed;
  {
    const base::MutexLock lock(&mutex_);
    closed.reserve(entries_.size());
    for (const auto& [id, entry] : entries_) closed.emplace_back(id, entry.socket);
  }
  std::erase_if(closed, [](const auto& one) { return one.second.IsOpen(); });
  const base::MutexLock lock(&mutex_);
  for (const auto& [id, socket] : closed) Erase(id);
}

size_t OpenConnections::size() const {
  const base::MutexLock lock(&mutex_);
  return entries_.size();
}

// --- For the API ------------------------------------------------------------------------------

absl::Status OpenConnections::Admit(std::string_view peer, bool administrator,
                                    const std::vector<Identity>& identities) {
  const std::string key = WithoutZone(peer);
  const base::MutexLock lock(&mutex_);
  for (auto next = by_peer_.lower_bound({key, 0}); next != by_peer_.end() && next->first == key;
       ++next) {
    const uint64_t id = next->second;
    Entry& entry = entries_.at(id);
    std::string why = entry.refusal;
    if (why.empty() && entry.slot == nullptr) why = EndTrial(id, administrator);
    for (const Identity& identity : identities) {
      if (why.empty() && checks_identities_ && !administrator) why = CountIdentity(id, identity);
    }
    if (!why.empty()) {
      // One identity at its limit does not end the calls of others on the same connection.
      if (!entry.served) Refuse(id, why);
      return absl::UnavailableError(why);
    }
    entry.served = true;
  }
  return absl::OkStatus();
}

std::string OpenConnections::EndTrial(uint64_t id, bool administrator) {
  Entry& entry = entries_.at(id);
  const std::string host = HostOf(entry.peer);
  entry.slot = limit_.TryAcquire(host);
  if (entry.slot == nullptr && !administrator) return limit_.WhyFull(host);
  if (entry.slot == nullptr) {
    EraseClosed([](const Entry& other) { return other.in_reserve; });
    entry.slot = limit_.TryAcquireReserve();
    if (entry.slot == nullptr) return limit_.WhyReserveIsFull();
    entry.in_reserve = true;
  }
  --without_slot_;
  trials_.End(id);
  return {};
}

std::string OpenConnections::CountIdentity(uint64_t id, const Identity& identity) {
  Entry& entry = entries_.at(id);
  if (entry.CountsFor(identity.id)) return {};
  net::ConnectionLimit::Slot slot = limit_.TryAcquireIdentity(identity.id);
  if (slot == nullptr) {
    EraseClosed([&](const Entry& other) { return other.CountsFor(identity.id); });
    slot = limit_.TryAcquireIdentity(identity.id);
  }
  if (slot == nullptr) return limit_.WhyIdentityIsFull(identity.name);
  if (entry.identities.size() == kIdentitiesMax) entry.identities.erase(entry.identities.begin());
  entry.identities.emplace_back(identity.id, std::move(slot));
  return {};
}

// --- Entries ----------------------------------------------------------------------------------

uint64_t OpenConnections::Insert(Entry entry) {
  // The refusal of a closed connection must not apply to the next one from the same port.
  for (auto next = by_peer_.lower_bound({entry.peer, 0});
       next != by_peer_.end() && next->first == entry.peer;) {
    const uint64_t earlier = (next++)->second;
    const Entry& other = entries_.at(earlier);
    if (!other.socket.IsOpen()) Erase(earlier);
  }
  const uint64_t id = ++last_id_;
  if (entry.slot == nullptr) ++without_slot_;
  by_peer_.emplace(entry.peer, id);
  entries_.emplace(id, std::move(entry));
  return id;
}

void OpenConnections::Erase(uint64_t id) {
  const auto found = entries_.find(id);
  if (found == entries_.end()) return;
  if (found->second.slot == nullptr) --without_slot_;
  by_peer_.erase({found->second.peer, id});
  refused_.erase(id);
  trials_.End(id);
  entries_.erase(found);
}

void OpenConnections::EraseClosed(const std::function<bool(const Entry&)>& holds) {
  for (auto next = entries_.begin(); next != entries_.end();) {
    const auto& [id, entry] = *next++;
    if (holds(entry) && !entry.socket.IsOpen()) Erase(id);
  }
}

void OpenConnections::Refuse(uint64_t id, const std::string& why) {
  Entry& entry = entries_.at(id);
  if (!entry.refusal.empty()) return;
  entry.refusal = why;
  entry.identities.clear();
  refused_.insert(id);
  refusals_->Record(net::Refusals::Reason::kCrowded, entry.peer, why);
}

void OpenConnections::CloseTrial(uint64_t id) {
  const Entry& entry = entries_.at(id);
  Refuse(id, limit_.WhyFull(HostOf(entry.peer)));
  refused_.erase(id);
  entry.socket.Shutdown();
}

}  // namespace pando::transport
