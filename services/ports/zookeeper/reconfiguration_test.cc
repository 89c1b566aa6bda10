#include "zookeeper/reconfiguration.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "acl/permission.h"
#include "acl/scheme.h"
#include "model/config_text.h"
#include "model/limits.h"
#include "model/zookeeper.h"

namespace pando::zookeeper {
namespace {

using jute::ErrorCode;
using model::Member;
using model::Revision;
using model::ServerId;
using testing::ElementsAre;

constexpr int64_t kAnyConfig = -1;

std::string Name(const io::AdminOperation& order) {
  if (const auto* add = std::get_if<io::AddMember>(&order)) {
    return absl::StrCat("add ", add->member.id.value(), " ", add->member.peer_address, " ",
                        add->member.zookeeper_address, add->member.becomes_voter ? " to vote" : "");
  }
  if (const auto* change = std::get_if<io::ChangeMember>(&order)) {
    const char* const verbs[] = {"keep ", "promote ", "demote ", "promote later "};
    const model::Listing& at = change->listing;
    return absl::StrCat(verbs[static_cast<size_t>(change->role)], change->id.value(),
                        at.empty() ? ""
                                   : absl::StrCat(" ", at.peer_address, ":", at.election_port, ";",
                                                  at.zookeeper_address));
  }
  return absl::StrCat("remove ", std::get<io::RemoveMember>(order).id.value());
}

std::string Text(uint64_t id, const char* role) {
  return absl::StrCat("server.", id, "=host", id, ":1:3888:", role, ";host", id, ":3");
}

// An ensemble of voters 1, 2 (the leader) and 3, and learner 4. All are healthy.
class ReconfigurationTest : public testing::Test {
 protected:
  ReconfigurationTest() {
    for (uint64_t id = 1; id <= 4; ++id) {
      const auto role = id == 4 ? Member::Role::kLearner : Member::Role::kVoter;
      now_.members.push_back({.id = ServerId(id),
                              .role = role,
                              .peer_address = absl::StrCat("host", id, ":1"),
                              .zookeeper_address = absl::StrCat("host", id, ":3")});
      status_.members.push_back(
          {.id = ServerId(id), .reachable = true, .health = model::Health::kHealthy});
    }
    status_.leader = ServerId(2);
  }

  // Returns the planned orders, or the error.
  std::vector<std::string> Plan(const jute::Reconfig& request, uint64_t self = 1) {
    WantedServers wanted;
    std::vector<io::AdminOperation> orders;
    ErrorCode error = ParseWanted(request, &wanted);
    EXPECT_EQ(error, ErrorCode::kOk);
    error = PlanChanges(wanted, now_, status_, ServerId(self), &orders);
    if (error != ErrorCode::kOk) return {absl::StrCat(static_cast<int>(error))};
    std::vector<std::string> names;
    for (const io::AdminOperation& order : orders) names.push_back(Name(order));
    return names;
  }
  std::vector<std::string> Join(const std::string& joining) { return Plan({.joining = joining}); }
  std::vector<std::string> Leave(const std::string& leaving, uint64_t self = 1) {
    return Plan({.leaving = leaving}, self);
  }
  void MakeUnreachable(uint64_t id) {
    status_.members[id - 1].health = model::Health::kUnreachable;
  }

