#include "admission/tree_reserve.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "acl/permission.h"
#include "admission/checks.h"
#include "admission/session_room.h"
#include "model/admin_records.h"
#include "model/limits.h"
#include "model/machine_version.h"

namespace pando::admission {
namespace {

using model::NodeKind;
using model::Reason;

// Two applications without limits share a tree. Each command is applied if it is admitted.
class SharedTreeTest : public testing::Test {
 protected:
  static constexpr uint64_t kTreeBytesMax = 4 * model::kMiB;

  SharedTreeTest() {
    Apply({.body = model::SetMachineVersion{model::kNewestVersion}});
    Apply({.body = model::Bootstrap{model::ClusterId(5)}});
    for (const auto& [top, member] : {std::pair("/blog", blog_), std::pair("/shop", shop_)}) {
      Apply({.body = model::CreateNamespace{.top = top,
                                            .members = {{member, model::NamespaceRole::kWrite}}}});
    }
    EXPECT_EQ(Send(shop_, open_), Reason::kOk);
    session_ = model::SessionId(revision_);
  }

  void Apply(const model::Command& command) {
    const machine::Applied applied = machine_.Apply(model::Revision(++revision_), command);
    EXPECT_TRUE(applied.reply.ok()) << applied.reply.error.detail;
    reserve_.OnApplied(machine_, applied.changes.get(), kTreeBytesMax);
  }
  Reason Check(const model::Command& command) {
    return Admit(command, model::kMiB, machine_, {.bytes_max = kTreeBytesMax, .reserve = &reserve_},
                 &admitted_)
        .reason;
  }
  Reason Send(const model::Identity& caller, model::CommandBody body) {
    const model::Command command{.identities = {caller}, .session = session_, .body = body};
    const Reason reason = Check(command);
    if (reason == Reason::kOk) Apply(command);
    return reason;
  }
  // Creates nodes, and then ever smaller ones, until even an empty one is refused.
  void Fill(const model::Identity& caller, const std::string& prefix,
            NodeKind kind = NodeKind::kPersistent) {
    for (const size_t bytes : {100'000u, 1'000u, 0u}) {
      const model::Create create{prefix, std::string(bytes, 'x'), kind, /*sequential=*/true};
      while (Send(caller, create) == Reason::kOk)
        ASSERT_LT(machine_.tree_bytes(), 2 * kTreeBytesMax);
    }
  }
  static model::Create Lock(std::string path) {
    return {.path = std::move(path), .kind = NodeKind::kEphemeral, .create_parents = true};
  }
  model::SetAcl NewAcl(std::string path) const {
    return {std::move(path), {{31, blog_}, {31, shop_}, {1, {"sasl", absl::StrCat(revision_)}}}};
  }

