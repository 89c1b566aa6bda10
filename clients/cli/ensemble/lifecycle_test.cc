#include "cli/ensemble/lifecycle.h"

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <map>
#include <string>
#include <vector>

#include "base/check.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace pando::cli {
namespace {

class PlanStartTest : public testing::Test {
 protected:
  PlanStartTest() {
    std::string name = testing::TempDir() + "pando-lifecycle-XXXXXX";
    CHECK(::mkdtemp(name.data()) != nullptr);
    volume_ = name;
    data_ = volume_ / "data";
  }
  ~PlanStartTest() override { std::filesystem::remove_all(volume_); }

  // Returns "form", "join" or the error. After each wait, DNS responds; after the second one, the
  // others are as in later_.
  std::string Plan(int64_t id, int64_t initial_count) {
    const absl::StatusOr<StartPlan> plan = PlanStart(
        id, initial_count, data_,
        {.ensemble_serves = [this] { return serves_; },
         .dns_responds = [this] { return dns_; },
         .ask =
             [this](int64_t other) {
               return dns_ && others_.contains(other) ? others_[other] : OtherServer::kAbsent;
             },
         .wait =
             [this](const std::string& for_what) {
               waits_.push_back(for_what);
               dns_ = true;
               if (waits_.size() == 2) others_ = later_;
             }});
    if (!plan.ok()) return static_cast<std::string>(plan.status().message());
    return *plan == StartPlan::kForm ? "form" : "join";
  }

  std::filesystem::path volume_;
  std::filesystem::path data_;
  bool serves_ = false;
  bool dns_ = true;
  std::map<int64_t, OtherServer> others_;
  std::map<int64_t, OtherServer> later_;
  std::vector<std::string> waits_;
};

TEST_F(PlanStartTest, InitialServersFormAndLaterOnesJoin) {
  others_ = {{2, OtherServer::kSilent}};
  EXPECT_EQ(Plan(3, 3), "form");
  EXPECT_FALSE(std::filesystem::exists(data_));
  EXPECT_EQ(Plan(4, 3), "join");
  EXPECT_THAT(waits_, testing::IsEmpty());
}

TEST_F(PlanStartTest, ServerThatHasBegunToJoinNeverForms) {
  serves_ = true;
  EXPECT_EQ(Plan(1, 1), "join");
  EXPECT_EQ(std::filesystem::status(data_).permissions() & std::filesystem::perms::all,
            std::filesystem::perms::owner_all);
  serves_ = false;
  EXPECT_EQ(Plan(1, 1), "join");
}

TEST_F(PlanStartTest, SingleInitialServerFormsIfNoOtherIsMember) {
  EXPECT_EQ(Plan(1, 1), "form");
  others_ = {{2, OtherServer::kNew}, {3, OtherServer::kNew}};
  EXPECT_EQ(Plan(1, 1), "form");
}

TEST_F(PlanStartTest, SingleInitialServerWithoutDataJoinsMembersWithoutLeader) {
  others_ = {{2, OtherServer::kSilent}, {9, OtherServer::kMember}};
  std::filesystem::create_directories(data_ / "lost+found");
  std::filesystem::create_directories(data_ / ".snapshot");
  EXPECT_EQ(Plan(1, 1), "join");
  EXPECT_THAT(waits_, testing::IsEmpty());
}

TEST_F(PlanStartTest, SingleInitialServerWaitsForDnsAndSilentServers) {
  dns_ = false;
  others_ = {{2, OtherServer::kSilent}};
  later_ = {{2, OtherServer::kMember}};
  EXPECT_EQ(Plan(1, 1), "join");
  EXPECT_THAT(waits_, testing::ElementsAre("DNS", "server 2"));
}

TEST_F(PlanStartTest, ServerWithDataNeitherWaitsNorIsMarked) {
  std::filesystem::create_directories(data_ / "wal");
  others_ = {{2, OtherServer::kSilent}};
  EXPECT_EQ(Plan(1, 1), "form");
  EXPECT_THAT(waits_, testing::IsEmpty());
  EXPECT_EQ(Plan(4, 1), "join");
  EXPECT_FALSE(std::filesystem::exists(data_ / "joins"));
}

TEST_F(PlanStartTest, UnreadableDataDirectoryIsNotEmpty) {
  std::ofstream(data_) << "a file";
  EXPECT_EQ(Plan(1, 1), "cannot read " + data_.string() + ": Not a directory");
}

v1::ListMembersResponse ListOfVoters(const std::vector<int64_t>& ids) {
  v1::ListMembersResponse list;
  for (const int64_t id : ids) {
    v1::Member* const member = list.add_members();
    member->set_id(id);
    member->set_role(v1::MEMBER_ROLE_VOTER);
  }
  return list;
}

// In the view of a server that knows only the leader, server 1.
std::string RoleInView(int64_t id, uint64_t cluster,
                       const absl::StatusOr<v1::ListMembersResponse>& current) {
  v1::StatusResponse view;
  view.mutable_header()->set_cluster_id(cluster);
  view.add_members()->set_id(1);
  view.mutable_members(0)->set_role(v1::SERVER_ROLE_LEADER);
  const absl::StatusOr<std::string> role = RoleOfServer(id, view, [&](uint64_t asked) {
    EXPECT_EQ(asked, cluster);
    return current;
  });
  return role.ok() ? *role : "unknown";
}

TEST(RoleOfServer, IsRemovedOnlyIfItsOwnEnsembleSaysSo) {
  EXPECT_EQ(RoleInView(1, 7, absl::UnavailableError("")), "LEADER");
  EXPECT_EQ(RoleInView(2, 7, ListOfVoters({1, 3, 22})), "REMOVED");
  EXPECT_EQ(RoleInView(2, 7, ListOfVoters({1, 2})), "unknown");
  EXPECT_EQ(RoleInView(2, 7, absl::UnavailableError("")), "unknown");
  EXPECT_EQ(RoleInView(2, 0, ListOfVoters({1})), "unknown");
}

TEST(CheckVoters, CountsNoLearners) {
  v1::ListMembersResponse list = ListOfVoters({1, 2, 3});
  EXPECT_TRUE(CheckVoters(list, 3).ok());
  EXPECT_FALSE(CheckVoters(list, 2).ok());
  list.mutable_members(2)->set_role(v1::MEMBER_ROLE_LEARNER);
  EXPECT_THAT(std::string(CheckVoters(list, 3).message()), testing::HasSubstr("is 2, not 3"));
}

}  // namespace
}  // namespace pando::cli
