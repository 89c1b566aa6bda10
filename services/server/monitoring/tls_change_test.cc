#include "monitoring/tls_change.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace pando::server {
namespace {

using testing::HasSubstr;

// Server 1 requires TLS, follows server 2, and is connected with 2 and 3 in both directions.
StartFacts ConnectedWithAll() {
  return {.requires_tls = true,
          .leader = model::ServerId(2),
          .peers = {{.id = model::ServerId(2), .connected = true, .has_called = true},
                    {.id = model::ServerId(3), .connected = true, .has_called = true}}};
}

TEST(TlsChange, NeedsBothDirectionsWithEveryPeerWhileOneIsOptional) {
  for (const auto direction : {&peer::PeerStatus::connected, &peer::PeerStatus::has_called}) {
    StartFacts facts = ConnectedWithAll();
    facts.peers[0].tls_is_optional = true;
    EXPECT_EQ(WhyNotReadyAfterStart(facts), "");
    facts.peers[1].*direction = false;
    EXPECT_THAT(WhyNotReadyAfterStart(facts), HasSubstr("not connected with server 3"));
  }
}

TEST(TlsChange, NeedsOnlyTheLeaderIfNoPeerIsOptional) {
  StartFacts facts = ConnectedWithAll();
  facts.has_refused_other_kind = true;
  facts.peers[1].connected = false;
  EXPECT_EQ(WhyNotReadyAfterStart(facts), "");
  facts.peers[0].connected = false;
  EXPECT_THAT(WhyNotReadyAfterStart(facts), HasSubstr("not connected to the leader"));
}

TEST(TlsChange, BlamesTlsForTheLackOfALeaderOnlyAfterARefusal) {
  StartFacts facts = ConnectedWithAll();
  facts.leader = {};
  facts.not_serving = "no leader";
  facts.peers[0].connected = facts.peers[1].connected = false;
  EXPECT_EQ(WhyNotReadyAfterStart(facts), "no leader");
  facts.has_refused_other_kind = true;
  EXPECT_THAT(WhyNotReadyAfterStart(facts), HasSubstr("no leader; its peer port requires TLS"));
}

}  // namespace
}  // namespace pando::server
