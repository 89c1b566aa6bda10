// A port tells its LimitListener whenever a limit refuses a request or closes a client.
#ifndef PANDO_FRONTEND_LIMIT_LISTENER_H_
#define PANDO_FRONTEND_LIMIT_LISTENER_H_

#include <functional>
#include <vector>

#include "model/acl.h"
#include "model/reply.h"

namespace pando::frontend {

// `error` may be any error: the listener ignores those that no limit has caused. Any thread may
// call it, and it does not block.
using LimitListener =
    std::function<void(const model::Error& error, const std::vector<model::Identity>& client)>;

inline void IgnoreLimit(const model::Error&, const std::vector<model::Identity>&) {}

}  // namespace pando::frontend

#endif  // PANDO_FRONTEND_LIMIT_LISTENER_H_
