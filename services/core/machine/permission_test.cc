// Access control: every operation with every combination of permissions on the node and its parent,
// alone and inside a transaction.
#include <functional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "acl/needs.h"
#include "gtest/gtest.h"
#include "machine/machine.h"
#include "machine/operation_traits.h"
#include "model/machine_version.h"

namespace pando::machine {
namespace {

using model::Acl;
using model::Reason;
using model::Reply;
using Identities = std::vector<model::Identity>;

const model::Identity kAnn = {"digest", "ann:hash"};
const model::Identity kBob = {"digest", "bob:hash"};
const Identities kRoot = {{"super", ""}};

// An ACL that grants `permissions` to Ann. It also grants everything to Bob, because an ACL must
// not be empty.
Acl AclForAnn(uint32_t permissions) {
  Acl acl = {{model::kAllPermissions, kBob}};
  if (permissions != 0) acl.push_back({permissions, kAnn});
  return acl;
}

class PermissionTest : public testing::Test {
 protected:
  PermissionTest() { Do(model::Bootstrap{model::ClusterId(5)}, {}); }

  Reply Do(model::CommandBody body, Identities as) {
    model::Command command;
    command.identities = std::move(as);
    command.body = std::move(body);
    return machine_.Apply(model::Revision(++revision_), command).reply;
  }
  Reply Ask(model::QueryBody body, Identities as) {
    return machine_.Query({.identities = std::move(as), .body = std::move(body)});
  }
  void Create(const std::string& path, Acl acl) {
    ASSERT_TRUE(Do(model::Create{.path = path, .data = "data", .acl = std::move(acl)}, kRoot).ok());
  }
  void SetAcl(const std::string& path, Acl acl) {
    ASSERT_TRUE(Do(model::SetAcl{.path = path, .acl = std::move(acl)}, kRoot).ok());
  }

  // Recreates /p and /p/n with these permissions for Ann, and returns whether she may do `act`.
  bool AnnMay(uint32_t on_parent, uint32_t on_node, const std::function<Reply(Identities)>& act) {
    Do(model::Delete{.path = "/p", .recursive = true}, kRoot);
    Create("/p", AclForAnn(on_parent));
    Create("/p/n", AclForAnn(on_node));
    const Reply reply = act({kAnn});
    EXPECT_TRUE(reply.ok() || reply.error.reason == Reason::kPermissionDenied);
    EXPECT_TRUE(reply.ok() || act(kRoot).ok());
    return reply.ok();
  }
  void ExpectNeed(const acl::Need& need, const std::function<Reply(Identities)>& act) {
    for (uint32_t on_parent = 0; on_parent <= model::kAllPermissions; ++on_parent) {
      for (uint32_t on_node = 0; on_node <= model::kAllPermissions; ++on_node) {
        const uint32_t has = need.of == acl::Need::Of::kNode ? on_node : on_parent;
        EXPECT_EQ(AnnMay(on_parent, on_node, act), (has & need.permissions) != 0)
            << "parent " << on_parent << ", node " << on_node;
      }
    }
  }
  void ExpectNeedInTransaction(const model::Operation& operation) {
    model::Transaction transaction;
    transaction.then_operations = {operation};
    const acl::Need need = std::visit([](const auto& o) { return NeedOf(o); }, operation);
    ExpectNeed(need, [&](Identities as) { return Do(transaction, std::move(as)); });
  }

