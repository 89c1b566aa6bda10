// Resolves host names without blocking the caller.
#ifndef PANDO_NET_LOOKUP_H_
#define PANDO_NET_LOOKUP_H_

#include <asio.hpp>
#include <cstddef>
#include <functional>
#include <vector>

#include "base/host_port.h"

namespace pando::net {

using Endpoints = std::vector<asio::ip::tcp::endpoint>;
using OnLookedUp = std::function<void(const asio::error_code&, Endpoints)>;

// For the whole process. Servers call back whoever says Hello, at the name that it gives, and
// strangers could otherwise exhaust the threads.
inline constexpr size_t kLookupsMax = 64;

// Resolves `name` and has `context` call `done`; with try_again if kLookupsMax are under way.
//
// A lookup takes long when name servers do not respond, and cannot be cancelled. Each therefore has
// a detached thread. With Asio's resolver, it would delay the others and the end of the context.
void LookUp(asio::io_context& context, const base::HostPort& name, OnLookedUp done);

}  // namespace pando::net

#endif  // PANDO_NET_LOOKUP_H_
