// PlacesCall: a call that reads a whole queue (recipe/queue.h) page by page. Used by Describe and
// Leader.
#ifndef PANDO_API_PLACES_CALL_H_
#define PANDO_API_PLACES_CALL_H_

#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "api/call.h"
#include "base/mutex.h"
#include "io/client.h"
#include "recipe/queue.h"

namespace pando::api {

// Thread-safe.
class PlacesCall : public UnaryReactor,
                   public io::ReplySink,
                   public std::enable_shared_from_this<PlacesCall> {
 public:
  // Fills in the response, and returns its size. The revision is that of the last page; the first
  // place is the head of the queue.
  using WriteResponse = std::function<size_t(model::Revision, const std::vector<recipe::Place>&)>;

  static UnaryReactor* Start(const Call& call, const v1::RequestHeader& header,
                             const std::string& name, recipe::Listing::Data data,
                             WriteResponse write);

  PlacesCall(const Call& call, recipe::Listing listing, WriteResponse write);

  void Deliver(std::vector<io::Completion> completions) override PANDO_EXCLUDES(mutex_);
  void OnCancel() override PANDO_EXCLUDES(mutex_);
  void OnDone() override;

 private:
  void PostPage() PANDO_REQUIRES(mutex_);
  void End(const model::Error& error) PANDO_REQUIRES(mutex_);

  ServerState* const server_;
  const Call call_;
  const WriteResponse write_;

  base::Mutex mutex_;
  Caller caller_ PANDO_GUARDED_BY(mutex_);
  recipe::Listing listing_ PANDO_GUARDED_BY(mutex_);
  bool finished_ PANDO_GUARDED_BY(mutex_) = false;
  size_t response_bytes_ = 0;  // counted by server_ until OnDone

  std::shared_ptr<PlacesCall> self_;  // until OnDone
};

}  // namespace pando::api

#endif  // PANDO_API_PLACES_CALL_H_
