// An ensemble is founded once: the bootstrap, and whom a server without data follows.
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "gmock/gmock.h"
#include "model/lineage.h"
#include "model/machine_version.h"
#include "sim/testing/small_ensemble.h"

namespace pando::sim {
namespace {

using testing::HasSubstr;

class FoundingTest : public EnsembleTest {
 protected:
  SimServer& ServerOf(uint64_t id) { return *servers_.at(id); }
  model::ClusterId ClusterOf(uint64_t id) { return ReplicaOf(id).machine().cluster(); }
  std::string NotServing(uint64_t id) { return ServerOf(id).gauges().not_serving; }
  model::Error Bootstrap(uint64_t id) { return Call(id, {.body = io::Bootstrap{}})->error; }
  void FoundThree() {
    Make(3);
    StartAllWithoutBootstrap();
    ASSERT_TRUE(Bootstrap(1).ok());
    schedule_.RunFor(seconds(2));
  }
  void WipeAndStart(uint64_t id) {
    ServerOf(id).Kill();
    ServerOf(id).Wipe();
    Start(id);
  }
};

TEST_F(FoundingTest, ServersWaitForTheCommandAndGetTheConfiguredId) {
  Make(3);
  StartAllWithoutBootstrap();
  EXPECT_EQ(Leader(), 0u);
  EXPECT_THAT(NotServing(2), HasSubstr("`pando bootstrap`"));
  ASSERT_TRUE(Bootstrap(2).ok());
  EXPECT_TRUE(Write(3, "x")->ok());
  EXPECT_EQ(ClusterOf(3), kId);
  EXPECT_TRUE(Bootstrap(1).ok());
  EXPECT_EQ(std::get<model::OperationResult>(
                Call(3, {.body = model::Query{.body = model::Get{"/"}}})->result)
                .data,
            "x");
}

TEST_F(FoundingTest, AFailedCommandNamesTheMissingServerAndFoundsNothingLater) {
  Make(3);
  Start(1);
  Start(2);
  EXPECT_THAT(Bootstrap(1).detail, testing::EndsWith("no answer from server 3 at sim:3"));
  Start(3);
  EXPECT_EQ(Leader(), 0u);
}

TEST_F(FoundingTest, ServersWithDifferentIdsFoundNothing) {
  Make(3);
  ServerOf(3).SetCluster(model::ClusterId(7));
  StartAllWithoutBootstrap();
  EXPECT_THAT(Bootstrap(1).detail,
              HasSubstr("server 3 cannot found an ensemble: it has the --cluster-id "
                        "0000000000000007, and server 1 has the --cluster-id feed000000000002"));
  EXPECT_EQ(Leader(), 0u);
}

TEST_F(FoundingTest, TwoRefusedCommandsDoNotAddUp) {
  Make(3);
  ServerOf(3).Configure({.initial = options_.initial});
  StartAllWithoutBootstrap();
  schedule_.RunFor(seconds(1));
  EXPECT_THAT(Bootstrap(1).detail, HasSubstr("it has no id in --cluster-id"));
  EXPECT_THAT(Bootstrap(2).detail, HasSubstr("it has no id in --cluster-id"));
  EXPECT_EQ(Leader(), 0u);
}

TEST_F(FoundingTest, AnEmptyServerWithAMistypedIdNamesBothIds) {
  FoundThree();
  ServerOf(3).SetCluster(model::ClusterId(7));
  WipeAndStart(3);
  schedule_.RunFor(seconds(2));
  EXPECT_THAT(
      NotServing(3),
      HasSubstr(
          "feed000000000002 has called this server, but --cluster-id names 0000000000000007"));
}

TEST_F(FoundingTest, OneServerWithDataPreventsABootstrap) {
  FoundThree();
  WipeAndStart(1);
  WipeAndStart(2);
  schedule_.RunFor(seconds(2));
  EXPECT_THAT(Bootstrap(1).detail, HasSubstr("has lost the data of an ensemble that exists"));
  EXPECT_EQ(Leader(), 0u);
}

TEST_F(FoundingTest, DataOfAnotherEnsembleIsRefusedAtTheStart) {
  FoundThree();
  ServerOf(1).Kill();
  ServerOf(1).SetCluster(model::ClusterId(7));
  ServerOf(1).Start();
  EXPECT_THAT(ServerOf(1).stop_reason(),
              HasSubstr("belongs to the ensemble feed000000000002, but --cluster-id names"));
}

TEST_F(FoundingTest, WithoutAnIdAServerThatKnowsOfItsEnsembleFoundsNoOther) {
  OmitClusterId();
  StartThree();
  ServerOf(2).Kill();
  WipeAndStart(1);
  schedule_.RunFor(seconds(2));
  ServerOf(2).Wipe();
  WipeAndStart(3);
  Start(2);
  EXPECT_EQ(Leader(), 0u);
}

TEST_F(FoundingTest, AnImportedTimeOfTheRootIsNoSecondFounding) {
  FoundThree();
  model::Command import;
  import.body =
      model::Transaction{.then_operations = {model::ImportStat{.path = "/", .ctime_ms = 5}}};
  ASSERT_TRUE(Call(1, {.body = std::move(import)})->ok());
  schedule_.RunFor(seconds(2));
  ServerOf(3).Kill();
  Start(3);
  schedule_.RunFor(seconds(3));
  ASSERT_EQ(ReplicaOf(3).machine().StatOf("/")->ctime.ms, 5);
  EXPECT_TRUE(Write(3, "x")->ok());
}

TEST_F(FoundingTest, ARejoinIsShownAndCounted) {
  FoundThree();
  WipeAndStart(3);
  schedule_.RunFor(seconds(4));
  const auto status = std::get<model::EnsembleStatus>(Call(1, {.body = io::GetStatus{}})->result);
  EXPECT_EQ(status.members[1].rejoined_ago_ms, 0);
  EXPECT_GT(status.members[2].rejoined_ago_ms, 1'000);
  EXPECT_EQ(ServerOf(1).gauges().member_rejoins, 1u);
}

TEST_F(FoundingTest, AQuorumIsRecoveredOnlyWhereThereIsNone) {
  FoundThree();
  const auto recover = [this](uint64_t id) {
    return Call(id, {.body = io::RecoverQuorum{}})->error;
  };
  EXPECT_THAT(recover(3).detail, HasSubstr("has a leader"));
  WipeAndStart(1);
  WipeAndStart(2);
  schedule_.RunFor(seconds(3));
  EXPECT_THAT(recover(1).detail, HasSubstr("no data"));
  const model::ClusterId old = ServerOf(3).cluster();
  EXPECT_TRUE(recover(3).ok());
  schedule_.RunFor(seconds(8));
  EXPECT_TRUE(model::IsRestoredFrom(ServerOf(1).cluster(), old));
  EXPECT_EQ(ServerOf(1).gauges().phase, model::Phase::kMember);
}

TEST(ConfiguredClusterId, StaysValidThroughEveryKindOfRestore) {
  const model::ClusterId named(0xfeed'0000'0000'0002);
  model::ClusterId ensemble = model::NewClusterId(named, 0, 99);
  EXPECT_EQ(ensemble, named);
  for (const model::ClusterId source : {named, named, model::ClusterId(5), model::ClusterId()}) {
    ensemble = model::NewClusterId(named, model::OriginOf(source, 0x1234'5678'9abc), 99);
    EXPECT_NE(ensemble, named);
    EXPECT_TRUE(model::IsOrReplaces(ensemble, named));
    EXPECT_FALSE(model::IsOrReplaces(named, ensemble));
  }
  EXPECT_FALSE(model::IsOrReplaces(model::ClusterId(1), model::ClusterId(2)));
}

}  // namespace
}  // namespace pando::sim
