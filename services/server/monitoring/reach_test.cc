#include "monitoring/reach.h"

#include <initializer_list>

#include "gtest/gtest.h"

namespace pando::server {
namespace {

// Numeric addresses are converted without asking anybody.
void ExpectReach(Reach reach, std::initializer_list<const char*> hosts) {
  for (const char* host : hosts) {
    EXPECT_STREQ(ReachName(FindReach({host, 7400})), ReachName(reach)) << host;
  }
}

TEST(Reach, FollowsTheBoundsOfThePrivateRanges) {
  ExpectReach(Reach::kLoopback, {"127.0.0.1", "127.255.0.9", "::1", "::ffff:127.0.0.1"});
  ExpectReach(Reach::kPrivate,
              {"10.0.0.0", "10.255.255.255", "172.16.0.0", "172.31.255.255", "192.168.7.7",
               "100.64.0.0", "100.127.255.255", "169.254.1.1", "fd00::1", "fe80::1"});
  ExpectReach(Reach::kPublic,
              {"9.255.255.255", "11.0.0.0", "172.15.255.255", "172.32.0.0", "192.169.0.0",
               "100.63.255.255", "100.128.0.0", "2001:db8::1", "::ffff:203.0.113.7"});
}

}  // namespace
}  // namespace pando::server
