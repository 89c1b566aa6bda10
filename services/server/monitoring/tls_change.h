// This file keeps a server from becoming ready if it has turned TLS between servers on or off
// before all others can follow.
//
//   no TLS ◄──► optional (--tls-optional peer) ◄──► required
//
// Servers in neighbouring states can talk to each other, but those at the two ends cannot. If one
// server is at each end and the third is optional, all three may have a leader and look well. Yet
// the restart of the third would leave no majority. So while any peer is optional, a server at
// either end becomes ready only once it has had a connection to and from every peer. A peer that is
// down counts as missing, because nobody knows in which state it will return.
//
// The rule applies only until a server is ready for the first time, so it stops the server that has
// just been changed and no other. It never applies to an optional server, which therefore serves
// the clients meanwhile. The waiting server still votes and stores entries.
#ifndef PANDO_MONITORING_TLS_CHANGE_H_
#define PANDO_MONITORING_TLS_CHANGE_H_

#include <string>
#include <string_view>
#include <vector>

#include "peer/grpc_peers.h"

namespace pando::server {

// These are the facts about a starting server whose own TLS between servers is not optional.
struct StartFacts {
  bool requires_tls = false;  // otherwise it has no TLS between servers
  // This is true if its peer port has refused a caller for using TLS, or for not using it.
  bool has_refused_other_kind = false;
  std::string_view not_serving;  // the replica's reason; empty if the replica would serve
  model::ServerId leader;        // 0 if none is known
  std::vector<peer::PeerStatus> peers;
};

// Returns why the server must not become ready yet, or "" if it may.
std::string WhyNotReadyAfterStart(const StartFacts& facts);

}  // namespace pando::server

#endif  // PANDO_MONITORING_TLS_CHANGE_H_