  model::Membership now_;
  model::EnsembleStatus status_;
};

// --- Planning ---------------------------------------------------------------------------------

TEST_F(ReconfigurationTest, JoinsComeBeforeLeaves) {
  EXPECT_THAT(Plan({.joining = Text(4, "participant") + "," + Text(5, "observer"), .leaving = "3"}),
              ElementsAre("add 5 host5:1 host5:3", "promote 4", "remove 3"));
}

TEST_F(ReconfigurationTest, SatisfiedRequestOnlyMakesAVersion) {
  EXPECT_THAT(Join(Text(4, "observer") + "," + Text(1, "participant")), ElementsAre("keep 1"));
  EXPECT_THAT(Leave("7"), ElementsAre("keep 1"));
  EXPECT_THAT(Plan({.joining = Text(3, "participant"), .leaving = "3"}), ElementsAre("keep 1"));
}

TEST_F(ReconfigurationTest, RemovesLeaderLateAndSelfLast) {
  EXPECT_THAT(Leave("1,2,4"), ElementsAre("remove 4", "remove 2", "remove 1"));
  EXPECT_THAT(Leave("1,2,4", /*self=*/4), ElementsAre("remove 1", "remove 2", "remove 4"));
}

TEST_F(ReconfigurationTest, WholeConfigurationRemovesOmittedServers) {
  EXPECT_THAT(Plan({.new_members = Text(1, "participant") + "\n" + Text(4, "participant")}),
              ElementsAre("promote 4", "remove 3", "remove 2"));
}

// Tools read /zookeeper/config, edit it, and send it back.
TEST_F(ReconfigurationTest, CurrentConfigurationNeedsNoChange) {
  now_.members[0].zookeeper_address = "127.0.0.1:3";  // which is not in the text
  EXPECT_THAT(Plan({.new_members = model::ConfigText(now_, Revision(9))}), ElementsAre("keep 1"));
}

TEST_F(ReconfigurationTest, AcceptsParticipantsThatDoNotRun) {
  MakeUnreachable(4);
  EXPECT_THAT(Join(Text(4, "participant")), ElementsAre("promote later 4"));
  EXPECT_THAT(Plan({.joining = Text(9, "participant"), .leaving = "3"}),
              ElementsAre("add 9 host9:1 host9:3 to vote", "remove 3"));
}

TEST_F(ReconfigurationTest, ParticipantsThatDoNotRunCountAgainstTheQuorum) {
  const std::string two = Text(5, "participant") + "," + Text(6, "participant");
  EXPECT_THAT(Join(two), testing::SizeIs(2));
  EXPECT_THAT(Join(two + "," + Text(7, "participant")), ElementsAre("-13"));
  EXPECT_THAT(Plan({.joining = two, .leaving = "3"}), ElementsAre("-13"));
}

TEST_F(ReconfigurationTest, LearnerThatAwaitsItsVoteIsAParticipant) {
  now_.members[3].becomes_voter = true;
  EXPECT_THAT(Join(Text(4, "participant")), ElementsAre("promote 4"));
  MakeUnreachable(4);
  EXPECT_THAT(Plan({.new_members = model::ConfigText(now_, Revision(9))}), ElementsAre("keep 1"));
  EXPECT_THAT(Join(Text(4, "observer")), ElementsAre("demote 4"));
  EXPECT_THAT(Leave("4"), ElementsAre("remove 4"));
  EXPECT_THAT(Leave("1,3"), ElementsAre("-13"));
}

TEST_F(ReconfigurationTest, LimitsTheParticipants) {
  for (uint64_t id = 11; now_.members.size() < model::kVotersMax; ++id) {
    now_.members.push_back({.id = ServerId(id), .peer_address = absl::StrCat("host", id, ":1")});
    status_.members.push_back({.id = ServerId(id), .health = model::Health::kHealthy});
  }
  EXPECT_THAT(Join(Text(4, "participant")), ElementsAre("promote 4"));
  EXPECT_THAT(Join(Text(4, "participant") + "," + Text(5, "participant")), ElementsAre("-8"));
}

TEST_F(ReconfigurationTest, WithoutVerdictsAReachableLearnerCountsAsSynced) {
  for (auto& row : status_.members) row.health = model::Health::kUnknown;
  EXPECT_THAT(Join(Text(4, "participant")), ElementsAre("promote 4"));
  status_.members[3].reachable = false;
  EXPECT_THAT(Join(Text(4, "participant")), testing::Not(ElementsAre("promote 4")));
}

TEST_F(ReconfigurationTest, RefusesChangesThatLoseQuorum) {
  MakeUnreachable(3);
  EXPECT_THAT(Leave("1"), ElementsAre("-13")) << "of the voters 2 and 3, only 2 is reachable";
  EXPECT_THAT(Leave("3"), ElementsAre("remove 3"));
  EXPECT_THAT(Leave("1,2,3"), ElementsAre("-8")) << "no voter would be left";
}

TEST_F(ReconfigurationTest, ChangesAddresses) {
  EXPECT_THAT(Join("server.3=elsewhere:1:2;host3:4"), ElementsAre("keep 3 elsewhere:1:2;host3:4"));
  EXPECT_THAT(Join("server.4=host4:1:2;3"), ElementsAre("promote 4 host4:1:2;0.0.0.0:3"));
  EXPECT_THAT(Join("server.3=host1:1:2;3"), ElementsAre("-8"));
}

TEST_F(ReconfigurationTest, GivesVotesBeforeItTakesOthers) {
  EXPECT_THAT(Join(Text(3, "observer") + "," + Text(4, "participant")),
              ElementsAre("promote 4", "demote 3"));
  MakeUnreachable(2);
  EXPECT_THAT(Join(Text(3, "observer")), ElementsAre("-13"));
}

TEST_F(ReconfigurationTest, RefusesDuplicateAddresses) {
  EXPECT_THAT(Join("server.5=host1:1:2:observer;3"), ElementsAre("-8"));
  EXPECT_THAT(Plan({.joining = "server.5=host3:1:2:observer;3", .leaving = "3"}),
              ElementsAre("add 5 host3:1 0.0.0.0:3", "remove 3"));
}

// --- The requests to the core -----------------------------------------------------------------

class ReconfigurationSteps : public ReconfigurationTest {
 protected:
  static constexpr uint64_t kConfig = 70;

