#ifndef PANDO_API_SESSION_SERVICE_H_
#define PANDO_API_SESSION_SERVICE_H_

#include <cstdint>
#include <string>

#include "api/call.h"

namespace pando::api {

// Makes the request that opens a session with the secret `token`.
model::Error MakeOpenSession(Call* call, int64_t timeout_ms, const std::string& token,
                             io::Request* out);

}  // namespace pando::api

#endif  // PANDO_API_SESSION_SERVICE_H_
