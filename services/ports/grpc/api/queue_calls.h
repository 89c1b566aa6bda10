// These functions serve the unary methods that locks and elections have in common. Both are queues
// of claims (recipe/queue.h).
#ifndef PANDO_API_QUEUE_CALLS_H_
#define PANDO_API_QUEUE_CALLS_H_

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "api/unary.h"
#include "recipe/queue.h"

namespace pando::api {

// Reads the whole queue page by page, has `write` fill in the response, and responds.
using WriteQueue = std::function<void(const std::vector<recipe::Place>& head_first)>;
model::Error ListQueue(UnaryCall* call, const std::string& name, recipe::Listing::Data data,
                       WriteQueue write);

// Removes a claim from its queue (recipe/releaser.h), even if the client cancels meanwhile.
model::Error ReleaseClaim(UnaryCall* call, const std::string& path, const std::string& name,
                          int64_t claim_id);

}  // namespace pando::api

#endif  // PANDO_API_QUEUE_CALLS_H_
