// SharedNamespaces: the namespaces as of the newest revision that this server has applied, for
// threads other than the core's, and the number of watches that each has on both ports together.
//
// Thread-safe. The core publishes a change before it passes on any later event or reply.
#ifndef PANDO_IO_SHARED_NAMESPACES_H_
#define PANDO_IO_SHARED_NAMESPACES_H_

#include <cstdint>
#include <map>
#include <memory>

#include "base/mutex.h"
#include "model/ids.h"
#include "model/namespace.h"
#include "model/reply.h"

namespace pando::io {

class SharedNamespaces {
 public:
  // One thread's view.
  class View {
   public:
    // `shared` may be null: then there are never any namespaces.
    explicit View(const SharedNamespaces* shared) : shared_(shared) {}
    // Catches up. Returns true if the namespaces have changed.
    bool Refresh();
    // Valid until the next Refresh.
    const model::Namespaces& get() const { return *namespaces_; }

   private:
    const SharedNamespaces* shared_;
    uint64_t seen_ = 0;
    std::shared_ptr<const model::Namespaces> namespaces_ = std::make_shared<model::Namespaces>();
  };

  void Publish(std::shared_ptr<const model::Namespaces> namespaces) PANDO_EXCLUDES(mutex_);

  // Counts more watches, or none and returns QUOTA_EXCEEDED if they would exceed the limit.
  [[nodiscard]] model::Error TryAddWatches(const model::Namespace& space, int64_t count)
      PANDO_EXCLUDES(mutex_);
  // Counts more watches, or fewer if `count` is negative, whatever the limit.
  void AddWatches(model::NamespaceId space, int64_t count) PANDO_EXCLUDES(mutex_);
  int64_t watches(model::NamespaceId space) const PANDO_EXCLUDES(mutex_);

 private:
  mutable base::Mutex mutex_;
  uint64_t generation_ PANDO_GUARDED_BY(mutex_) = 0;
  std::shared_ptr<const model::Namespaces> namespaces_ PANDO_GUARDED_BY(mutex_);
  std::map<model::NamespaceId, int64_t> watches_ PANDO_GUARDED_BY(mutex_);
};

}  // namespace pando::io

#endif  // PANDO_IO_SHARED_NAMESPACES_H_
