#include "acl/withdrawal.h"

#include "gtest/gtest.h"

namespace pando::acl {
namespace {

TEST(WithdrawalCover, ALaterTimeCoversAnEarlierOneAndNoTimeCoversAll) {
  const model::Identity shop = {"x509", "CN=shop"};
  EXPECT_TRUE(Covers({{shop, 20}}, {shop, 20}));
  EXPECT_FALSE(Covers({{shop, 20}}, {shop, 21}));
  EXPECT_FALSE(Covers({{shop, 20}}, {shop, 0}));
  EXPECT_TRUE(Covers({{shop, 0}}, {shop, 21}));
  EXPECT_TRUE(Covers({{shop, 10}, {shop, 30}}, {shop, 21}));
  EXPECT_FALSE(Covers({{shop, 0}}, {{"x509", "CN=mail"}, 1}));
}

TEST(WithdrawalCover, AnExceptionCoversOnlyWhatHasItToo) {
  const model::Identity password = {"digest", "admin:hash"};
  EXPECT_TRUE(Covers({{password}}, {password, 0, {"CN=admin"}}));
  EXPECT_TRUE(Covers({{password, 0, {"CN=admin"}}}, {password, 0, {"CN=a", "CN=admin"}}));
  EXPECT_FALSE(Covers({{password, 0, {"CN=admin"}}}, {password}));
}

}  // namespace
}  // namespace pando::acl
