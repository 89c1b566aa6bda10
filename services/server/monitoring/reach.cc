#include "monitoring/reach.h"

#include <arpa/inet.h>
#include <ifaddrs.h>
#include <net/if.h>
#include <netdb.h>
#include <netinet/in.h>
#include <sys/socket.h>

#include <algorithm>
#include <cstring>

namespace pando::server {
namespace {

Reach ReachOfIpv4(uint32_t address) {
  const auto is_in = [address](uint32_t first, uint32_t second, int bits) {
    return address >> (32 - bits) == (first << 24 | second << 16) >> (32 - bits);
  };
  if (is_in(127, 0, 8)) return Reach::kLoopback;
  const bool is_private = is_in(10, 0, 8) || is_in(172, 16, 12) || is_in(192, 168, 16) ||
                          is_in(100, 64, 10) || is_in(169, 254, 16);
  return is_private ? Reach::kPrivate : Reach::kPublic;
}

Reach ReachOfSocketAddress(const sockaddr* address) {
  if (address->sa_family == AF_INET) {
    return ReachOfIpv4(ntohl(reinterpret_cast<const sockaddr_in*>(address)->sin_addr.s_addr));
  }
  if (address->sa_family != AF_INET6) return Reach::kLoopback;
  const in6_addr& ip = reinterpret_cast<const sockaddr_in6*>(address)->sin6_addr;
  if (IN6_IS_ADDR_V4MAPPED(&ip)) {
    uint32_t mapped = 0;
    std::memcpy(&mapped, &ip.s6_addr[12], sizeof mapped);
    return ReachOfIpv4(ntohl(mapped));
  }
  if (IN6_IS_ADDR_LOOPBACK(&ip)) return Reach::kLoopback;
  const bool is_global = (ip.s6_addr[0] & 0xe0) == 0x20;  // 2000::/3
  return is_global ? Reach::kPublic : Reach::kPrivate;
}

// Returns the widest reach among the addresses of all interfaces that are up. IPv6 addresses count
// too, because a listener on 0.0.0.0 also accepts IPv6.
Reach ReachOfInterfaces() {
  ifaddrs* first = nullptr;
  if (getifaddrs(&first) != 0) return Reach::kPrivate;
  Reach widest = Reach::kLoopback;
  for (const ifaddrs* one = first; one != nullptr; one = one->ifa_next) {
    if (one->ifa_addr == nullptr || (one->ifa_flags & IFF_UP) == 0) continue;
    widest = std::max(widest, ReachOfSocketAddress(one->ifa_addr));
  }
  freeifaddrs(first);
  return widest;
}

}  // namespace

const char* ReachName(Reach reach) {
  if (reach == Reach::kLoopback) return "loopback";
  return reach == Reach::kPrivate ? "private" : "public";
}

Reach FindReach(const base::Address& listen) {
  if (listen.is_wildcard()) return ReachOfInterfaces();
  addrinfo* first = nullptr;
  const addrinfo hints{};
  if (getaddrinfo(listen.host.c_str(), nullptr, &hints, &first) != 0) return Reach::kPrivate;
  Reach widest = Reach::kLoopback;
  for (const addrinfo* one = first; one != nullptr; one = one->ai_next) {
    widest = std::max(widest, ReachOfSocketAddress(one->ai_addr));
  }
  freeaddrinfo(first);
  return widest;
}

}  // namespace pando::server
