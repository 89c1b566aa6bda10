#include "monitoring/serving.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

namespace pando::server {
namespace {

using std::chrono::milliseconds;
using testing::ElementsAre;
using zookeeper::Service;

class ServingTest : public testing::Test {
 protected:
  void At(int ms, const Serving::State& state) { serving_.Update(state, {milliseconds(ms)}); }

  std::vector<std::string> published_;
  std::vector<std::string> logged_;
  Service service_ = Service::kNone;
  Serving serving_{{.publish =
                        [this](const std::string& reason, Service service) {
                          published_.push_back(reason);
                          service_ = service;
                        },
                    .log = [this](const std::string& reason) { logged_.push_back(reason); }},
                   std::chrono::seconds(5),
                   {}};
};

TEST_F(ServingTest, ShowsEveryChangeOnceInBothDirections) {
  At(0, {"no leader"});
  At(10, {"", true, true});
  At(20, {"", false, true});  // a short election
  EXPECT_EQ(service_, Service::kFull);
  At(30, {"disk full", true, true});
  At(40, {"disk full", true, true});
  EXPECT_EQ(service_, Service::kNone);
  At(50, {"", true, true});
  EXPECT_EQ(service_, Service::kFull);
  EXPECT_THAT(published_, ElementsAre("no leader", "", "disk full", ""));
  EXPECT_THAT(logged_, ElementsAre("", "disk full", ""));
}

TEST_F(ServingTest, LogsAReasonThatLasts) {
  At(0, {"2 and 3 are missing"});
  At(1'000, {"2 and 3 are missing"});
  At(1'500, {"3 is missing"});
  EXPECT_THAT(logged_, ElementsAre("2 and 3 are missing"));
  At(2'000, {"3 is missing"});
  At(9'000, {"3 is missing"});
  EXPECT_THAT(logged_, ElementsAre("2 and 3 are missing", "3 is missing"));
}

TEST_F(ServingTest, IsReadOnlyWithoutAMajorityOnly) {
  At(6'000, {"forming", false, false});
  EXPECT_EQ(service_, Service::kNone);
  At(7'000, {"disk full", true, true});
  At(20'000, {"disk full", true, true});
  At(24'999, {"no leader", false, true});
  EXPECT_EQ(service_, Service::kNone);
  At(25'000, {"no leader", false, true});
  EXPECT_EQ(service_, Service::kReadOnly);
  At(26'000, {"behind", true, true});
  EXPECT_EQ(service_, Service::kNone);
}

TEST_F(ServingTest, DoesNotServeAgainOnceItStops) {
  At(0, {"no leader"});
  serving_.BeginStop();
  At(10, {"", true, true});
  EXPECT_EQ(service_, Service::kStopping);
  EXPECT_EQ(published_.back(), "the server is stopping");
  EXPECT_TRUE(logged_.empty());
}

}  // namespace
}  // namespace pando::server
