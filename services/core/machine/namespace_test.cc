// Namespaces: who gets in, their limits, and the commands that change them.
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "acl/membership.h"
#include "acl/read_filter.h"
#include "gmock/gmock.h"
#include "machine/testing/machine_fixture.h"
#include "model/limits.h"
#include "model/machine_version.h"

namespace pando::machine {
namespace {

class Namespace : public MachineFixture {
 protected:
  using Caller = std::vector<model::Identity>;
  using Reason = model::Reason;
  using Role = model::NamespaceRole;

  Namespace() {
    Do(model::SetMachineVersion{model::kNamespacesVersion});
    EXPECT_TRUE(Do(model::CreateNamespace{"/apps/shop"}).ok());
    Grant(reader_, Role::kRead);
    Grant(writer_, Role::kWrite);
    Grant(owner_, Role::kAdmin);
    Create("/apps/shop/key", "secret");
  }

  Reason Grant(const Caller& who, Role role, const std::string& top = "/apps/shop") {
    return Do(model::SetNamespaceRole{top, {who.back(), role}, true}).error.reason;
  }
  void Limit(int64_t model::NamespaceLimits::* limit, int64_t value) {
    model::SetNamespaceLimits set{"/apps/shop"};
    for (const auto each : model::kNamespaceLimits) set.limits.*each = each == limit ? value : -1;
    EXPECT_TRUE(Do(set).ok());
  }
  Applied By(const Caller& who, model::CommandBody body) {
    return Apply(
        {.stamp = {stamp_}, .identities = who, .session = session_, .body = std::move(body)});
  }
  Reason As(const Caller& who, model::CommandBody body) {
    return By(who, std::move(body)).reply.error.reason;
  }
  model::Reply Read(const Caller& who, model::QueryBody body) const {
    return machine_.Query({.identities = who, .session = session_, .body = std::move(body)});
  }
  model::Reply OpenAs(const Caller& who, std::string root = "", std::string name = "") {
    return By(who, model::OpenSession{10'000, std::string(32, 't'), model::Protocol::kGrpc,
                                      std::move(name), std::move(root)})
        .reply;
  }
  static model::SessionId IdOf(const model::Reply& opened) {
    return std::get<model::SessionResult>(opened.result).session;
  }
  const model::Namespace& shop() const { return *machine_.namespaces()->At("/apps/shop"); }

