#include "machine/wording.h"

#include <string>

#include "gmock/gmock.h"
#include "machine/testing/machine_fixture.h"
#include "model/machine_version.h"

namespace pando::machine {
namespace {

using WordingTest = MachineFixture;

TEST_F(WordingTest, ClientsGetTheNewTextAndTheStateKeepsTheRecordedOne) {
  session_ = Open();
  request_ = model::RequestId(1);
  const model::Transaction transaction{
      .then_operations = {model::Create{.path = "/a", .acl = {{31, {"auth", ""}}}}}};
  const model::Reply first = Do(transaction);
  EXPECT_THAT(first.error.detail, testing::HasSubstr("authenticate with a password"));
  EXPECT_EQ(std::get<model::TransactionResult>(first.result).results[0].error, first.error);
  EXPECT_THAT(records_[codec::KeptReplyKey(session_, request_)],
              testing::HasSubstr("auth names whoever the caller is"));
  EXPECT_EQ(Do(transaction), first);
}

TEST_F(WordingTest, ErrorsAboutNamespacesAreMarkedAlsoWhenRepeated) {
  Do(model::SetMachineVersion{model::kNamespacesVersion});
  ASSERT_TRUE(Do(model::CreateNamespace{"/app"}).ok());
  EXPECT_TRUE(Do(model::CreateNamespace{"/app"}).error.about_namespace);
  EXPECT_FALSE(Do(model::Delete{"/no namespace"}).error.about_namespace);
  session_ = Open();
  request_ = model::RequestId(1);
  const model::Reply first = Do(model::Delete{"/app"});
  EXPECT_TRUE(first.error.about_namespace);
  EXPECT_EQ(Do(model::Delete{"/app"}), first);
}

TEST_F(WordingTest, ClientsTextIsShortAndPrintable) {
  const std::string scheme = "a\n\x1b" + std::string(10'000, 'x');
  const std::string detail = Do(model::SetAcl{"/", {{31, {scheme, ""}}}}).error.detail;
  EXPECT_THAT(detail, testing::HasSubstr("unknown scheme \"a??xxx"));
  EXPECT_LT(detail.size(), 200u);
}

TEST_F(WordingTest, QueriesAreRewordedToo) {
  Create("/a", "", {.acl = {{31, {"x509", "ann"}}}});
  EXPECT_THAT(machine_.Query({.body = model::Get{"/a"}}).error.detail,
              testing::HasSubstr("does not give the caller the permission"));
}

}  // namespace
}  // namespace pando::machine
