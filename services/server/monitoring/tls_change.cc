#include "monitoring/tls_change.h"

#include <algorithm>

#include "absl/strings/str_cat.h"

namespace pando::server {

std::string WhyNotReadyAfterStart(const StartFacts& facts) {
  std::string reason(facts.not_serving);
  const auto missing = std::ranges::find_if(facts.peers, [](const peer::PeerStatus& peer) {
    return !peer.connected || !peer.has_called;
  });
  if (missing == facts.peers.end()) return reason;
  const char* const own_state = facts.requires_tls ? "requires TLS" : "has no TLS";
  if (std::ranges::any_of(facts.peers, &peer::PeerStatus::tls_is_optional)) {
    return absl::StrCat(
        "TLS between the servers is being turned on or off, and this server, which ", own_state,
        ", is not connected with server ", missing->id.value(),
        ": that server must run, and needs --tls-optional peer",
        facts.requires_tls ? " and a valid certificate" : "");
  }
  if (!facts.leader && !reason.empty() && facts.has_refused_other_kind) {
    return absl::StrCat(reason, "; its peer port ", own_state, " and has refused callers ",
                        facts.requires_tls ? "without" : "with",
                        " it: to turn TLS on or off, first give all servers --tls-optional peer");
  }
  // A peer says that it is optional when this server connects to it. The leader's messages can
  // arrive before any of these connections is open.
  const bool lacks_leader = std::ranges::any_of(facts.peers, [&](const peer::PeerStatus& peer) {
    return peer.id == facts.leader && !peer.connected;
  });
  return reason.empty() && lacks_leader ? "the server has not connected to the leader yet" : reason;
}

}  // namespace pando::server
