#include "api/unread_streams.h"

#include "base/check.h"
#include "model/limits.h"

namespace pando::api {

void UnreadStreams::Add(const CallContext* call, size_t bytes) {
  if (bytes < model::kLargeResponseBytes) return;  // no more than the call itself takes
  const base::MutexLock lock(&mutex_);
  while (!entries_.empty() && bytes_ + bytes > bytes_max_) {
    // With the lock held, which keeps the call's OnDone from returning.
    entries_.front().call->Cancel();
    Erase(entries_.front().call);
  }
  CHECK(index_.emplace(call, entries_.insert(entries_.end(), {call, bytes})).second);
  bytes_ += bytes;
}

void UnreadStreams::Remove(const CallContext* call) {
  const base::MutexLock lock(&mutex_);
  Erase(call);
}

void UnreadStreams::Erase(const CallContext* call) {
  const auto found = index_.find(call);
  if (found == index_.end()) return;
  bytes_ -= found->second->bytes;
  entries_.erase(found->second);
  index_.erase(found);
}

}  // namespace pando::api