  void Begin(jute::Reconfig request, std::vector<model::Identity> identities = {acl::kSuper}) {
    reconfiguration_ =
        std::make_unique<Reconfiguration>(std::move(request), std::move(identities), ServerId(1));
  }
  model::Reply Take(decltype(model::Reply::result) result) {
    model::Reply reply;
    reply.revision = Revision(kConfig + 5);
    reply.result = std::move(result);
    reconfiguration_->Take(reply);
    return reply;
  }
  void Refuse(model::Reason reason) {
    model::Reply reply = model::Reply::Failure({.reason = reason});
    reconfiguration_->Take(reply);
  }
  void TakeConfig() {
    model::OperationResult config;
    config.stat.modify_revision = Revision(kConfig);
    Take(std::move(config));
  }
  // Answers all queries that precede the first order.
  void TakeAll() {
    TakeConfig();
    if (reconfiguration_->Next()) Take(model::AclResult{.acl = acl_});
    if (reconfiguration_->Next()) Take(now_);
    if (reconfiguration_->Next()) Take(status_);
  }
  io::Administer NextOrder() {
    auto next = reconfiguration_->Next();
    return next && std::holds_alternative<io::Administer>(*next) ? std::get<io::Administer>(*next)
                                                                 : io::Administer{};
  }
  ErrorCode Error() {
    EXPECT_FALSE(reconfiguration_->Next()) << "not finished";
    return reconfiguration_->error();
  }

  model::Acl acl_ = {{model::kRead, acl::kAnyone}};
  std::unique_ptr<Reconfiguration> reconfiguration_;
};

TEST_F(ReconfigurationSteps, SendsOrdersInTurnThenReadsConfiguration) {
  Begin({.leaving = "3,4", .config_id = kConfig});
  TakeAll();
  io::Administer order = NextOrder();
  EXPECT_EQ(Name(order.operation), "remove 3");
  EXPECT_EQ(order.config, Revision(kConfig)) << "the configuration must be unchanged";
  Take(now_);
  order = NextOrder();
  EXPECT_EQ(Name(order.operation), "remove 4");
  EXPECT_FALSE(order.config) << "the first order has changed the configuration";
  Take(now_);
  const auto last = reconfiguration_->Next();
  ASSERT_TRUE(last);
  EXPECT_EQ(std::get<model::Get>(std::get<model::Query>(*last).body).path, model::kConfigPath);
  TakeConfig();
  EXPECT_EQ(Error(), ErrorCode::kOk);
}

TEST_F(ReconfigurationSteps, AnyConfigIdSkipsTheVersionCheck) {
  Begin({.leaving = "3", .config_id = kAnyConfig});
  TakeAll();
  EXPECT_FALSE(NextOrder().config);
}

TEST_F(ReconfigurationSteps, TellsNothingAboutTheEnsembleWithoutPermission) {
  const std::vector<model::Identity> nobody = {acl::kAnyone};
  Begin({.joining = "some thing", .config_id = kConfig + 1}, nobody);
  TakeConfig();
  EXPECT_EQ(Error(), ErrorCode::kBadVersion);
  Begin({.joining = "some thing", .config_id = kAnyConfig}, nobody);
  TakeAll();
  EXPECT_EQ(Error(), ErrorCode::kBadArguments);
  Begin({.joining = Text(9, "participant"), .config_id = kAnyConfig}, nobody);
  TakeAll();
  EXPECT_EQ(Error(), ErrorCode::kNoAuth);
  Begin({.new_members = "group.1=1:2", .config_id = kAnyConfig}, nobody);
  TakeAll();
  EXPECT_EQ(Error(), ErrorCode::kNoAuth);
  acl_ = {{model::kWrite, acl::kAnyone}};
  Begin({.leaving = "3", .config_id = kAnyConfig}, nobody);
  TakeAll();
  EXPECT_EQ(Name(NextOrder().operation), "remove 3");
}

TEST_F(ReconfigurationSteps, RemovedServerAnswersWithoutReading) {
  Begin({.leaving = "1", .config_id = kAnyConfig});
  TakeAll();
  now_.members.erase(now_.members.begin());
  const auto result = std::get<model::OperationResult>(Take(now_).result);
  EXPECT_EQ(Error(), ErrorCode::kOk);
  EXPECT_EQ(result.data, model::ConfigText(now_, Revision(kConfig + 5)));
  EXPECT_EQ(result.stat.modify_revision, Revision(kConfig + 5));
}

TEST_F(ReconfigurationSteps, TranslatesLeaderErrors) {
  const std::pair<model::Reason, ErrorCode> cases[] = {
      {model::Reason::kConfigInProgress, ErrorCode::kReconfigInProgress},
      {model::Reason::kBehind, ErrorCode::kNewConfigNoQuorum},
      {model::Reason::kBadVersion, ErrorCode::kBadVersion},
      {model::Reason::kTimeout, ErrorCode::kOperationTimeout}};
  for (const auto& [reason, error] : cases) {
    Begin({.joining = Text(4, "participant"), .config_id = kConfig});
    TakeAll();
    EXPECT_EQ(Name(NextOrder().operation), "promote 4");
    Refuse(reason);
    EXPECT_EQ(Error(), error) << model::ReasonName(reason);
  }
}

}  // namespace
}  // namespace pando::zookeeper
