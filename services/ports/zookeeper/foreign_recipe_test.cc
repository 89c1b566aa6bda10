#include <gtest/gtest.h>

#include "zookeeper/testing/connection_fixture.h"

namespace pando::zookeeper {
namespace {

using ForeignRecipe = ConnectionTest;

TEST_F(ForeignRecipe, AContenderThatCannotWaitForALockIsRefusedAndRecorded) {
  Open();
  Send(1, jute::Create{.path = "/a/x-lock-", .flags = 3});
  EXPECT_EQ(asked_.size(), 1U);
  Answer(model::Reply::Failure({.reason = Reason::kInvalidArgument,
                                .path = "/a/x-lock-0000000001",
                                .foreign_recipe = true}),
         32);
  EXPECT_EQ(Receive().at(0).error, ErrorCode::kBadArguments);
  EXPECT_TRUE(denied_.at(0).ends_with(" /a/x-lock-0000000001 PATH_HAS_PANDO_LOCK"));
}

}  // namespace
}  // namespace pando::zookeeper