  Machine machine_;
  uint64_t revision_ = 0;
};

// One operation for each alternative of model::Operation.
std::vector<model::Operation> EveryOperation() {
  return {model::Create{.path = "/p/new"},
          model::Set{.path = "/p/n", .data = "new"},
          model::Delete{.path = "/p/n"},
          model::SetAcl{.path = "/p/n", .acl = AclForAnn(model::kRead)},
          model::Check{.path = "/p/n"},
          model::Get{.path = "/p/n"},
          model::CheckAbsent{.path = "/p/n", .expected_version = 1},
          model::ImportStat{.path = "/p/n", .version = 3}};
}

TEST_F(PermissionTest, WritesCheckPermissions) {
  for (const model::Operation& operation : EveryOperation()) {
    std::visit(
        [&](const auto& o) {
          if constexpr (std::is_constructible_v<model::CommandBody, decltype(o)>) {
            SCOPED_TRACE(operation.index());
            ExpectNeed(NeedOf(o), [&](Identities as) { return Do(o, std::move(as)); });
          }
        },
        operation);
  }
}

TEST_F(PermissionTest, TransactionsCheckPermissionsOfEachOperation) {
  Do(model::SetMachineVersion{model::kZooKeeperParityVersion}, {});
  ASSERT_EQ(EveryOperation().size(), std::variant_size_v<model::Operation>);
  for (const model::Operation& operation : EveryOperation()) {
    SCOPED_TRACE(operation.index());
    ExpectNeedInTransaction(operation);
  }
}

TEST_F(PermissionTest, ReadsCheckPermissions) {
  const auto expect = [this](const auto& body) {
    ExpectNeed(acl::Needs(body), [&](Identities as) { return Ask(body, std::move(as)); });
  };
  const model::Get get{.path = "/p/n"};
  ExpectNeed(NeedOf(get), [&](Identities as) { return Ask(get, std::move(as)); });
  expect(model::List{.path = "/p/n"});
  expect(model::Walk{.path = "/p/n"});
  expect(model::GetAcl{.path = "/p/n"});
  expect(model::ListNames{.path = "/p/n"});
  expect(model::CountDescendants{.path = "/p/n"});
}

TEST_F(PermissionTest, CompareNeedsReadPermission) {
  model::Transaction transaction;
  transaction.compares = {{.path = "/p/n", .number = 1}};
  ExpectNeed(acl::Needs(transaction.compares[0]),
             [&](Identities as) { return Do(transaction, std::move(as)); });
  // Any client may learn that a node is missing.
  transaction.compares = {{.path = "/p/gone", .number = 0}};
  EXPECT_TRUE(Do(transaction, {kAnn}).ok());
}

// As in ZooKeeper, the absence of the node whose ACL decides is reported before a missing
// permission.
TEST_F(PermissionTest, MissingNodeIsReportedBeforeMissingPermission) {
  Create("/p", AclForAnn(0));
  EXPECT_EQ(Do(model::Set{.path = "/p/n"}, {kAnn}).error.reason, Reason::kNoNode);
  EXPECT_EQ(Do(model::Delete{.path = "/none/n"}, {kAnn}).error.reason, Reason::kNoNode);
  EXPECT_EQ(Do(model::Delete{.path = "/p/n"}, {kAnn}).error.reason, Reason::kPermissionDenied);
  EXPECT_EQ(Ask(model::Get{.path = "/p/n"}, {kAnn}).error.reason, Reason::kNoNode);
  // Whether a name is taken is reported only to a client that may create the node.
  Create("/p/n", AclForAnn(0));
  EXPECT_EQ(Do(model::Create{.path = "/p/n"}, {kAnn}).error.reason, Reason::kPermissionDenied);
}

TEST_F(PermissionTest, ErrorReportsTheDenyingNode) {
  Create("/p", AclForAnn(model::kRead));
  Create("/p/n", AclForAnn(model::kRead));
  EXPECT_EQ(Do(model::Delete{.path = "/p/n"}, {kAnn}).error.path, "/p");
  EXPECT_EQ(Do(model::Set{.path = "/p/n"}, {kAnn}).error.path, "/p/n");
}

TEST_F(PermissionTest, RecursiveDeleteNeedsPermissionOnEveryParent) {
  Create("/p", AclForAnn(model::kDelete));
  Create("/p/n", AclForAnn(0));  // ignored: the parent's ACL decides
  const model::Delete everything{.path = "/p/n", .recursive = true};
  Create("/p/n/below", AclForAnn(model::kAllPermissions));
  EXPECT_EQ(Do(everything, {kAnn}).error.path, "/p/n");
  EXPECT_TRUE(Ask(model::Get{.path = "/p/n/below"}, {kAnn}).ok());
  SetAcl("/p/n", AclForAnn(model::kDelete));
  EXPECT_TRUE(Do(everything, {kAnn}).ok());
}

TEST_F(PermissionTest, RecursiveSetAclNeedsAdminOnEveryNode) {
  Create("/p", AclForAnn(model::kAdmin));
  Create("/p/n", AclForAnn(model::kRead));
  const model::SetAcl all{.path = "/p", .acl = {{model::kRead, {"auth", ""}}}, .recursive = true};
  EXPECT_EQ(Do(all, {kAnn}).error.path, "/p/n");
  SetAcl("/p/n", AclForAnn(model::kAdmin));
  EXPECT_TRUE(Do(all, {kAnn}).ok());
  const Reply got = Ask(model::GetAcl{"/p/n"}, kRoot);
  EXPECT_EQ(std::get<model::AclResult>(got.result).acl, (Acl{{model::kRead, kAnn}}));
}

TEST_F(PermissionTest, CreateParentsNeedsPermissionOnNearestAncestor) {
  Create("/p", AclForAnn(model::kCreate));
  EXPECT_TRUE(
      Do(model::Create{.path = "/p/a/b", .acl = AclForAnn(0), .create_parents = true}, {kAnn})
          .ok());
  EXPECT_EQ(Do(model::Create{.path = "/p/a/c/d", .create_parents = true}, {kAnn}).error.path,
            "/p/a");
}

// Any client may write below /zookeeper/quota, and a quota can block the writes of all others.
TEST_F(PermissionTest, QuotaNeedsAdminOnTheLimitedNode) {
  Create("/p", AclForAnn(model::kRead | model::kWrite | model::kCreate));
  Create("/open", {});
  const auto limit = [this](const std::string& top, Identities as) {
    const std::string path = "/zookeeper/quota" + top + "/zookeeper_limits";
    return Do(model::Create{.path = path, .data = "count=1", .create_parents = true}, std::move(as))
        .error.reason;
  };
  EXPECT_EQ(limit("/p", {kAnn}), Reason::kPermissionDenied);
  EXPECT_EQ(limit("/p/not/there", {kAnn}), Reason::kPermissionDenied);
  EXPECT_EQ(limit("/open", {kAnn}), Reason::kOk);
  EXPECT_EQ(limit("/p", {kBob}), Reason::kOk);
  const std::string limits = "/zookeeper/quota/p/zookeeper_limits";
  EXPECT_EQ(Do(model::Set{limits, "count=0"}, {kAnn}).error.reason, Reason::kPermissionDenied);
  EXPECT_EQ(Do(model::Delete{.path = limits}, {kAnn}).error.reason, Reason::kPermissionDenied);
  EXPECT_TRUE(Do(model::Delete{.path = limits}, {kBob}).ok());
}

TEST_F(PermissionTest, IfNotExistsHidesUnreadableStat) {
  Create("/p", AclForAnn(model::kCreate));
  Create("/p/n", AclForAnn(0));
  const auto create = [this](Identities as) {
    const Reply reply = Do(model::Create{.path = "/p/n", .if_not_exists = true}, std::move(as));
    EXPECT_TRUE(reply.ok());
    const auto& result = std::get<model::OperationResult>(reply.result);
    EXPECT_TRUE(result.existed);
    return result.stat;
  };
  EXPECT_EQ(create({kAnn}), model::Stat());
  EXPECT_NE(create({kBob}), model::Stat());
}

TEST_F(PermissionTest, OnlyAdminsSeePasswordHashes) {
  Create("/p", AclForAnn(model::kRead));
  const auto shown = [this](Identities as) {
    const Reply reply = Ask(model::GetAcl{"/p"}, std::move(as));
    return std::get<model::AclResult>(reply.result).acl[1].identity.id;
  };
  EXPECT_EQ(shown({kAnn}), "ann:x");
  EXPECT_EQ(shown({kBob}), "ann:hash");
  EXPECT_EQ(shown(kRoot), "ann:hash");
}

TEST_F(PermissionTest, ListHidesDetailsOfUnreadableChildren) {
  Create("/p", AclForAnn(model::kRead));
  Create("/p/hers", AclForAnn(model::kRead));
  Create("/p/his", AclForAnn(0));
  const Reply reply = Ask(model::List{.path = "/p", .with_stat = true, .with_data = true}, {kAnn});
  const auto& children = std::get<model::ListResult>(reply.result).children;
  ASSERT_EQ(children.size(), 2u);
  EXPECT_EQ(children[0].data, "data");
  EXPECT_TRUE(children[0].stat);
  EXPECT_EQ(children[1].name, "his");
  EXPECT_FALSE(children[1].data);
  EXPECT_FALSE(children[1].stat);
}

TEST_F(PermissionTest, WalkOmitsUnreadableNodes) {
  Create("/p", AclForAnn(model::kRead));
  Create("/p/hers", AclForAnn(model::kRead));
  Create("/p/his", AclForAnn(0));
  Create("/p/his/hers", AclForAnn(model::kRead));
  const Reply reply = Ask(model::Walk{.path = "/p"}, {kAnn});
  std::vector<std::string> paths;
  for (const auto& node : std::get<model::WalkResult>(reply.result).nodes) {
    paths.push_back(node.path);
  }
  EXPECT_EQ(paths, (std::vector<std::string>{"/p", "/p/hers", "/p/his/hers"}));
}

}  // namespace
}  // namespace pando::machine