  const model::Identity blog_{"sasl", "blog"};
  const model::Identity shop_{"sasl", "shop"};
  const model::OpenSession open_{10'000, std::string(32, 't')};
  machine::Machine machine_;
  TreeReserve reserve_;
  Admitted admitted_;
  uint64_t revision_ = 0;
  model::SessionId session_;
};

TEST_F(SharedTreeTest, NoWriteOfOneNamespaceTakesTheRoomOfAnother) {
  ASSERT_EQ(Send(shop_, model::Create{"/shop/large", std::string(model::kMiB, 'x')}), Reason::kOk);
  Fill(blog_, "/blog/" + std::string(2'000, 'n'));
  Fill(blog_, "/blog/n");
  Fill(blog_, "/blog/e", NodeKind::kEphemeral);
  Fill(blog_, "/outside", NodeKind::kEphemeral);
  EXPECT_LE(machine_.tree_bytes(), kTreeBytesMax + ReserveBytes(kTreeBytesMax) * 2 / 3);
  EXPECT_EQ(Check({.identities = {blog_}, .body = Lock("/shop/a")}), Reason::kQuotaExceeded);
  EXPECT_EQ(Send(shop_, model::Create{"/shop/order", std::string(200, 'x')}), Reason::kOk);
  EXPECT_EQ(Send(shop_, Lock("/shop/locks/orders/a")), Reason::kOk);
}

TEST_F(SharedTreeTest, LocksOutlastOtherWritesAndAclsOutlastLocks) {
  Fill(blog_, "/blog/n");
  EXPECT_EQ(Send(blog_, Lock("/blog/locks/a")), Reason::kOk);
  EXPECT_EQ(Send(blog_, model::Set{"/blog/locks/a", std::string(100, 'x')}), Reason::kOk);
  EXPECT_EQ(Send(blog_, model::Set{"/blog", std::string(1'000, 'x')}), Reason::kQuotaExceeded);
  Fill(blog_, "/blog/e", NodeKind::kEphemeral);
  EXPECT_EQ(Send(blog_, NewAcl("/blog")), Reason::kOk);
}

TEST_F(SharedTreeTest, ReleasedLocksGiveTheirRoomBack) {
  Fill(blog_, "/blog/n");
  for (int i = 0; i < 10'000; ++i) {
    ASSERT_EQ(Send(shop_, Lock("/shop/lock")), Reason::kOk) << i;
    ASSERT_EQ(Send(shop_, model::Delete{"/shop/lock"}), Reason::kOk);
  }
}

TEST_F(SharedTreeTest, ATransactionCannotSpendTheRoomOfOneNamespaceInAnother) {
  Fill(blog_, "/blog/n");
  const model::Transaction both{
      .then_operations = {model::Create{"/shop/a"}, model::Create{"/blog/a"}}};
  EXPECT_EQ(Check({.identities = {blog_, shop_}, .body = both}), Reason::kQuotaExceeded);
}

TEST_F(SharedTreeTest, CommandsCountUntilTheyAreApplied) {
  Fill(blog_, "/blog/n");
  const model::Command create{.identities = {shop_},
                              .body = model::Create{"/shop/a", std::string(50'000, 'x')}};
  ASSERT_EQ(Check(create), Reason::kOk);
  reserve_.OnNumbered(admitted_.reserve_of.value(), model::SourceNumber(7), admitted_.growth);
  reserve_.ForgetApplied(model::SourceNumber(7));
  EXPECT_EQ(Check(create), Reason::kQuotaExceeded);
  reserve_.ForgetApplied(model::SourceNumber(8));
  EXPECT_EQ(Check(create), Reason::kOk);
}

TEST_F(SharedTreeTest, AdministratorsShutAClientOutWhenAllRoomIsUsedUp) {
  Fill(blog_, "/blog/n");
  Fill(blog_, "/outside", NodeKind::kEphemeral);
  for (int i = 0; Send(blog_, NewAcl(absl::StrFormat("/blog/n%010d", i))) == Reason::kOk; ++i) {
    ASSERT_LT(machine_.tree_bytes(), kTreeBytesMax + ReserveBytes(kTreeBytesMax));
  }
  session_ = {};
  EXPECT_EQ(Send(acl::kSuper, NewAcl("/blog")), Reason::kOk);
  EXPECT_EQ(Send(acl::kSuper, model::Create{.path = std::string(model::kWithdrawalsPath),
                                            .data = std::string(500'000, 'x'),
                                            .create_parents = true}),
            Reason::kOk);
  EXPECT_EQ(Send(acl::kSuper, model::SetNamespaceRole{"/blog", {blog_}, true}), Reason::kOk);
  EXPECT_EQ(Send(acl::kSuper, model::Delete{"/blog/n0000000000"}), Reason::kOk);
  EXPECT_EQ(Send(acl::kSuper, model::Create{"/more"}), Reason::kQuotaExceeded);
}

TEST_F(SharedTreeTest, LeakedSessionsLeaveRoomForTheSessionsOfOthersAndForDeletions) {
  Fill(blog_, "/blog/n");
  const model::Identity blogs_address{"ip", "10.0.0.1"};
  const model::Command leak{.identities = {blog_, blogs_address}, .body = open_};
  while (Check(leak) == Reason::kOk) {
    Apply(leak);
    ASSERT_LT(machine_.session_bytes(), 17 * model::kMiB);
  }
  EXPECT_EQ(Check({.identities = {blog_, {"digest", "new:hash"}}, .body = open_}),
            Reason::kOverloaded);
  EXPECT_EQ(Check({.identities = {blogs_address}, .body = open_}), Reason::kOverloaded);
  EXPECT_EQ(Check({.identities = {{"ip", "10.0.0.2"}}, .body = open_}), Reason::kOk);
  EXPECT_EQ(Check({.identities = {shop_, blogs_address}, .body = open_}), Reason::kOk);

  // The second request of a session needs room, because the reply to the first is still kept.
  model::Command write{.identities = {blog_},
                       .session = model::SessionId(revision_),
                       .request = model::RequestId(1),
                       .body = model::Set{"/blog"}};
  Apply(write);
  write.request = model::RequestId(2);
  EXPECT_EQ(Check(write), Reason::kOverloaded);
  write.body = model::Delete{"/blog/n0000000000"};
  EXPECT_EQ(Check(write), Reason::kOk);
}

TEST_F(SharedTreeTest, TheLastSessionsOfTheEnsembleAreForCallersThatHaveFew) {
  const auto opens = [this](const model::Identity& caller) {
    return Admit({.identities = {caller}, .body = open_}, 0, machine_,
                 {.bytes_max = UINT64_MAX / 2})
        .ok();
  };
  const model::Command leak{.identities = {blog_}, .body = open_};
  while (machine_.sessions().size() < model::kSessionsMax - kSessionsOfSmallCallers - 1)
    Apply(leak);
  EXPECT_TRUE(opens(blog_));
  Apply(leak);
  EXPECT_FALSE(opens(blog_));
  EXPECT_TRUE(opens(shop_));
}

}  // namespace
}  // namespace pando::admission
