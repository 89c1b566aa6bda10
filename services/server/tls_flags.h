// The flags for TLS: certificates, keys, and whom to trust.
#ifndef PANDO_SERVER_TLS_FLAGS_H_
#define PANDO_SERVER_TLS_FLAGS_H_

#include <span>

#include "base/status.h"
#include "server/flag.h"

namespace pando::server {

std::span<const Flag> TlsFlags();

// Refuses flags that lack another one. Reads no file.
absl::Status CheckTlsFlags(const Config& config);

}  // namespace pando::server

#endif  // PANDO_SERVER_TLS_FLAGS_H_
