#include "admission/checks.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <limits>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "codec/record.h"
#include "model/limits.h"
#include "model/machine_version.h"
#include "model/withdrawal.h"

namespace pando::admission {
namespace {

using model::Reason;

class AdmissionTest : public testing::Test {
 protected:
  AdmissionTest() {
    Apply(model::SetMachineVersion{model::kNewestVersion});
    Apply(model::Bootstrap{model::ClusterId(5)});
  }

  void Apply(model::CommandBody body) {
    model::Command command;
    command.body = std::move(body);
    ASSERT_TRUE(machine_.Apply(model::Revision(++revision_), command).reply.ok());
  }
  Reason ReasonFor(model::CommandBody body, std::vector<model::Identity> identities = {}) const {
    model::Command command;
    command.identities = std::move(identities);
    command.body = std::move(body);
    return Admit(command, /*value_bytes_max=*/100, machine_).reason;
  }
  // Creates `count` nodes at the given depth, each below a top-level node of its own.
  static model::Transaction Deep(size_t count, size_t depth) {
    model::Transaction transaction;
    for (size_t i = 0; i < count; ++i) {
      std::string path = absl::StrCat("/", i);
      for (size_t j = 1; j < depth; ++j) path += "/a";
      transaction.then_operations.emplace_back(model::Create{.path = path, .create_parents = true});
    }
    return transaction;
  }

