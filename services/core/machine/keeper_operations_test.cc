// Operations for ClickHouse Keeper's requests that ZooKeeper does not have.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <utility>
#include <vector>

#include "machine/machine.h"
#include "machine/testing/machine_fixture.h"
#include "model/limits.h"
#include "model/machine_version.h"
#include "model/zookeeper.h"

namespace pando::machine {
namespace {

using model::Reason;
using testing::ElementsAre;

class KeeperOperations : public testing::Test {
 protected:
  KeeperOperations() { Do(model::Bootstrap{model::ClusterId(1)}); }

  model::Reply Do(model::CommandBody body, std::vector<model::Identity> who = {{"super", ""}}) {
    model::Command command{.identities = std::move(who), .session = session_};
    command.body = std::move(body);
    return machine_.Apply(model::Revision(++revision_), command).reply;
  }
  Reason CheckAbsent(const std::string& path, std::optional<int64_t> version = {},
                     std::vector<model::Identity> who = {{"super", ""}}) {
    model::Transaction transaction;
    transaction.then_operations.emplace_back(model::CheckAbsent{path, version});
    return Do(transaction, std::move(who)).error.reason;
  }
  Reason Delete(const std::string& path, uint32_t nodes_max) {
    return Do(model::Delete{.path = path, .recursive = true, .nodes_max = nodes_max}).error.reason;
  }
  std::vector<std::string> Names(model::ListNames::Only only) {
    const model::Reply reply = machine_.Query({.body = model::ListNames{"/", only}});
    return std::get<model::NamesResult>(reply.result).names.Copy();
  }

