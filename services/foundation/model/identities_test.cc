#include "model/identities.h"

#include <gtest/gtest.h>

namespace pando::model {
namespace {

TEST(Identities, ACopyKeepsItsList) {
  Identities first = {Identity{"ip", "10.0.0.1"}};
  const Identities before_append = first;
  first.push_back({"sasl", "ann"});
  const Identities before_overwrite = first;
  first.Overwrite()->clear();
  EXPECT_EQ(before_append.size(), 1u);
  EXPECT_EQ(before_overwrite.size(), 2u);
  EXPECT_TRUE(first.empty());
}

}  // namespace
}  // namespace pando::model
