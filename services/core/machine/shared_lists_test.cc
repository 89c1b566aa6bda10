#include "machine/shared_lists.h"

#include <gtest/gtest.h>

#include <string>
#include <utility>

#include "machine/machine.h"

namespace pando::machine {
namespace {

class SharedReplies : public testing::Test {
 protected:
  SharedReplies() {
    Apply(model::Bootstrap{model::ClusterId(5)});
    for (char letter = 'a'; letter <= 'z'; ++letter) Apply(model::Create{.path = PathOf(letter)});
  }
  static std::string PathOf(char letter) { return "/" + std::string(2'000, letter); }
  Applied Apply(model::CommandBody body) {
    return machine_.Apply(++revision_, {.body = std::move(body)});
  }
  model::NamesResult ListOf(model::QueryBody body) const {
    return std::get<model::NamesResult>(machine_.Query({.body = std::move(body)}).result);
  }
  model::SharedBytes DataOf(const std::string& path) const {
    return std::get<model::OperationResult>(machine_.Query({.body = model::Get{path}}).result).data;
  }

  Machine machine_;
  model::Revision revision_;
};

TEST_F(SharedReplies, AListIsSharedUntilAChildChanges) {
  const model::Names first = ListOf(model::ListNames{"/"}).names;
  ASSERT_NE(first.shared(), nullptr);
  EXPECT_EQ(ListOf(model::ListNames{"/"}).names.shared(), first.shared());
  EXPECT_EQ(ListOf(model::ListNames{"/", model::ListNames::Only::kEphemeral}).names.size(), 0u);
  Apply(model::Delete{PathOf('a')});
  EXPECT_EQ(ListOf(model::ListNames{"/"}).names.size(), 25u);
  EXPECT_EQ(first.size(), 26u);
}

TEST_F(SharedReplies, EachPageIsAListOfItsOwn) {
  const model::NamesResult first = ListOf(model::List{"/", 10});
  const model::NamesResult second = ListOf(model::List{"/", 10, first.next_after});
  EXPECT_EQ(second.next_after, PathOf('t').substr(1));
  const model::NamesResult again = ListOf(model::List{"/", 10});
  EXPECT_EQ(again, first);
  EXPECT_EQ(again.names.shared(), first.names.shared());
  EXPECT_EQ(ListOf(model::List{"/", 11}).names.size(), 11u);
}

TEST_F(SharedReplies, ALargeValueExistsOnceAndOutlivesItsNode) {
  const std::string before(base::kSharedBytesMin, '1');
  const std::string after(base::kSharedBytesMin, '2');
  const Applied created = Apply(model::Create{.path = "/n", .data = before});
  const model::SharedBytes read = DataOf("/n");
  const Applied set = Apply(model::Set{.path = "/n", .data = after});
  const model::Change& change = set.changes->changes[0];
  EXPECT_EQ(created.changes->changes[0].data.owner(), read.owner());
  EXPECT_EQ(change.previous->data.owner(), read.owner());
  EXPECT_EQ(change.data.owner(), DataOf("/n").owner());
  Apply(model::Delete{"/n"});
  EXPECT_EQ(*read, before);
  EXPECT_EQ(*change.data, after);
}

}  // namespace

}  // namespace pando::machine
