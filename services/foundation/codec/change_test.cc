#include "codec/change.h"

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "base/rng.h"
#include "gtest/gtest.h"

namespace pando::codec {
namespace {

constexpr LoggedAfter kKeepAllPrevious{model::Revision(UINT64_MAX)};

// Mostly small, but with the extremes, so that distances wrap around.
uint64_t AnyNumber(base::Rng* rng) { return rng->Chance(200) ? rng->Next() : rng->Below(300); }

model::NodeBytes AnyData(base::Rng* rng) {
  if (rng->Chance(200)) return std::nullopt;
  return std::string(rng->Below(200), static_cast<char>(rng->Next()));
}

model::Change AnyChange(model::Revision revision, base::Rng* rng) {
  const auto number = [rng] { return static_cast<int64_t>(AnyNumber(rng)); };
  const auto earlier = [rng] { return model::Revision(AnyNumber(rng)); };
  const auto acl = [rng] {
    return std::make_shared<const model::Acl>(
        model::Acl{{model::kRead, {"sasl", std::to_string(rng->Below(3))}}});
  };
  model::Change change{.revision = revision,
                       .kind = static_cast<model::ChangeKind>(rng->Between(1, 4)),
                       .path = "/" + std::to_string(rng->Below(4)),
                       .stat = {earlier(),
                                earlier(),
                                earlier(),
                                {number()},
                                {number()},
                                number(),
                                number(),
                                number(),
                                model::SessionId(AnyNumber(rng)),
                                number(),
                                number()},
                       .data = AnyData(rng),
                       .acl = acl(),
                       .parent_acl = acl(),
                       .space = model::NamespaceId(rng->Below(3))};
  if (rng->Chance(500)) change.previous = {model::SharedBytes(AnyData(rng)), earlier(), {number()}};
  if (rng->Chance(300)) change.SetRare({.previous_acl = acl()});
  if (rng->Chance(800)) change.node_kind = static_cast<model::NodeKind>(rng->Below(4));
  if (change.node_kind == model::NodeKind::kTtl) change.SetRare({change.previous_acl(), number()});
  return change;
}

ChangeBatches AnyBatches(base::Rng* rng) {
  ChangeBatches batches;
  model::Revision revision;
  for (uint64_t left = rng->Below(8); left > 0; --left) {
    auto batch = std::make_shared<model::ChangeBatch>();
    batch->revision = revision = revision + rng->Between(1, 500);
    batch->time = {static_cast<int64_t>(AnyNumber(rng))};
    if (rng->Chance(700)) batch->author = {"ip:10.0.0.7", model::SessionId(rng->Below(2)), "app"};
    for (uint64_t i = rng->Between(1, 3); i > 0; --i)
      batch->changes.push_back(AnyChange(revision, rng));
    batches.push_back(std::move(batch));
  }
  return batches;
}

void ExpectSameChange(const model::Change& got, const model::Change& want) {
  EXPECT_EQ(got.revision, want.revision);
  EXPECT_EQ(got.kind, want.kind);
  EXPECT_EQ(got.path, want.path);
  EXPECT_EQ(got.stat, want.stat);
  EXPECT_EQ(got.data, want.data);
  EXPECT_EQ(*got.acl, *want.acl);
  EXPECT_EQ(*got.parent_acl, *want.parent_acl);
  EXPECT_EQ(got.space, want.space);
  EXPECT_EQ(got.node_kind, want.node_kind);
  EXPECT_EQ(got.ttl_ms(), want.ttl_ms());
  ASSERT_EQ(got.previous_acl() == nullptr, want.previous_acl() == nullptr);
  EXPECT_TRUE(want.previous_acl() == nullptr || *got.previous_acl() == *want.previous_acl());
  ASSERT_EQ(got.previous.has_value(), want.previous.has_value());
  if (!want.previous) return;
  EXPECT_EQ(got.previous->data.view(), want.previous->data.view());
  EXPECT_EQ(got.previous->modify_revision, want.previous->modify_revision);
  EXPECT_EQ(got.previous->mtime, want.previous->mtime);
}

TEST(Changes, DecoderReturnsTheWantedChangesAndTalliesAll) {
  for (uint64_t seed = 1; seed <= 300; ++seed) {
    SCOPED_TRACE(seed);
    base::Rng rng(seed);
    const ChangeBatches batches = AnyBatches(&rng);
    const model::NamespaceId unwanted(rng.Below(4));
    std::string bytes;
    const ChangeTally written = EncodeChanges(batches, kKeepAllPrevious, &bytes);
    uint64_t counted = 1;  // the number of batches belongs to no share
    for (const ShareUse& use : written.shares) counted += use.bytes;
    EXPECT_EQ(counted, bytes.size());

    ChangeBatches decoded;
    ChangeTally read;
    ASSERT_TRUE(DecodeChanges(
        bytes, [&](model::NamespaceId space, std::string_view, Tier) { return space != unwanted; },
        &decoded, &read));
    EXPECT_EQ(read, written);
    size_t next = 0;
    for (const auto& batch : batches) {
      model::ChangeBatch want = *batch;
      want.changes.clear();
      for (const model::Change& change : batch->changes) {
        if (change.space != unwanted) want.changes.push_back(change);
      }
      if (want.changes.empty()) continue;
      ASSERT_LT(next, decoded.size());
      const model::ChangeBatch& got = *decoded[next++];
      EXPECT_EQ(got.time, want.time);
      EXPECT_EQ(got.author, want.author);
      ASSERT_EQ(got.changes.size(), want.changes.size());
      for (size_t i = 0; i < got.changes.size(); ++i)
        ExpectSameChange(got.changes[i], want.changes[i]);
    }
    EXPECT_EQ(next, decoded.size());
  }
}

TEST(Changes, PreviousDataIsLeftOutOnlyIfItsChangeIsLoggedInTheSameShare) {
  const auto keeps = [](uint64_t modified, uint64_t logged_after, uint64_t space) {
    base::Rng rng(1);
    auto batch = std::make_shared<model::ChangeBatch>();
    batch->revision = model::Revision(100);
    model::Change& change = batch->changes.emplace_back(AnyChange(batch->revision, &rng));
    change.space = model::NamespaceId(space);
    change.kind = model::ChangeKind::kDataChanged;
    change.stat.version = 1;
    change.previous = {model::SharedBytes("old"), model::Revision(modified), {}};
    std::string bytes;
    ChangeTally tally = EncodeChanges({batch}, {model::Revision(logged_after)}, &bytes);
    ChangeBatches decoded;
    EXPECT_TRUE(DecodeChanges(bytes, nullptr, &decoded, &tally));
    return decoded.at(0)->changes.at(0).previous.has_value();
  };
  EXPECT_TRUE(keeps(50, 50, 0));
  EXPECT_FALSE(keeps(51, 50, 0));
  EXPECT_TRUE(keeps(60, 50, 60));
  EXPECT_FALSE(keeps(61, 50, 60));
}

TEST(Changes, TruncatedAndTrailingBytesAreRejected) {
  base::Rng rng(3);
  for (int round = 0; round < 5; ++round) {
    std::string bytes;
    ChangeTally tally = EncodeChanges(AnyBatches(&rng), kKeepAllPrevious, &bytes);
    ChangeBatches decoded;
    for (size_t size = 0; size < bytes.size(); ++size) {
      EXPECT_FALSE(DecodeChanges(bytes.substr(0, size), nullptr, &decoded, &tally)) << size;
    }
    EXPECT_FALSE(DecodeChanges(bytes + '\0', nullptr, &decoded, &tally));
  }
}

}  // namespace
}  // namespace pando::codec
