// PlacesCall: a call that reads a whole queue (recipe/queue.h) page by page. Used by Describe and
// Leader.
#ifndef PANDO_API_PLACES_CALL_H_
#define PANDO_API_PLACES_CALL_H_

#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "api/core_call.h"
#include "io/client.h"
#include "recipe/queue.h"

namespace pando::api {

class PlacesCall : public SingleResponseCall {
 public:
  // Fills in the response, and returns its size. The revision is that of the last page; the first
  // place is the head of the queue.
  using WriteResponse = std::function<size_t(model::Revision, const std::vector<recipe::Place>&)>;

  static std::shared_ptr<Reactor> Start(const Call& call, const v1::RequestHeader& header,
                                        const std::string& name, recipe::Listing::Data data,
                                        WriteResponse write);

  PlacesCall(const Call& call, recipe::Listing listing, WriteResponse write);

  void OnReply(io::Completion& completion) override;

 private:
  void PostPage();

  const WriteResponse write_;

  Caller caller_;
  recipe::Listing listing_;
};

}  // namespace pando::api

#endif  // PANDO_API_PLACES_CALL_H_