  const Caller reader_ = {{"ip", "10.0.0.1"}, {"sasl", "reader"}};
  const Caller writer_ = {{"ip", "10.0.0.1"}, {"sasl", "writer"}};
  const Caller owner_ = {{"ip", "10.0.0.2"}, {"sasl", "owner"}};
  const Caller outsider_ = {{"world", "anyone"}, {"ip", "10.0.0.3"}, {"sasl", "super"}};
};

TEST_F(Namespace, EachRoleIncludesTheOnesBefore) {
  const model::Create quota{.path = "/zookeeper/quota/apps/shop/zookeeper_limits",
                            .create_parents = true};
  const model::SetNamespaceRole grant{"/apps/shop", {{"sasl", "new"}, Role::kRead}};
  int level = 0;
  for (const Caller& who : {outsider_, reader_, writer_, owner_}) {
    SCOPED_TRACE(level);
    const auto from = [level](int needed) {
      return level >= needed ? Reason::kOk : Reason::kPermissionDenied;
    };
    EXPECT_EQ(Read(who, model::Get{"/apps/shop/key"}).error.reason, from(1));
    EXPECT_EQ(As(who, model::Transaction{.then_operations = {model::Get{"/apps/shop"}}}), from(1));
    EXPECT_EQ(machine_.MayRead(who, "/apps/shop/key"), level >= 1);
    EXPECT_EQ(As(who, model::Set{"/apps/shop/key", "x"}), from(2));
    EXPECT_EQ(As(who, model::Create{.path = "/apps/shop/", .sequential = true}), from(2));
    EXPECT_EQ(As(who, model::SetAcl{"/apps", model::OpenAcl(), {}, true}), from(2));
    EXPECT_EQ(As(who, grant), from(3));
    EXPECT_EQ(As(who, quota), from(3));
    EXPECT_EQ(As(who, model::Create{.path = "/zookeeper/quota/apps/zookeeper_limits",
                                    .create_parents = true}),
              from(3));
    ++level;
  }
}

TEST_F(Namespace, AclsStillApplyInside) {
  Create("/apps/shop/private", "", {.acl = {{model::kAllPermissions, writer_.back()}}});
  EXPECT_TRUE(Read(writer_, model::Get{"/apps/shop/private"}).ok());
  EXPECT_EQ(Read(owner_, model::Get{"/apps/shop/private"}).error.reason, Reason::kPermissionDenied);
}

TEST_F(Namespace, EndsAtItsTopNode) {
  EXPECT_EQ(As(outsider_, model::Create{.path = "/apps/shop2"}), Reason::kOk);
  EXPECT_EQ(As(outsider_, model::Create{.path = "/apps/shop-x"}), Reason::kOk);
  EXPECT_EQ(As(outsider_, model::Create{.path = "/apps/shop", .sequential = true}), Reason::kOk);
  const auto listed = std::get<model::ListResult>(
      Read(outsider_, model::List{.path = "/apps", .with_stat = true}).result);
  ASSERT_EQ(listed.children.size(), 4);
  EXPECT_EQ(listed.children[0].name, "shop");
  EXPECT_FALSE(listed.children[0].stat);
  EXPECT_TRUE(listed.children[1].stat);
}

TEST_F(Namespace, TopNodeGoesOnlyWithIt) {
  EXPECT_EQ(Delete("/apps", {}, true), Reason::kPermissionDenied);
  EXPECT_EQ(Do(model::RemoveNamespace{"/apps/shop"}).error.reason, Reason::kNotEmpty);
  EXPECT_EQ(Delete("/apps/shop/key"), Reason::kOk);
  EXPECT_EQ(Delete("/apps/shop"), Reason::kPermissionDenied);
  EXPECT_TRUE(Do(model::RemoveNamespace{"/apps/shop"}).ok());
  EXPECT_FALSE(Exists("/apps/shop"));
  EXPECT_EQ(Do(model::RemoveNamespace{"/apps/shop"}).error.reason, Reason::kNoNode);
}

TEST_F(Namespace, RemovalThatKeepsTheNodesIsAChangeInsideItFromVersion10On) {
  Do(model::SetMachineVersion{model::kNamespaceRemovalVersion - 1});
  By(identities_, model::RemoveNamespace{"/apps/shop", true});
  EXPECT_EQ(StatOf("/apps/shop").acl_version, 0);

  Do(model::SetMachineVersion{model::kNamespaceRemovalVersion});
  Do(model::CreateNamespace{"/apps/shop"});
  const model::NamespaceId id = shop().id;
  const Applied removed = By(identities_, model::RemoveNamespace{"/apps/shop", true});
  ASSERT_TRUE(removed.changes);
  ASSERT_EQ(removed.changes->changes.size(), 1u);
  const model::Change& change = removed.changes->changes.front();
  EXPECT_EQ(change.kind, model::ChangeKind::kAclChanged);
  EXPECT_EQ(change.space, id);
  EXPECT_EQ(change.stat.acl_version, 1);
}

TEST_F(Namespace, HistoryFollowsThePresentMembers) {
  Create("/old", "public");
  const model::Change before = By(writer_, model::Set{"/old", "x"}).changes->changes[0];
  const model::Change inside = By(writer_, model::Set{"/apps/shop/key", "x"}).changes->changes[0];
  const auto sees = [this](const Caller& who, const model::Change& change) {
    return acl::MaySee(*machine_.namespaces(), change, who);
  };
  EXPECT_TRUE(sees(outsider_, before));
  EXPECT_FALSE(sees(outsider_, inside));
  EXPECT_TRUE(sees(reader_, inside));

  EXPECT_EQ(Grant(reader_, Role::kNone), Reason::kOk);
  EXPECT_FALSE(sees(reader_, inside));
  Do(model::CreateNamespace{"/old"});
  EXPECT_FALSE(sees(outsider_, before));
  EXPECT_TRUE(acl::MaySeeName(*machine_.namespaces(), before, outsider_));

  // A new namespace at the same path is another one.
  Do(model::RemoveNamespace{"/apps/shop", true});
  EXPECT_TRUE(Read(outsider_, model::Get{"/apps/shop/key"}).ok());
  EXPECT_FALSE(sees(outsider_, inside));
  Do(model::CreateNamespace{"/apps/shop"});
  Grant(outsider_, Role::kAdmin);
  EXPECT_FALSE(sees(outsider_, inside));
  EXPECT_FALSE(acl::MaySeeName(*machine_.namespaces(), inside, outsider_));
  EXPECT_TRUE(sees(identities_, inside));
}

TEST_F(Namespace, ScansAreFiltered) {
  for (const auto& [who, sees] : {std::pair(reader_, true), std::pair(outsider_, false)}) {
    acl::ReadFilter filter(who);
    const codec::KeyRange range = codec::AclRange();
    for (auto at = records_.lower_bound(range.begin); at->first < range.end; ++at) {
      const model::RecordWrite record{at->first, at->second};
      EXPECT_TRUE(acl::IsAcl(record) && filter.Add(record));
    }
    EXPECT_EQ(filter.Find(0, "/apps/shop/key") != nullptr, sees);
    EXPECT_NE(filter.Find(0, "/apps/shop2"), nullptr);
  }
}

TEST_F(Namespace, RefusesBadTopsLimitsAndMembers) {
  session_ = Open();
  Create("/e", "", {.kind = model::NodeKind::kEphemeral});
  Create("/c", "", {.kind = model::NodeKind::kContainer});
  for (const char* top :
       {"/", "/zookeeper", "/zookeeper/x", "/apps", "/apps/shop/x", "/e", "/e/x", "/c"}) {
    EXPECT_EQ(Do(model::CreateNamespace{top}).error.reason, Reason::kInvalidArgument) << top;
  }
  EXPECT_EQ(Do(model::CreateNamespace{"/a/"}).error.reason, Reason::kInvalidPath);
  EXPECT_EQ(Do(model::CreateNamespace{"/apps/shop"}).error.reason, Reason::kNodeExists);
  EXPECT_EQ(Do(model::CreateNamespace{"/a", {.nodes_max = -1}}).error.reason,
            Reason::kInvalidArgument);
  EXPECT_FALSE(Exists("/a"));
  EXPECT_EQ(Grant({{"digest", "ann"}}, Role::kRead), Reason::kInvalidAcl);
  EXPECT_EQ(Grant({{"super", ""}}, Role::kRead), Reason::kInvalidAcl);
  EXPECT_EQ(Grant({{"auth", ""}}, Role::kRead), Reason::kInvalidArgument);
  EXPECT_EQ(Grant(outsider_, Role::kNone), Reason::kInvalidArgument);
  EXPECT_EQ(Grant(outsider_, Role::kRead, "/apps"), Reason::kNoNode);
}

TEST_F(Namespace, MembersAndNamespacesAreLimited) {
  const auto apply = [this](model::CommandBody body) {
    return machine_.Apply(model::Revision(++revision_), {.body = std::move(body)})
        .reply.error.reason;
  };
  for (size_t i = shop().members.size(); i <= model::kAclEntriesMax; ++i) {
    EXPECT_EQ(apply(model::SetNamespaceRole{
                  "/apps/shop", {{"sasl", std::to_string(i)}, Role::kRead}, true}),
              i < model::kAclEntriesMax ? Reason::kOk : Reason::kTooLarge);
  }
  for (size_t i = 1; i <= model::kNamespacesMax; ++i) {
    EXPECT_EQ(apply(model::CreateNamespace{"/n" + std::to_string(i)}),
              i < model::kNamespacesMax ? Reason::kOk : Reason::kQuotaExceeded);
  }
  EXPECT_EQ(machine_.namespaces()->Of("/n10/x")->path, "/n10");
  EXPECT_EQ(machine_.namespaces()->Of("/n1000/x"), nullptr);
}

TEST_F(Namespace, MissingParentsKeepTheTreeClosed) {
  Do(model::SetAcl{"/", {{model::kRead, {"world", "anyone"}}}});
  Do(model::CreateNamespace{"/teams/a"});
  Grant(writer_, Role::kWrite, "/teams/a");
  EXPECT_EQ(As(writer_, model::Create{.path = "/teams/b"}), Reason::kPermissionDenied);
  EXPECT_EQ(As(writer_, model::Create{.path = "/teams/a/b"}), Reason::kOk);
}

TEST_F(Namespace, SizesHoldAtTheirLimits) {
  Limit(&model::NamespaceLimits::nodes_max, 4);
  Limit(&model::NamespaceLimits::bytes_max, 10);
  EXPECT_EQ(Create("/apps/shop/a/b/c", "", {.create_parents = true}), Reason::kQuotaExceeded);
  EXPECT_EQ(Create("/apps/shop/a/b", "12345", {.create_parents = true}), Reason::kQuotaExceeded);
  EXPECT_EQ(Create("/apps/shop/a/b", "1234", {.create_parents = true}), Reason::kOk);
  EXPECT_EQ(Set("/apps/shop/key", "secret!"), Reason::kQuotaExceeded);
  EXPECT_THAT(
      Do(model::Create{.path = "/zookeeper/quota/apps/shop", .create_parents = true}).error.detail,
      testing::HasSubstr("the namespace /apps/shop may have 4 nodes"));
  Limit(&model::NamespaceLimits::bytes_max, 1);
  EXPECT_EQ(Set("/apps/shop/key", "less"), Reason::kOk);
  EXPECT_EQ(Create("/apps/other", "not counted"), Reason::kOk);
}

TEST_F(Namespace, SessionsCountFromTheirFirstUse) {
  Limit(&model::NamespaceLimits::sessions_max, 3);
  EXPECT_EQ(OpenAs(outsider_, "/apps/shop").error.reason, Reason::kPermissionDenied);
  const model::SessionId rooted = IdOf(OpenAs(reader_, "/apps/shop/below"));
  const model::SessionId writes = IdOf(OpenAs(writer_));
  const model::SessionId reads = IdOf(OpenAs(reader_));
  const model::SessionId late = IdOf(OpenAs(writer_));
  session_ = late;
  EXPECT_EQ(As(outsider_, model::Set{"/apps/shop/key"}), Reason::kPermissionDenied);
  EXPECT_EQ(As(outsider_, model::JoinNamespace{shop().id}), Reason::kPermissionDenied);
  session_ = writes;
  EXPECT_EQ(As(writer_, model::Set{"/apps/shop/key"}), Reason::kOk);
  session_ = reads;
  EXPECT_TRUE(machine_.MustJoin(shop(), reads, reader_));
  EXPECT_EQ(As(reader_, model::JoinNamespace{shop().id}), Reason::kOk);
  EXPECT_TRUE(Read(reader_, model::Get{"/apps/shop/key"}).ok());
  EXPECT_EQ(machine_.SessionsOf(shop().id), 3);

  session_ = late;
  EXPECT_EQ(As(writer_, model::Set{"/apps/shop/key"}), Reason::kQuotaExceeded);
  EXPECT_EQ(Read(writer_, model::Get{"/apps/shop/key"}).error.reason, Reason::kQuotaExceeded);
  EXPECT_EQ(OpenAs(writer_, "/apps/shop").error.reason, Reason::kQuotaExceeded);
  EXPECT_EQ(As(writer_, model::Create{.path = "/elsewhere"}), Reason::kOk);
  EXPECT_EQ(As(identities_, model::Set{"/apps/shop/key"}), Reason::kOk);
  Do(model::ExpireSessions{{rooted}});
  EXPECT_EQ(As(writer_, model::Set{"/apps/shop/key"}), Reason::kOk);
}

TEST_F(Namespace, ListShowsEachCallerItsOwn) {
  Do(model::CreateNamespace{"/apps/blog"});
  const auto list = [this](const Caller& who, bool by_administrator = false) {
    const model::Reply reply =
        Read(who, model::ListNamespaces{.by_administrator = by_administrator});
    return std::get<model::NamespacesResult>(reply.result).namespaces;
  };
  EXPECT_THAT(list(outsider_), testing::IsEmpty());
  EXPECT_EQ(list(outsider_, true).size(), 2);
  ASSERT_EQ(list(writer_).size(), 1);
  EXPECT_THAT(list(writer_)[0].space.members, testing::IsEmpty());
  EXPECT_EQ(list(writer_)[0].usage, (model::Usage{2, 6}));
  EXPECT_EQ(list(owner_)[0].space.members.size(), 3);
  EXPECT_EQ(Read(outsider_, model::ListNamespaces{"/apps/shop"}).error.reason,
            Reason::kPermissionDenied);
}

TEST_F(Namespace, SessionsAndChangesNameTheirClient) {
  EXPECT_FALSE(OpenAs(writer_, "", std::string(model::kClientNameBytesMax + 1, 'n')).ok());
  EXPECT_FALSE(OpenAs(writer_, "", "\xff").ok());
  EXPECT_TRUE(OpenAs(owner_, "", std::string(model::kClientNameBytesMax, 'n')).ok());
  session_ = IdOf(OpenAs({{"ip", "10.0.0.1"}}, "", "till-7"));
  Caller later = writer_;
  later.push_back({"digest", "ann:HASH"});
  As(later, model::IdentifySession{});
  EXPECT_EQ(machine_.SessionsOf(later.back()), 1);

  stamp_ = 5'000;
  const auto batch = By(later, model::Set{"/apps/shop/key", "new"}).changes;
  EXPECT_EQ(batch->author,
            (model::Author{"ip:10.0.0.1 sasl:writer digest:ann", session_, "till-7"}));
  EXPECT_EQ(batch->time.ms, 5'000);
  EXPECT_EQ(batch->changes[0].previous->data.view(), "secret");

  As(later, model::Create{.path = "/apps/shop/e", .kind = model::NodeKind::kEphemeral});
  const auto shown =
      std::get<model::InspectedSessions>(Ask(model::InspectSessions{.only = session_}).result);
  EXPECT_EQ(shown.sessions[0].client.name, "till-7");
  EXPECT_THAT(shown.sessions[0].namespaces, testing::ElementsAre("/apps/shop"));
  EXPECT_THAT(shown.sessions[0].ephemerals, testing::ElementsAre("/apps/shop/e"));
  EXPECT_TRUE(std::get<model::InspectedSessions>(Ask(model::InspectSessions{.page_size = 1}).result)
                  .has_more);

  const model::ExpireSessions expire{{std::exchange(session_, {})}};
  const auto ended = By({}, expire).changes;
  EXPECT_EQ(ended->author, model::Author());
  EXPECT_EQ(ended->changes[0].space, shop().id);
  EXPECT_EQ(machine_.SessionsOf(later.back()), 0);
}

TEST_F(Namespace, ACommandKeepsFewPreviousValues) {
  model::Transaction transaction;
  const std::string half(model::kPreviousBytesMax / 2, 'x');
  Create("/big", half);
  for (const std::string& data : {half, std::string("1"), std::string("2")}) {
    transaction.then_operations.emplace_back(model::Set{"/big", data});
  }
  const auto batch = By(writer_, transaction).changes;
  EXPECT_TRUE(batch->changes[1].previous);
  EXPECT_FALSE(batch->changes[2].previous);
}

TEST_F(Namespace, ADeletedValueOutlivesItsNode) {
  const auto value = [](char c) { return std::string(5'000, c); };
  const auto deleted = [](const Applied& applied) {
    return applied.changes->changes.back().previous.value().data.view();
  };
  Create("/a", value('a'));
  Create("/b", value('b'));
  model::Transaction failing;
  failing.then_operations = {model::Delete{"/a"}, model::Delete{"/missing"}};
  EXPECT_FALSE(By(writer_, failing).reply.ok());
  model::Transaction untouched;
  untouched.then_operations = {model::Delete{"/a"}};
  const Applied first = By(writer_, untouched);
  model::Transaction written;
  written.then_operations = {model::Set{"/b", value('B')}, model::Delete{"/b"}};
  const Applied second = By(writer_, written);
  Create("/c", value('c'));
  const Applied third = By(writer_, model::Delete{"/c"});
  Create("/d", value('d'));  // would take the memory of a node that was freed
  EXPECT_EQ(deleted(first), value('a'));
  EXPECT_EQ(deleted(second), value('B'));
  EXPECT_EQ(deleted(third), value('c'));
}

TEST_F(Namespace, TheParentsAclGuardsTheTopNodeUntilTheUpgrade) {
  const model::CreateNamespace owned{.top = "/owned", .members_own_top_node = true};
  Do(model::SetAcl{.path = "/apps", .acl = {{model::kRead, {"world", "anyone"}}}});
  Do(model::SetMachineVersion{model::kOwnedTopNodeVersion - 1});
  EXPECT_EQ(As(writer_, model::Create{.path = "/apps/shop"}), Reason::kPermissionDenied);
  EXPECT_EQ(Do(owned).error.reason, Reason::kInvalidArgument);
  Do(model::SetMachineVersion{model::kOwnedTopNodeVersion});
  EXPECT_EQ(As(writer_, model::Create{.path = "/apps/shop"}), Reason::kNodeExists);
  EXPECT_TRUE(Do(owned).ok());
}

using BeforeNamespaces = MachineFixture;

TEST_F(BeforeNamespaces, NoNewRecordIsWritten) {
  Do(model::SetMachineVersion{model::kNamespacesVersion - 1});
  session_ = Open();
  Do(model::AttachSession{session_});
  Do(model::IdentifySession{});
  EXPECT_EQ(Do(model::CreateNamespace{"/a"}).error.reason, model::Reason::kInvalidArgument);
  EXPECT_EQ(records_.begin()->first[0], static_cast<char>(codec::RecordKind::kScalar));
}

}  // namespace
}  // namespace pando::machine
