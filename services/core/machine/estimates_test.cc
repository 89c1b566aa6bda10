// Estimates of work and memory. tests/fuzz/machine_cost_fuzz.cc compares them with what is counted.
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "gmock/gmock.h"
#include "machine/testing/machine_fixture.h"
#include "model/limits.h"

namespace pando::machine {
namespace {

class EstimatesTest : public MachineFixture {
 protected:
  static auto Between(uint64_t low, uint64_t high) {
    return testing::AllOf(testing::Ge(low), testing::Le(high));
  }
  static model::Transaction Times(size_t times, const model::Operation& operation) {
    return {.then_operations = std::vector(times, operation)};
  }
  // Creates children of /dir with 2 KiB each.
  void Fill(size_t nodes, model::NodeKind kind = model::NodeKind::kPersistent) {
    ASSERT_TRUE(Do(Times(nodes, model::Create{.path = "/dir/n",
                                              .data = std::string(2'048, 'x'),
                                              .kind = kind,
                                              .sequential = true,
                                              .create_parents = true}))
                    .ok());
  }
  uint64_t Cost(model::CommandBody body) const {
    return machine_.CostOf(model::Command{.body = std::move(body)});
  }
  uint64_t QueryCost(model::QueryBody body) const {
    return machine_.CostOf(model::Query{.body = std::move(body)});
  }
  uint64_t Growth(model::CommandBody body) const {
    return machine_.GrowthOf({.body = std::move(body)});
  }
  uint64_t TreeBytes() const { return machine_.counts().tree_bytes; }
};

TEST_F(EstimatesTest, SimpleRequestsCostOne) {
  Fill(100);
  EXPECT_EQ(Cost(model::Create{.path = "/dir/x", .data = "x"}), 1u);
  EXPECT_EQ(Cost(model::Set{.path = "/dir", .data = "x"}), 1u);
  EXPECT_EQ(Cost(model::Delete{.path = "/dir"}), 1u);
  EXPECT_EQ(Cost(model::OpenSession{}), 1u);
  EXPECT_EQ(QueryCost(model::Get{"/dir"}), 1u);
  EXPECT_EQ(QueryCost(model::ListNames{"no path"}), 1u);
}

TEST_F(EstimatesTest, CostCountsNodesAndData) {
  session_ = Open();
  Fill(500, model::NodeKind::kEphemeral);
  EXPECT_THAT(Cost(model::Delete{.path = "/dir", .recursive = true}), Between(1'500, 1'600));
  EXPECT_THAT(Cost(model::SetAcl{.path = "/dir", .recursive = true}), Between(1'500, 1'600));
  EXPECT_THAT(Cost(model::CloseSession{session_}), Between(1'500, 1'600));
  EXPECT_THAT(Cost(model::ExpireSessions{{session_}}), Between(1'500, 1'600));
  EXPECT_THAT(QueryCost(model::ListNames{"/dir"}), Between(500, 600));
  EXPECT_THAT(QueryCost(model::List{.path = "/dir", .page_size = 10}), Between(10, 20));
  EXPECT_THAT(QueryCost(model::List{.path = "/dir", .with_data = true}), Between(1'500, 1'600));
  EXPECT_GE(Cost(model::Create{.path = "/a/b/c/d/e", .create_parents = true}), 5u);
}

TEST_F(EstimatesTest, CostCountsNestedQuotas) {
  const auto set_quota = [this](const std::string& top) {
    ASSERT_TRUE(Do(model::Create{.path = "/zookeeper/quota" + top + "/zookeeper_limits",
                                 .create_parents = true})
                    .ok());
  };
  session_ = Open();
  const model::Set set = {.path = "/dir", .data = "x"};
  for (int i = 0; i < 100; ++i) set_quota("/tenants/" + std::to_string(i));
  EXPECT_EQ(Cost(set), 1u) << "Only one of these quotas can apply to a node.";

  std::string top;
  for (int i = 0; i < 50; ++i) set_quota(top += "/dir");
  EXPECT_THAT(Cost(model::Set{.path = top, .data = "x"}), Between(50, 60));
  EXPECT_THAT(Cost(model::CloseSession{session_}), Between(50, 60));
  EXPECT_THAT(Cost(Times(1'000, set)), Between(1'000, 1'200)) << "Each quota counts once.";

  ASSERT_TRUE(Do(model::Delete{.path = "/zookeeper/quota/dir", .recursive = true}).ok());
  EXPECT_EQ(Cost(set), 1u);
}

TEST_F(EstimatesTest, CostCountsWhatTransactionWritesAgain) {
  model::Transaction transaction = Times(20, model::SetAcl{.path = "/a"});
  transaction.then_operations[0] = model::Create{.path = "/a", .data = std::string(102'400, 'x')};
  EXPECT_GE(Cost(transaction), 2'000u);
}

TEST_F(EstimatesTest, TreeBytesReturnWhenEverythingIsDeleted) {
  Create("/first");
  const uint64_t empty = TreeBytes();
  session_ = Open();
  request_ = model::RequestId(1);
  Fill(100, model::NodeKind::kEphemeral);
  request_ = {};
  EXPECT_THAT(TreeBytes() - empty, Between(204'800, 300'000));
  Create("/zookeeper/quota/dir/zookeeper_limits", "", {.create_parents = true});
  Create("/dir/ttl", "", {.kind = model::NodeKind::kTtl, .ttl_ms = 5, .acl = {{1, {"x509", "a"}}}});
  Do(model::CloseSession{std::exchange(session_, {})});
  for (const char* top : {"/dir", "/zookeeper"}) Delete(top, {}, /*recursive=*/true);
  EXPECT_EQ(TreeBytes(), empty);
}

TEST_F(EstimatesTest, GrowthIsCloseToWhatCommandAdds) {
  session_ = Open();
  Create("/dir/first", "", {.create_parents = true});
  const std::string long_name(200, 'n');
  for (const model::CommandBody& body : std::vector<model::CommandBody>{
           model::Create{.path = "/dir/a", .data = std::string(100'000, 'x')},
           model::Set{.path = "/dir/a", .data = std::string(300'000, 'x')},
           model::Create{.path = "/dir/" + long_name, .kind = model::NodeKind::kEphemeral},
           model::SetAcl{.path = "/dir/a", .acl = {{31, {"x509", long_name}}}},
           model::Create{.path = "/dir/p/q/r/s/t/u", .create_parents = true},
           Times(100,
                 model::Create{.path = "/dir/v/w", .sequential = true, .create_parents = true})}) {
    const uint64_t before = TreeBytes();
    const uint64_t growth = Growth(body);
    ASSERT_TRUE(Do(body).ok());
    const uint64_t added = TreeBytes() - before;
    EXPECT_THAT(growth, Between(added * 8 / 10, added * 3 / 2)) << body.index();
  }
}

TEST_F(EstimatesTest, RewritingWhatExistsIsNoGrowth) {
  const model::Acl acl = {{31, {"x509", "ann"}}};
  const std::string data(5'000, 'x');
  Create("/a/b", data, {.acl = acl, .create_parents = true});
  EXPECT_EQ(Growth(model::Set{.path = "/a/b", .data = data}), 0u);
  EXPECT_EQ(Growth(model::Set{.path = "/a/b", .data = ""}), 0u);
  EXPECT_EQ(Growth(model::SetAcl{.path = "/", .acl = acl}), 0u);
  EXPECT_EQ(Growth(model::Create{.path = "/a", .create_parents = true}), 0u);
  EXPECT_EQ(Growth(model::Transaction{
                .then_operations = {model::Delete{"/a/b"}, model::Create{"/a/b", data}}}),
            0u);
  EXPECT_GE(Growth(model::Create{"/a", data}), 5'000u) << "a delete of it may be on its way";
}

// Both ACLs have the same id, one after the other.
TEST_F(EstimatesTest, PermissionsOfRemovedAclAreNotRemembered) {
  Create("/a", "secret", {.acl = {{model::kAllPermissions, {"ip", "10.0.0.1"}}}});
  const model::Transaction transaction{
      .then_operations = {model::Check{"/a"}, model::Check{"/a"}, model::Delete{"/a"},
                          model::Create{.path = "/a", .acl = {{31, {"x509", "ann"}}}},
                          model::Check{"/a"}}};
  const model::Reply reply = Apply({.identities = {{"ip", "10.0.0.1"}}, .body = transaction}).reply;
  EXPECT_EQ(reply.error.reason, model::Reason::kPermissionDenied);
  EXPECT_EQ(std::get<model::TransactionResult>(reply.result).failed_operation, 4u);
}

}  // namespace
}  // namespace pando::machine
