#include <string>

#include "gmock/gmock.h"
#include "machine/testing/machine_fixture.h"
#include "model/machine_version.h"

namespace pando::machine {
namespace {

using ErrorsTest = MachineFixture;

TEST_F(ErrorsTest, ClientsGetTheNewTextAndTheStateKeepsTheRecordedOne) {
  session_ = Open();
  request_ = model::RequestId(1);
  const model::Transaction transaction{
      .then_operations = {model::Create{.path = "/a", .acl = {{31, {"auth", ""}}}}}};
  const model::Reply first = Do(transaction);
  EXPECT_THAT(first.error.detail, testing::HasSubstr("authenticate with a password"));
  EXPECT_EQ(first.error.cause, model::Cause::kAuthWithoutCredentials);
  EXPECT_THAT(records_[codec::KeptReplyKey(session_, request_)],
              testing::HasSubstr("auth names whoever the caller is"));
  EXPECT_EQ(Do(transaction), first);
}

TEST_F(ErrorsTest, ErrorsAboutNamespacesAreMarkedAlsoWhenRepeated) {
  Do(model::SetMachineVersion{model::kNamespacesVersion});
  ASSERT_TRUE(Do(model::CreateNamespace{"/app"}).ok());
  ASSERT_TRUE(
      Do(model::SetNamespaceRole{"/app", {{"world", "anyone"}, model::NamespaceRole::kAdmin}, true})
          .ok());
  EXPECT_TRUE(Do(model::CreateNamespace{"/app"}).error.about_namespace);
  EXPECT_FALSE(Do(model::Delete{"/no namespace"}).error.about_namespace);
  session_ = Open();
  request_ = model::RequestId(1);
  ASSERT_TRUE(Do(model::Create{.path = "/app/node"}).ok());
  const model::CommandBody refused[] = {model::Delete{"/app"}, model::CreateNamespace{"/app"},
                                        model::RemoveNamespace{"/app"},
                                        model::RemoveNamespace{"/none"}};
  for (const model::CommandBody& body : refused) {
    request_ = request_ + 1;
    const model::Reply first = Do(body);
    EXPECT_TRUE(first.error.about_namespace) << first.error.detail;
    EXPECT_EQ(Do(body), first);
  }
}

TEST_F(ErrorsTest, ClientsTextIsShortAndPrintable) {
  const std::string scheme = "a\n\x1b" + std::string(10'000, 'x');
  const std::string detail = Do(model::SetAcl{"/", {{31, {scheme, ""}}}}).error.detail;
  EXPECT_THAT(detail, testing::HasSubstr("unknown scheme \"a??xxx"));
  EXPECT_LT(detail.size(), 200u);
}

TEST_F(ErrorsTest, QueriesGetTheTextForClients) {
  Create("/a", "", {.acl = {{31, {"x509", "ann"}}}});
  EXPECT_THAT(machine_.Query({.body = model::Get{"/a"}}).error.detail,
              testing::HasSubstr("does not give the caller the permission"));
}

}  // namespace
}  // namespace pando::machine
