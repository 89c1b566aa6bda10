// These tests cover the comparison of the servers' answers, and the plans of `pando
// recover-quorum`.
#include "cli/ensemble/comparison.h"

#include <cstdint>
#include <set>
#include <string>

#include "absl/strings/str_cat.h"
#include "cli/ensemble/recovery_plan.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace pando::cli {
namespace {

class Comparison : public testing::Test {
 protected:
  using Ids = std::set<int64_t>;
  static constexpr uint64_t kOurs = 0xa;
  static constexpr uint64_t kTheirs = 0xb;

  // Adds the answer of server `id` at its own address, which is an endpoint.
  Survey::Answer& Add(int64_t id, const Ids& members, uint64_t cluster = kOurs) {
    Survey::Answer& answer = survey_.answers.emplace_back();
    answer.address = absl::StrCat("client-", id);
    answer.is_endpoint = true;
    answer.status.mutable_header()->set_server_id(id);
    answer.status.mutable_header()->set_cluster_id(cluster);
    answer.status.mutable_server()->set_id(id);
    for (const int64_t member : members) {
      v1::MemberStatus* row = answer.status.add_members();
      row->set_id(member);
      row->set_role(v1::SERVER_ROLE_FOLLOWER);
      row->mutable_addresses()->set_client(absl::StrCat("client-", member));
      row->mutable_addresses()->set_peer(absl::StrCat("peer-", member));
    }
    return answer;
  }
  Survey::Answer& AddEmpty(int64_t id) { return Add(id, {}, 0); }
  void AddWithLog(int64_t id, const Ids& members, int64_t term, int64_t revision) {
    v1::ServerState* server = Add(id, members).status.mutable_server();
    server->set_last_log_term(term);
    server->set_last_log_revision(revision);
  }

  std::string Split() const { return absl::StrCat(CheckOneEnsemble(survey_).message()); }
  std::string Refusal(const Ids& declared_lost = {}) const {
    return absl::StrCat(PlanRecovery(survey_, declared_lost).status().message());
  }

