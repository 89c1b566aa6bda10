// The bytes of each format. Never change them: every later version must be able to read the data
// dirs of earlier ones.
#include <gtest/gtest.h>

#include <memory>
#include <string>

#include "absl/strings/escaping.h"
#include "codec/testing/hex.h"
#include "store/change_block.h"
#include "store/change_summary.h"
#include "store/data_dir.h"
#include "store/snapshot_file.h"
#include "store/testing/crash_disk.h"

namespace pando::store {
namespace {

TEST(Golden, Identity) {
  const std::string text =
      "pando data dir 1\n"
      "server 1\n"
      "storage feedface12345678\n"
      "cluster 0123456789abcdef\n"
      "checksum b3b866ed1b06ee8b\n";
  const Identity identity{model::ServerId(1), model::StorageId(0xfeedface12345678),
                          model::ClusterId(0x0123456789abcdef)};
  EXPECT_EQ(FormatIdentity(identity), text);
  Identity parsed;
  ASSERT_TRUE(ParseIdentity(text, &parsed));
  EXPECT_EQ(parsed, identity);
}

TEST(Golden, Current) {
  const std::string plain = "state 3\nchecksum 5a2cdc3bf2dfa721\n";
  const std::string with_reset =
      "state 4\n"
      "wal-reset-revision 700\n"
      "wal-reset-term 5\n"
      "checksum 286640a866f84ddf\n";
  EXPECT_EQ(FormatCurrent({.state = 3}), plain);
  EXPECT_EQ(FormatCurrent({4, Current::WalReset{model::Revision(700), model::Term(5)}}),
            with_reset);
  Current parsed;
  ASSERT_TRUE(ParseCurrent(with_reset, &parsed));
  EXPECT_EQ(parsed.wal_reset->revision, model::Revision(700));
}

ChangeBatches SomeBatches() {
  auto batch = std::make_shared<model::ChangeBatch>();
  batch->revision = model::Revision(9);
  const auto acl = std::make_shared<const model::Acl>(model::OpenAcl());
  const model::Stat stat{
      model::Revision(4), batch->revision, model::Revision(4), {990}, {1'000}, 2};
  batch->changes.push_back({.revision = batch->revision,
                            .kind = model::ChangeKind::kDataChanged,
                            .path = "/a",
                            .stat = stat,
                            .data = "data",
                            .acl = acl,
                            .parent_acl = acl,
                            .space = model::NamespaceId(3),
                            .previous = {{model::SharedBytes("old"), model::Revision(5), {995}}}});
  batch->time = {1'000};
  batch->author = {"digest:ann", model::SessionId(6), "app"};
  return {batch};
}

TEST(Golden, ChangeLog) {
  const SegmentHeader segment{7, model::Revision(8), {1'700'000'000'000}, /*format=*/1};
  const std::string segment_bytes = codec::BytesOfHex(
      "504e444348473031010000000000000007000000000000000800000000000000"
      "0068e5cf8b010000eb6c0a70b5475108");
  EXPECT_EQ(absl::BytesToHexString(EncodeSegmentHeader(segment)),
            absl::BytesToHexString(segment_bytes));
  SegmentHeader decoded;
  ASSERT_TRUE(DecodeSegmentHeader(segment_bytes, 7, &decoded));
  EXPECT_EQ(decoded, segment);

  const std::string block = codec::BytesOfHex(
      "424c4b312900000008000000000000000c00000000000000ef9672497d16cafe"
      "48b3354a2ab893ae01090101022f610000000000000000000000056461746100"
      "0001011f05776f726c6406616e796f6e65");
  BlockHeader header;
  ASSERT_TRUE(DecodeBlockHeader(block.substr(0, kBlockHeaderBytes), 7, &header));
  EXPECT_EQ(header.last, model::Revision(12));
  ChangeBatches batches;
  codec::ChangeTally tally;
  ASSERT_TRUE(
      DecodeBlockBody(block.substr(kBlockHeaderBytes), segment, header, {}, &batches, &tally));
  EXPECT_EQ(batches.at(0)->changes.at(0).data, "data");
}

TEST(Golden, ChangeLogOfFormat2) {
  const SegmentHeader segment{7, model::Revision(8), {1'700'000'000'000}, 2, /*generation=*/3};
  EXPECT_EQ(absl::BytesToHexString(EncodeSegmentHeader(segment)),
            "504e444348473031020000000300000007000000000000000800000000000000"
            "0068e5cf8b010000206ba340fec17a5f");
  codec::ChangeTally tally;
  EXPECT_EQ(absl::BytesToHexString(EncodeBlock(7, segment.after, model::Revision(12), SomeBatches(),
                                               {segment.after}, &tally)),
            "424c4b314200000008000000000000000c00000000000000f8829c5f84a6ae1c"
            "0b39827877dc807d0109d00f010a6469676573743a616e6e0603617070018303"
            "022f61050000130004000000000005646174610409046f6c6400011f05776f72"
            "6c6406616e796f6e6500");
  const SegmentSummary summary =
      WithoutTiers({model::Revision(12),
                    9,
                    {{segment.after, 48, tally.newest, ShareBit(model::NamespaceId(3))}},
                    tally.shares,
                    {.dropped = {{model::NamespaceId(), model::Revision(11)}}}});
  const std::string bytes = EncodeSummary(7, summary);
  EXPECT_EQ(absl::BytesToHexString(bytes),
            "0c09010830d00f00000000000040000103410901000b53554d32160000004a5c"
            "c2837d0707ba");
  SegmentSummary decoded;
  ASSERT_TRUE(DecodeSummary(bytes, 7, &decoded));
  EXPECT_EQ(decoded, summary);
}

TEST(Golden, SummaryOfFormat4) {
  const model::NamespaceId space(3);
  model::ChangedPaths paths;
  paths.Add("/a", model::Revision(11), /*is_prefix=*/true);
  const SegmentSummary summary{model::Revision(12),
                               9,
                               {{model::Revision(8), 48, {1'000}, 1, true}},
                               {{space, 65, model::Revision(11), codec::Tier::kBusy, paths}},
                               {.dropped = {{space, model::Revision(10)}},
                                .dropped_deletions = {{space, model::Revision(9)}},
                                .dropped_busy = {{space, paths}}}};
  const std::string bytes = EncodeSummary(7, summary);
  EXPECT_EQ(absl::BytesToHexString(bytes.substr(0, bytes.size() - sizeof(uint64_t))),
            "0c09010830d00f0100000000000000010103410b0001022f610b0101030a0103"
            "09010301022f610b0153554d3429000000");
  SegmentSummary decoded;
  ASSERT_TRUE(DecodeSummary(bytes, 7, &decoded));
  EXPECT_EQ(decoded, summary);
  EXPECT_EQ(WithoutTiers(summary).losses.dropped.at(space), model::Revision(11));
}

TEST(Golden, ChangeOfFormat3) {
  const auto batch = std::make_shared<model::ChangeBatch>(*SomeBatches().front());
  model::Change& change = batch->changes.front();
  change.kind = model::ChangeKind::kAclChanged;
  change.previous.reset();
  change.SetRare(
      {.previous_acl = std::make_shared<const model::Acl>(model::Acl{{1, {"sasl", "a"}}})});
  change.node_kind = model::NodeKind::kTtl;
  change.SetRare({change.previous_acl(), 5});
  std::string body;
  codec::EncodeChanges({batch}, {model::Revision(8)}, &body);
  EXPECT_EQ(absl::BytesToHexString(body),
            "0109d00f010a6469676573743a616e6e0603617070014c03022f610500001300"
            "040000000000056461746100011f05776f726c6406616e796f6e650001010104"
            "7361736c01610a");
}

TEST(Golden, Snapshot) {
  const std::string bytes = codec::BytesOfHex(
      "504e44534e5030310100000000000000c1000000000000000900000000000000"
      "0300000000000000d100000000000000b6ba9cb856eb59071100000002000000"
      "dc2bc7afd6e97432036b65790576616c7565056f746865720018000000000000"
      "005fd87009a519888d02000000000000008100000000000000dc2bc7afd6e974"
      "32");
  CrashDisk disk;
  const SnapshotHeader header{model::ClusterId(0xc1), {model::Revision(9), model::Term(3), 0xd1}};
  auto writer = SnapshotWriter::Create(&disk, SnapshotPath(model::Revision(9)), header);
  ASSERT_TRUE(writer.ok());
  ASSERT_TRUE((*writer)->Add("key", "value").ok());
  ASSERT_TRUE((*writer)->Add("other", "").ok());
  ASSERT_TRUE((*writer)->Finish().ok());
  EXPECT_EQ(absl::BytesToHexString(*io::ReadFile(&disk, "snapshots/00000000000000000009.snapshot")),
            absl::BytesToHexString(bytes));
  ASSERT_TRUE(io::ReplaceFile(&disk, "old", bytes).ok());
  size_t records = 0;
  const absl::StatusOr<SnapshotHeader> read =
      ReadSnapshot(&disk, "old", [&](std::string_view, std::string_view) {
        ++records;
        return absl::OkStatus();
      });
  ASSERT_TRUE(read.ok()) << read.status();
  EXPECT_EQ(*read, header);
  EXPECT_EQ(records, 2u);
}

}  // namespace
}  // namespace pando::store