  Machine machine_;
  uint64_t revision_ = 0;
  model::SessionId session_;
};

TEST_F(KeeperOperations, CheckAbsentFailsIfNodeExists) {
  EXPECT_EQ(CheckAbsent("/a"), Reason::kOk);
  EXPECT_EQ(CheckAbsent("/a", 0), Reason::kOk);
  Do(model::Create{.path = "/a", .acl = {{model::kRead, {"ip", "10.0.0.1"}}}});
  EXPECT_EQ(CheckAbsent("/a"), Reason::kNodeExists);
  EXPECT_EQ(CheckAbsent("/a", 0), Reason::kNodeExists);
  EXPECT_EQ(CheckAbsent("/a", 1), Reason::kOk) << "it may exist with another version";
  EXPECT_EQ(CheckAbsent("/a", {}, {}), Reason::kPermissionDenied);
  EXPECT_EQ(CheckAbsent("a"), Reason::kInvalidPath);
  EXPECT_EQ(CheckAbsent("/a", -5), Reason::kInvalidArgument);
}

TEST_F(KeeperOperations, RecursiveDeleteRespectsTheRequestLimit) {
  for (const char* path : {"/a", "/a/b", "/a/b/c"}) Do(model::Create{.path = path});
  EXPECT_EQ(Delete("/a", 2), Reason::kNotEmpty);
  EXPECT_TRUE(machine_.MayRead({}, "/a/b/c")) << "nothing was deleted";
  EXPECT_EQ(Delete("/a", 3), Reason::kOk);
  EXPECT_FALSE(machine_.MayRead({}, "/a"));
  EXPECT_EQ(Delete("/a", 3), Reason::kNoNode);
  Do(model::Create{.path = "/a"});
  EXPECT_EQ(Delete("/a", 1), Reason::kOk) << "exactly the limit";
}

// A request's limit above Pando's own does not raise it.
TEST_F(KeeperOperations, RequestLimitDoesNotRaiseTheMachineLimit) {
  Do(model::Create{.path = "/a"});
  for (size_t i = 0; i < model::kRecursiveNodesMax; ++i) {
    Do(model::Create{.path = "/a/" + std::to_string(i)});
  }
  EXPECT_EQ(Delete("/a", ~uint32_t{0}), Reason::kNotEmpty);
  EXPECT_EQ(Delete("/a", 0), Reason::kTooLarge);
  EXPECT_EQ(Delete("/a/0", 1), Reason::kOk);
  EXPECT_EQ(Delete("/a", ~uint32_t{0}), Reason::kOk);
}

TEST_F(KeeperOperations, ListNamesFiltersByKind) {
  const model::Reply opened = Do(model::OpenSession{5'000, std::string(32, 't')});
  session_ = std::get<model::SessionResult>(opened.result).session;
  Do(model::Create{.path = "/persistent"});
  Do(model::Create{.path = "/container", .kind = model::NodeKind::kContainer});
  Do(model::Create{.path = "/ephemeral", .kind = model::NodeKind::kEphemeral});
  using Only = model::ListNames::Only;
  EXPECT_THAT(Names(Only::kAll), ElementsAre("container", "ephemeral", "persistent"));
  EXPECT_THAT(Names(Only::kPersistent), ElementsAre("container", "persistent"));
  EXPECT_THAT(Names(Only::kEphemeral), ElementsAre("ephemeral"));
}

using NewerKeeperOperations = MachineFixture;

TEST_F(NewerKeeperOperations, TryRemoveDeletesOnlyWhatADeleteCould) {
  Create("/a/b", "", {.create_parents = true});
  const auto try_remove = [this](const char* path, std::optional<int64_t> version = {}) {
    EXPECT_TRUE(
        Do(model::Delete{.path = path, .expected_version = version, .if_possible = true}).ok());
    return changes_;
  };
  EXPECT_THAT(try_remove("/missing/too"), ElementsAre());
  EXPECT_THAT(try_remove("/a"), ElementsAre());
  EXPECT_THAT(try_remove("/a/b", 7), ElementsAre());
  EXPECT_THAT(try_remove("/a/b", 0), ElementsAre("deleted /a/b"));
}

TEST_F(NewerKeeperOperations, CheckStatComparesEachFieldThatIsGiven) {
  Create("/a", "data");
  const std::vector<int64_t> actual = model::ZooKeeperFieldsOf(StatOf("/a"));
  const auto check = [this](std::vector<int64_t> stat) {
    return Do(model::Transaction{.then_operations = {model::Check{"/a", {}, std::move(stat)}}})
        .error.reason;
  };
  for (size_t field = 0; field < model::Check::kStatFields; ++field) {
    std::vector<int64_t> stat(model::Check::kStatFields, -1);
    stat[field] = actual[field];
    EXPECT_EQ(check(stat), Reason::kOk) << field;
    ++stat[field];
    EXPECT_EQ(check(stat), Reason::kBadVersion) << field;
  }
}

TEST_F(NewerKeeperOperations, AListWithDataNeedsEveryChildToBeReadable) {
  Create("/a/open", "12345", {.create_parents = true});
  const auto list = [this](uint64_t bytes_max) {
    return machine_.Query(
        {.identities = {{"world", "anyone"}},
         .body = model::ListNames{.path = "/a", .with_data = true, .data_bytes_max = bytes_max}});
  };
  EXPECT_EQ(std::get<model::ListResult>(list(5).result).children.at(0).data, "12345");
  EXPECT_EQ(list(4).error.reason, Reason::kTooLarge);
  Create("/a/secret", "", {.acl = {{model::kRead, {"ip", "10.0.0.1"}}}});
  EXPECT_EQ(list(5).error.reason, Reason::kPermissionDenied);
}

TEST_F(NewerKeeperOperations, EachOfManyReadsFailsByItselfAndPassesItsGate) {
  Do(model::SetMachineVersion{model::kMoveVersion});
  Create("/a", "12345");
  ASSERT_TRUE(Do(model::CreateNamespace{.top = "/closed"}).ok());
  const auto read = [this](uint64_t bytes_max) {
    return machine_.Query(
        {.identities = {{"world", "anyone"}},
         .body = model::ReadMany{
             {model::Get{"/gone"}, model::Get{"/a"}, model::ListNames{"/closed"}}, bytes_max}});
  };
  const auto parts = std::get<model::ManyResult>(read(5).result).parts;
  EXPECT_EQ(std::get<model::Error>(parts.at(0)).reason, Reason::kNoNode);
  EXPECT_EQ(std::get<model::OperationResult>(parts.at(1)).data, "12345");
  EXPECT_EQ(std::get<model::Error>(parts.at(2)).reason, Reason::kPermissionDenied);
  EXPECT_EQ(read(4).error.reason, Reason::kTooLarge);
}

}  // namespace
}  // namespace pando::machine
