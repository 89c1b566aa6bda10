#include "replica/storage.h"

#include <cstddef>
#include <memory>
#include <string>

#include "gtest/gtest.h"
#include "model/limits.h"
#include "replica/testing/part_fixture.h"

namespace pando::replica {
namespace {

class StoreLagTest : public PartTest {
 protected:
  StoreLagTest() : PartTest(1) {}

  // Writes an entry whose changes count as `bytes`, although they all share one buffer.
  void Write(size_t bytes) {
    const auto data = std::make_shared<std::string>(model::kMiB, 'x');
    const auto batch = std::make_shared<model::ChangeBatch>();
    batch->changes.resize(bytes / data->size(),
                          {.previous = model::Change::Previous{model::SharedBytes(*data, data)}});
    const model::Revision revision = ctx_->state.applied() + 1;
    ctx_->state.machine().ApplyNoop(revision);
    ctx_->state.streams().Publish(revision, nullptr);
    storage_.Write({.index = revision}, {}, batch);
  }
  bool Overloaded() {
    storage_.UpdateRefusals(0, false);
    Gauges gauges;
    storage_.FillIn(&gauges);
    return gauges.overloaded;
  }

  Storage storage_{*ctx_, recovered_};
};

TEST_F(StoreLagTest, OneOutsizedWriteRefusesNoOthersButASecondOneDoes) {
  Write(2 * model::kUnstoredBytesMax);
  Write(model::kMiB);
  EXPECT_FALSE(Overloaded());
  EXPECT_FALSE(storage_.Stalled());
  Write(2 * model::kUnstoredBytesMax);
  EXPECT_TRUE(Overloaded());
  EXPECT_TRUE(storage_.Stalled());

  storage_.OnStored({.revision = ctx_->state.applied(), .oldest_change = model::Revision(1)});
  EXPECT_FALSE(Overloaded());
  for (int i = 0; i < 64; ++i) Write(model::kUnstoredBytesMax / 64);
  EXPECT_TRUE(storage_.Stalled());
}

}  // namespace
}  // namespace pando::replica
