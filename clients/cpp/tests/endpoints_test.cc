#include "pando/client/internal/endpoints.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "errors.h"

namespace pando::client {
namespace {

using internal::Endpoints;
using std::chrono::milliseconds;

TEST(Endpoints, PausesOnlyAfterAllEndpointsFailed) {
  Endpoints endpoints;
  endpoints.Update({{"a"}, {"b"}});
  EXPECT_EQ(endpoints.MoveToNext(NoServer("away")), milliseconds(0));
  EXPECT_EQ(endpoints.current().endpoint, "b");
  EXPECT_EQ(endpoints.MoveToNext(NoServer("away")), milliseconds(20));
  EXPECT_EQ(endpoints.current().endpoint, "a");
  endpoints.MoveToNext(NoServer("away"));
  EXPECT_EQ(endpoints.MoveToNext(NoServer("away")), milliseconds(40));
  for (int i = 0; i < 20; ++i) endpoints.MoveToNext(NoServer("away"));
  endpoints.MoveToNext(NoServer("away"));
  EXPECT_EQ(endpoints.MoveToNext(NoServer("away")), milliseconds(500));
  endpoints.ResetBackoff();
  endpoints.MoveToNext(NoServer("away"));
  EXPECT_EQ(endpoints.MoveToNext(NoServer("away")), milliseconds(20));
}

TEST(Endpoints, TimeoutDoublesAfterEachRoundWithASlowServer) {
  Endpoints endpoints;
  endpoints.Update({{"a"}, {"b"}});
  const auto factor_after_round = [&](bool timed_out) {
    endpoints.MoveToNext(NoServer("away"), timed_out);
    endpoints.MoveToNext(NoServer("away"));
    return endpoints.timeout_factor();
  };
  EXPECT_EQ(factor_after_round(/*timed_out=*/false), 1);
  EXPECT_EQ(factor_after_round(/*timed_out=*/true), 2);
  EXPECT_EQ(factor_after_round(/*timed_out=*/false), 2);
  EXPECT_EQ(factor_after_round(/*timed_out=*/true), 4);
  endpoints.ResetTimeout();
  EXPECT_EQ(endpoints.timeout_factor(), 1);
}

TEST(Endpoints, ReportsTheFailureOfEachEndpoint) {
  Endpoints endpoints;
  endpoints.Update({{"a:1"}, {"b:2"}});
  endpoints.MoveToNext(NoServer("away"));
  EXPECT_EQ(endpoints.Failures(), "a:1: away; b:2: has not answered yet");
  endpoints.MoveToNext(NoServer("asleep"));
  EXPECT_EQ(endpoints.Failures(), "a:1: away; b:2: asleep");
}

TEST(Endpoints, BothFamiliesOfANameAreTheSameServers) {
  Endpoints endpoints;
  endpoints.Update({{"a:1", "[::1]:1"}, {"a:1", "127.0.0.1:1"}, {"a:1", "127.0.0.2:1"}, {"b:1"}});
  EXPECT_EQ(endpoints.CountServers(), 3U);
  EXPECT_EQ(endpoints.Failures(), "a:1 ([::1]:1): has not answered yet");
}

}  // namespace
}  // namespace pando::client
