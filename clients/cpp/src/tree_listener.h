// TreeListener: calls one listener of a TreeCache, on a thread of its own. Thread-safe.
#ifndef PANDO_CLIENTS_CPP_SRC_TREE_LISTENER_H_
#define PANDO_CLIENTS_CPP_SRC_TREE_LISTENER_H_

#include <condition_variable>
#include <cstddef>
#include <deque>
#include <memory>
#include <mutex>
#include <thread>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "pando/client/tree_cache.h"

namespace pando::client {

using CachedNodes = decltype(TreeSnapshot::nodes);

// Returns the changes that lead from one tree to the other: deletions with children first, then the
// rest with parents first. A node with another create_revision is deleted and created.
std::vector<TreeChange> Differences(const CachedNodes& before, const CachedNodes& after);

class TreeListener final : public std::enable_shared_from_this<TreeListener> {
 public:
  // Beyond this, the waiting changes of each node are merged.
  static constexpr size_t kChangesMax = 100'000;

  TreeListener(TreeCache::OnChange on_change, TreeCache::OnError on_error)
      : on_change_(std::move(on_change)), on_error_(std::move(on_error)) {}

  // The thread keeps this object alive until End or Stop.
  void Start();
  void Put(const std::vector<TreeChange>& changes);
  // Ends the thread after the waiting changes, and reports `why` unless it is kClosed.
  void End(const absl::Status& why);
  // Drops the waiting changes and ends the thread. Call once.
  void Stop(bool wait);
  // True on the thread of any listener.
  static bool IsListening();

 private:
  void Run();
  void Merge();

  const TreeCache::OnChange on_change_;
  const TreeCache::OnError on_error_;
  std::thread thread_;
  std::mutex mutex_;
  std::condition_variable changed_;
  std::deque<TreeChange> changes_;
  size_t merge_above_ = kChangesMax;
  absl::Status end_;
  bool stopped_ = false;
};

}  // namespace pando::client

#endif  // PANDO_CLIENTS_CPP_SRC_TREE_LISTENER_H_