  Survey survey_{.cluster = kOurs, .answers = {}};
};

TEST_F(Comparison, EndpointsOfTwoClustersAreSeparateButAnEmptyServerIsNot) {
  Add(1, {1, 2});
  AddEmpty(2);
  EXPECT_EQ(Split(), "");
  Add(3, {3}, kTheirs);
  EXPECT_THAT(Split(), testing::HasSubstr("cluster 000000000000000b has server 3 at client-3"));
}

TEST_F(Comparison, AnotherClusterAtAnAdvertisedAddressCountsOnlyInAMembersPlace) {
  Add(1, {1, 2});
  Survey::Answer& other = Add(2, {2}, kTheirs);
  other.is_endpoint = false;
  EXPECT_THAT(Split(), testing::HasSubstr("2 separate ensembles"));
  other.status.mutable_members(0)->mutable_addresses()->set_peer("elsewhere");
  EXPECT_EQ(Split(), "");
}

TEST_F(Comparison, TwoLeadersOfOneClusterAreSeparateUnlessEachIsTheOthersMember) {
  Add(1, {1, 2, 3}).status.set_leader_id(1);
  Add(1, {1, 2, 3}).status.set_leader_id(1);
  Add(2, {1, 2, 3}).status.set_leader_id(2);
  EXPECT_EQ(Split(), "");
  Add(3, {3}).status.set_leader_id(3);
  EXPECT_THAT(Split(), testing::HasSubstr("separate ensembles with the same cluster id"));
}

TEST_F(Comparison, SilenceIsNoProofOfLostData) {
  Add(1, {1, 2, 3});
  AddEmpty(2);
  EXPECT_FALSE(TakeCensus(survey_).HasLostMajority());
  EXPECT_THAT(Refusal(), testing::EndsWith("add --lost 3"));
  EXPECT_EQ(PlanRecovery(survey_, {3}).value().silent, Ids{3});
  survey_.answers[0].status.mutable_members(2)->set_lost_data(true);
  EXPECT_THAT(Refusal(), testing::EndsWith("add --lost 3"));
  AddEmpty(3);
  EXPECT_TRUE(TakeCensus(survey_).HasLostMajority());
}

TEST_F(Comparison, AnEmptyServerAtAnotherAddressIsNoProofOfLostData) {
  Add(1, {1, 2});
  AddEmpty(2).address = "elsewhere";
  EXPECT_EQ(TakeCensus(survey_).silent, Ids{2});
  EXPECT_THAT(Refusal(), testing::EndsWith("An empty server 2 answers at elsewhere, but this "
                                           "ensemble knows that member at client-2. "
                                           "To give up their data, add --lost 2"));
}

TEST_F(Comparison, TheHighestTermSurvivesBeforeTheLongestLog) {
  const Ids all = {1, 2, 3, 4, 5, 6, 7};
  AddWithLog(1, all, 2, 900);
  AddWithLog(2, all, 3, 11);
  AddWithLog(3, all, 3, 10);
  for (const int64_t id : {4, 5, 6, 7}) AddEmpty(id);
  const RecoveryPlan plan = PlanRecovery(survey_, {}).value();
  EXPECT_EQ(plan.survivor, 2);
  EXPECT_EQ(plan.outdated, (Ids{1, 3}));
  EXPECT_THAT(RecoveryPlanText(plan), testing::HasSubstr("The data of servers 1, 3 is set aside"));
}

TEST_F(Comparison, ASilentVoterMayHaveANewerLogEvenIfTheMajorityIsLost) {
  Add(1, {1, 2, 3, 4, 5});
  for (const int64_t id : {3, 4, 5}) AddEmpty(id);
  EXPECT_THAT(Refusal(), testing::EndsWith("add --lost 2"));
}

TEST_F(Comparison, NoRecoveryIsPlannedWhileAMajorityHasItsData) {
  Add(1, {1, 2, 3});
  Add(2, {1, 2, 3});
  EXPECT_THAT(Refusal({3}), testing::HasSubstr("a majority of the voters has its data"));
  EXPECT_THAT(Refusal({2, 3}), testing::HasSubstr("server 2, but it is running"));
  EXPECT_THAT(Refusal({3, 9}), testing::HasSubstr("server 9, which is not a member"));
}

TEST_F(Comparison, AVoterThatTheSurvivorHearsCannotBeDeclaredLost) {
  Add(1, {1, 2, 3}).status.mutable_members(1)->set_reachable(true);
  EXPECT_THAT(Refusal({2, 3}), testing::HasSubstr("server 2, but it is running"));
}

TEST_F(Comparison, TheLogsOfTwoFoundingsCannotBeCompared) {
  AddWithLog(1, {1, 2, 3}, 2, 900);
  AddWithLog(3, {1, 2, 3}, 7, 10);
  AddEmpty(2);
  survey_.answers[0].status.mutable_server()->add_other_founding_ids(3);
  EXPECT_THAT(Refusal(), testing::HasSubstr("server 1 at client-1 and server 3 at client-3 have"));
  survey_.answers.erase(survey_.answers.begin() + 1);
  AddEmpty(3);
  EXPECT_EQ(PlanRecovery(survey_, {}).value().survivor, 1);
}

TEST_F(Comparison, AStoppedMemberBesideALeaderIsToldToStartEmpty) {
  Add(3, {1, 2, 3}).status.mutable_server()->set_rival_cluster_id(kTheirs);
  EXPECT_EQ(AdviceOnStoppedMembers(survey_), "");
  Add(1, {1, 2, 3}).status.set_leader_id(1);
  EXPECT_THAT(Refusal({3}), testing::HasSubstr("start server 3 on an empty data directory"));
}

}  // namespace
}  // namespace pando::cli