  machine::Machine machine_;
  uint64_t revision_ = 0;
};

TEST_F(AdmissionTest, LimitsThePathsOfMissingParents) {
  const auto below_long_names = [](size_t count) {
    model::Transaction transaction = Deep(count, 201);
    for (model::Operation& operation : transaction.then_operations) {
      std::get<model::Create>(operation).path.insert(1, std::string(13'000, 'p'));
    }
    return transaction;
  };
  EXPECT_EQ(ReasonFor(below_long_names(3)), Reason::kOk);
  EXPECT_EQ(ReasonFor(below_long_names(4)), Reason::kTooLarge);
}

TEST_F(AdmissionTest, AnOutsidersMissingParentsDoNotShowWhatExists) {
  Apply(model::CreateNamespace{"/shop"});
  Apply(model::SetNamespaceRole{"/shop", {{"sasl", "ann"}, model::NamespaceRole::kWrite}, true});
  model::Transaction probe = Deep(model::kRecursiveNodesMax / 100, 101);
  probe.then_operations.emplace_back(model::Create{.path = "/shop/x", .create_parents = true});
  EXPECT_EQ(ReasonFor(probe, {{"sasl", "ann"}}), Reason::kOk);
  EXPECT_EQ(ReasonFor(probe), Reason::kTooLarge);
}

TEST_F(AdmissionTest, RejectsValuesOverLimit) {
  EXPECT_EQ(ReasonFor(model::Set{.path = "/a", .data = std::string(100, 'x')}), Reason::kOk);
  EXPECT_EQ(ReasonFor(model::Set{.path = "/a", .data = std::string(101, 'x')}), Reason::kTooLarge);
  model::Transaction transaction;
  transaction.else_operations.emplace_back(
      model::Create{.path = "/a", .data = std::string(101, 'x')});
  EXPECT_EQ(ReasonFor(transaction), Reason::kTooLarge);
}

TEST_F(AdmissionTest, LimitsNumberOfMissingParents) {
  EXPECT_EQ(ReasonFor(Deep(100, 101)), Reason::kOk);
  EXPECT_EQ(ReasonFor(Deep(101, 101)), Reason::kTooLarge);
  EXPECT_EQ(ReasonFor(Deep(4'096, 256)), Reason::kTooLarge);
  // An import: many nodes, few parents.
  model::Transaction import;
  for (size_t i = 0; i < 4'096; ++i) {
    import.then_operations.emplace_back(
        model::Create{.path = absl::StrCat("/a/b/c/d/e/", i), .create_parents = true});
  }
  EXPECT_EQ(ReasonFor(import), Reason::kOk);
  // Existing parents do not count.
  for (size_t i = 0; i < 101; ++i) Apply(model::Create{.path = absl::StrCat("/", i)});
  EXPECT_EQ(ReasonFor(Deep(101, 100)), Reason::kOk);
}

TEST_F(AdmissionTest, ProtectsZooKeeperNodes) {
  for (const char* path : {"/zookeeper", "/zookeeper/quota"}) {
    EXPECT_EQ(ReasonFor(model::Delete{.path = path, .recursive = true}), Reason::kPermissionDenied);
    EXPECT_EQ(ReasonFor(model::Delete{.path = path}, {{"super", ""}}), Reason::kOk);
    EXPECT_EQ(ReasonFor(model::Create{.path = path, .kind = model::NodeKind::kEphemeral}),
              Reason::kPermissionDenied);
    EXPECT_EQ(ReasonFor(model::Create{.path = path}), Reason::kOk);
  }
  EXPECT_EQ(ReasonFor(model::Delete{.path = "/zookeeper/quota/a", .recursive = true}), Reason::kOk);
}

TEST_F(AdmissionTest, TheSizeCountsTransactionData) {
  model::Transaction transaction;
  for (int i = 0; i < 3; ++i) {
    transaction.then_operations.emplace_back(
        model::Set{.path = "/a", .data = std::string(1'000, 'x')});
  }
  Admitted admitted;
  ASSERT_TRUE(Admit({.body = transaction}, 1'000, machine_, {}, &admitted).ok());
  EXPECT_GT(admitted.bytes, 3'000u);
  EXPECT_LT(admitted.bytes, 5'000u);
}

TEST_F(AdmissionTest, RefusesToFinalizeAMoveThatDoesNotExist) {
  EXPECT_EQ(ReasonFor(model::FinalizeMove{}), Reason::kInvalidArgument);
}

TEST_F(AdmissionTest, ClampsSessionTimeouts) {
  const auto granted = [](int64_t timeout_ms) {
    model::CommandBody open = model::OpenSession{timeout_ms};
    model::CommandBody reattach = model::ReattachSession{model::SessionId(1), timeout_ms};
    ClampSessionTimeout(&open);
    ClampSessionTimeout(&reattach);
    EXPECT_EQ(std::get<model::OpenSession>(open).timeout_ms,
              std::get<model::ReattachSession>(reattach).timeout_ms);
    return std::get<model::OpenSession>(open).timeout_ms;
  };
  EXPECT_EQ(granted(-1), model::kSessionTimeoutMsHardMin);
  EXPECT_EQ(granted(INT64_MAX), model::kSessionTimeoutMsHardMax);
  EXPECT_EQ(granted(200), 200);
  EXPECT_EQ(granted(3'600'000), 3'600'000);
}

TEST_F(AdmissionTest, LimitsOperationsAndCompares) {
  model::Transaction transaction;
  transaction.compares.resize(model::kTransactComparesMax);
  transaction.else_operations.resize(model::kTransactOperationsMax, model::Check{"/"});
  EXPECT_EQ(ReasonFor(transaction), Reason::kOk);
  transaction.compares.emplace_back();
  EXPECT_EQ(ReasonFor(transaction), Reason::kTooLarge);
  transaction.compares.pop_back();
  transaction.else_operations.emplace_back();
  EXPECT_EQ(ReasonFor(transaction), Reason::kTooLarge);
}

TEST_F(AdmissionTest, LimitsAclsAsTheNodesGetThem) {
  std::vector<model::Identity> identities;
  for (size_t i = 0; i < 64; ++i)
    identities.push_back({"x509", absl::StrCat(i, std::string(99, 'x'))});
  model::Create create{.path = "/a", .acl = {{1, {"auth", ""}}, {2, {"auth", ""}}}};
  EXPECT_EQ(ReasonFor(create, identities), Reason::kOk);
  EXPECT_EQ(ReasonFor(model::Transaction{.then_operations = {300, create}}, identities),
            Reason::kOk);
  EXPECT_EQ(ReasonFor(model::Transaction{.then_operations = {320, create}}, identities),
            Reason::kTooLarge);
  create.acl.push_back({1, {"world", "anyone"}});
  EXPECT_EQ(ReasonFor(create, identities), Reason::kInvalidAcl);
  EXPECT_EQ(ReasonFor(create), Reason::kOk) << "the machine refuses it, in ZooKeeper's order";
}

TEST_F(AdmissionTest, DropsRepeatedAclEntries) {
  const model::AclEntry read{1, {"world", "anyone"}};
  const model::AclEntry all{31, {"world", "anyone"}};
  model::Acl acl(95'000, read);
  acl.resize(190'000, all);
  model::CommandBody body = model::Transaction{.else_operations = {model::SetAcl{"/", acl}}};
  DropRepeatedAclEntries(&body);
  EXPECT_EQ(std::get<model::SetAcl>(std::get<model::Transaction>(body).else_operations[0]).acl,
            (model::Acl{read, all}));
}

TEST_F(AdmissionTest, LeavesInvalidPathsToTheMachine) {
  EXPECT_EQ(ReasonFor(Deep(1, 1'000'000)), Reason::kOk);
  EXPECT_EQ(ReasonFor(model::Create{.path = "a", .create_parents = true}), Reason::kOk);
}

TEST_F(AdmissionTest, FullDiskAcceptsSessionsAndWritesThatProtect) {
  model::Transaction transaction{.then_operations = {model::Delete{"/a"}, model::Check{"/b"}},
                                 .else_operations = {model::Get{"/a"}}};
  for (const model::CommandBody& body : std::vector<model::CommandBody>{
           model::OpenSession{}, model::AttachSession{}, model::ReattachSession{},
           model::CloseSession{}, model::ExpireSessions{}, model::Delete{}, model::SetAcl{},
           transaction,
           model::Transaction{
               .then_operations = {model::Set{std::string(model::kWithdrawalsPath)}}}}) {
    EXPECT_TRUE(IsAcceptedOnFullDisk(body)) << body.index();
  }
  transaction.else_operations.emplace_back(model::Set{});
  for (const model::CommandBody& body :
       std::vector<model::CommandBody>{model::Create{}, model::Set{}, transaction}) {
    EXPECT_FALSE(IsAcceptedOnFullDisk(body)) << body.index();
  }
}

// --- The limit of the tree --------------------------------------------------------------------

class TreeLimitTest : public AdmissionTest {
 protected:
  TreeLimitTest() { Apply(model::Create{.path = "/a", .data = std::string(50, 'x')}); }
  Reason WithRoom(int64_t room, const model::Command& command, uint64_t reserved = 0) {
    const uint64_t bytes_max = machine_.counts().tree_bytes + static_cast<uint64_t>(room);
    return Admit(command, 100, machine_, {bytes_max, reserved}, &admitted_).reason;
  }

  const model::OpenSession open_{10'000, std::string(32, 't')};
  Admitted admitted_;
};

TEST_F(TreeLimitTest, RefusesGrowthBeyondLimit) {
  const model::Command create{.body = model::Create{.path = "/b"}};
  ASSERT_EQ(WithRoom(1'000, create), Reason::kOk);
  const auto needed = static_cast<int64_t>(admitted_.growth);
  EXPECT_EQ(WithRoom(needed, create), Reason::kOk);
  EXPECT_EQ(WithRoom(needed - 1, create), Reason::kQuotaExceeded);
  EXPECT_EQ(WithRoom(needed, create, /*reserved=*/1), Reason::kQuotaExceeded);
  EXPECT_EQ(WithRoom(0, {.body = model::Set{"/a", std::string(100, 'x')}}), Reason::kQuotaExceeded);
}

TEST_F(TreeLimitTest, TreeOverLimitAcceptsWhatDoesNotGrowIt) {
  for (const model::CommandBody& body : std::vector<model::CommandBody>{
           model::Delete{"/a"}, model::Set{"/a", std::string(50, 'y')}, model::Create{"/a"}, open_,
           model::SetAcl{"/a", model::OpenAcl()}}) {
    EXPECT_EQ(WithRoom(-100, {.body = body}), Reason::kOk) << body.index();
  }
}

TEST_F(TreeLimitTest, FullTreeAcceptsATransactionThatFreesWhatItAdds) {
  const std::string data(50, 'y');
  Apply(
      model::Create{.path = "/dir/large", .data = std::string(1'000, 'x'), .create_parents = true});
  const auto when_full = [this](std::vector<model::Operation> then, uint64_t reserved = 0) {
    return WithRoom(0, {.body = model::Transaction{.then_operations = std::move(then)}}, reserved);
  };
  const model::Create other{"/b", data};
  const model::Delete del{"/a"};
  const model::Delete all{.path = "/dir", .recursive = true};
  EXPECT_EQ(when_full({other, del}), Reason::kOk);
  EXPECT_EQ(when_full({model::Set{"/dir/large", ""}, other}), Reason::kOk);
  EXPECT_EQ(when_full({all, model::Create{"/dir"}, other}), Reason::kOk);
  EXPECT_EQ(when_full({del, del, other, model::Create{"/c", data}}), Reason::kQuotaExceeded);
  EXPECT_EQ(when_full({del, model::Create{"/a", data}, other}), Reason::kQuotaExceeded);
  EXPECT_EQ(when_full({model::Delete{"/missing"}, other}), Reason::kQuotaExceeded);
  EXPECT_EQ(when_full({del, other}, machine_.counts().tree_bytes), Reason::kQuotaExceeded);
  EXPECT_EQ(WithRoom(0, {.body = model::Transaction{.then_operations = {del},
                                                    .else_operations = {other}}}),
            Reason::kQuotaExceeded);
  const TreeBudget lowered{.bytes_max = 1, .initial_bytes = machine_.counts().tree_bytes};
  EXPECT_TRUE(
      Admit({.body = model::Transaction{.then_operations = {del, other}}}, 100, machine_, lowered)
          .ok());
}

TEST_F(TreeLimitTest, RetryOfAppliedRequestIsAdmitted) {
  Apply(open_);
  model::Command create{.session = model::SessionId(revision_),
                        .request = model::RequestId(1),
                        .body = model::Create{.path = "/q", .sequential = true}};
  ASSERT_TRUE(machine_.Apply(model::Revision(++revision_), create).reply.ok());
  EXPECT_EQ(WithRoom(0, create), Reason::kOk);
  create.request = model::RequestId(2);
  EXPECT_EQ(WithRoom(0, create), Reason::kQuotaExceeded);
}

TEST_F(TreeLimitTest, SessionsHaveLimitedRoomBeyondLimit) {
  while (machine_.counts().session_bytes <= 16 * model::kMiB) {
    ASSERT_EQ(WithRoom(-1, {.body = open_}), Reason::kOk);
    Apply(open_);
  }
  EXPECT_EQ(WithRoom(-1, {.body = open_}), Reason::kOverloaded);
  EXPECT_EQ(WithRoom(1'000, {.body = open_}), Reason::kOk);
  EXPECT_EQ(WithRoom(-1, {.body = model::CloseSession{model::SessionId(revision_)}}), Reason::kOk);
}

// --- ZooKeeper's versions ---------------------------------------------------------------------

class ShortVersionsTest : public testing::Test {
 protected:
  // Creates a node with this version.
  void CreateNode(int64_t version) {
    machine_ = std::make_unique<machine::Machine>();
    codec::NodeRecord record;
    record.version = version;
    ASSERT_TRUE(machine_->Load(codec::NodeKey("/"), codec::EncodeNode(record)).ok());
  }
  int64_t Widened(int32_t version, const std::string& path = "/") const {
    model::CommandBody body = model::Set{.path = path, .expected_version = version};
    WidenVersions(&body, *machine_);
    return *std::get<model::Set>(body).expected_version;
  }

  std::unique_ptr<machine::Machine> machine_;
};

TEST_F(ShortVersionsTest, WidensToNearestMatchingVersion) {
  constexpr int64_t kRound = int64_t{1} << 32;
  for (const int64_t now : {int64_t{0}, int64_t{7}, kRound / 2 - 1, kRound / 2, kRound - 2,
                            kRound - 1, kRound, 5 * kRound + 3}) {
    CreateNode(now);
    const auto seen = static_cast<int32_t>(static_cast<uint32_t>(now));
    // As encoded by jute/encode.cc.
    EXPECT_EQ(Widened(seen == -1 ? std::numeric_limits<int32_t>::max() : seen), now);
    if (seen > 0) {
      EXPECT_EQ(Widened(seen - 1), now - 1);
    }
  }
}

TEST_F(ShortVersionsTest, ImpossibleVersionMatchesNoNode) {
  CreateNode(3);
  EXPECT_EQ(Widened(-5), std::numeric_limits<int64_t>::max());
  EXPECT_EQ(Widened(9, "/none"), 9);
  CreateNode(0);
  EXPECT_EQ(Widened(std::numeric_limits<int32_t>::min()), std::numeric_limits<int64_t>::max());
}

TEST_F(ShortVersionsTest, WidensVersionsInTransaction) {
  CreateNode((int64_t{1} << 32) + 4);
  model::CommandBody body = model::Transaction{
      .then_operations = {model::Check{.path = "/", .expected_version = 4},
                          model::SetAcl{.path = "/", .expected_acl_version = 0}, model::Get{"/"}}};
  WidenVersions(&body, *machine_);
  const auto& operations = std::get<model::Transaction>(body).then_operations;
  EXPECT_EQ(std::get<model::Check>(operations[0]).expected_version, (int64_t{1} << 32) + 4);
  EXPECT_EQ(std::get<model::SetAcl>(operations[1]).expected_acl_version, 0);
}

}  // namespace
}  // namespace pando::admission
