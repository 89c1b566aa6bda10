#include "migration/backup_reader.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <map>
#include <string>
#include <vector>

#include "acl/scheme.h"
#include "migration/snapshot_reader.h"
#include "migration/snapshot_writer.h"
#include "migration/testing/files.h"
#include "model/limits.h"
#include "model/machine_version.h"

namespace pando::migration::testing {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

class WayBackTest : public ::testing::Test {
 protected:
  // Makes `records_` of ZooKeeper's files.
  void MoveToPando() {
    const Files files{{{10, SnapshotBytes(snapshot_)}}, {}, kPieceBytes};
    records_ = Convert(files.List()).value().records;
  }

  std::string BackupBytes() const {
    codec::SnapshotHeader header;
    header.mark.revision = model::Revision(revision_);
    header.mark.term = model::Term(term_);
    for (const auto& [key, value] : records_) header.mark.digest += codec::RecordDigest(key, value);
    codec::SnapshotEncoder encoder(header);
    for (const auto& [key, value] : records_) encoder.Add(key, value);
    encoder.Finish();
    return encoder.Take();
  }

  absl::StatusOr<ZooKeeperState> Read(NamespacePolicy policy = NamespacePolicy::kRefuse) const {
    BackupReader reader(policy);
    PANDO_RETURN_IF_ERROR(reader.Feed(BackupBytes()));
    return std::move(reader).Finish();
  }

  ZooKeeperState ReadAt(uint64_t term, uint64_t revision) {
    term_ = term;
    revision_ = revision;
    return Read().value();
  }

  static std::string Written(const DataTree& tree) {
    std::string file;
    const auto append = [&](std::string_view bytes) {
      file += bytes;
      return absl::OkStatus();
    };
    EXPECT_TRUE(WriteSnapshot(tree, append).ok());
    return file;
  }

  void AddNamespace(const std::string& path, std::vector<model::NamespaceMember> members) {
    records_[codec::NamespaceKey(path)] = codec::EncodeNamespace(
        {.id = model::NamespaceId(5), .path = path, .members = std::move(members)});
  }

  SnapshotContents snapshot_;
  std::map<std::string, std::string> records_;
  uint64_t term_ = 1;
  uint64_t revision_ = 10;
};

TEST_F(WayBackTest, ThereAndBackAndThereGivesTheSameRecords) {
  snapshot_.sessions = {{7, 4000}, {kTtlOwnerBits | 9, 30'000}};
  snapshot_.acls.push_back({{model::kRead, {"digest", "a:b"}}, {model::kAdmin, {"custom", ""}}});
  snapshot_.nodes["/a"] = {"data", 1, 2, 3, 4, 5, 0, 6, 7, 8, 1};
  snapshot_.nodes["/a-sibling"] = {.version = -5};
  snapshot_.nodes["/a/null"] = {.creates = 1};
  snapshot_.nodes["/a/null/large"] = {.data = std::string(kPieceBytes - 1, 'x')};
  snapshot_.nodes["/a/lock"] = {.data = "", .owner = 7};
  snapshot_.nodes["/a/of-server-255"] = {.owner = kTtlOwnerBits | 9};
  snapshot_.nodes["/container"] = {.owner = kContainerOwner, .creates = 3};
  snapshot_.nodes["/ttl"] = {.owner = kTtlOwnerBits | 5000};
  MoveToPando();
  const ZooKeeperState state = Read().value();
  EXPECT_EQ(state.sessions_with_random_passwords, 0U);
  EXPECT_THAT(state.warnings, ElementsAre(HasSubstr("extendedTypesEnabled")));
  const Files files{{{10, Written(state.tree)}}, {}, kPieceBytes};
  EXPECT_TRUE(Convert(files.List()).value().records == records_);
}

TEST_F(WayBackTest, ParentsAreWrittenBeforeTheirChildren) {
  for (const char* path : {"/a", "/a/b", "/a/b/c", "/a!", "/a!/b"}) snapshot_.nodes[path] = {};
  MoveToPando();
  const std::string file = Written(Read().value().tree);
  EXPECT_LT(file.find(Buffer("/a")), file.find(Buffer("/a/b")));
  EXPECT_LT(file.find(Buffer("/a/b")), file.find(Buffer("/a/b/c")));
  EXPECT_LT(file.find(Buffer("/a!")), file.find(Buffer("/a!/b")));
}

TEST_F(WayBackTest, AnEmptyEnsembleGetsThePredefinedNodes) {
  const std::string file = Written(Read().value().tree);
  EXPECT_EQ(ReadSnapshot(BytesSource(file)).value().tree.nodes(), 4U);
}

TEST_F(WayBackTest, ZxidsAreOrderedAsRaftOrdersLogs) {
  constexpr uint64_t kBorder = uint64_t{233} << 32;
  const std::vector<ZooKeeperState> states = {ReadAt(3, kBorder - 2), ReadAt(3, kBorder - 1),
                                              ReadAt(3, kBorder + 9), ReadAt(4, kBorder - 5),
                                              ReadAt(9, kBorder)};
  EXPECT_GT(states[0].zxid >> 32, 233);
  for (size_t i = 1; i < states.size(); ++i) {
    EXPECT_GT(states[i].zxid, states[i - 1].zxid);
    // Whichever server leads first, a latecomer cannot win an election against it.
    EXPECT_GT(states[0].accepted_epoch, states[i].zxid >> 32);
  }
}

TEST_F(WayBackTest, ZxidsGrowThroughAThousandMovesAndStayFarFromTheirEnd) {
  uint64_t zxid = 0;
  for (int move = 0; move < 1000; ++move) {
    const uint64_t revision = zxid + model::kRestoreRevisionGap;
    zxid = uint64_t{ReadAt(20, revision).accepted_epoch + 1} << 32;
    ASSERT_GT(zxid, revision);
  }
  EXPECT_LT(zxid, model::kRestoreRevisionMax / 1000);
}

TEST_F(WayBackTest, RefusesWhatWouldMakeZxidsNegative) {
  EXPECT_GT(ReadAt(1, model::kRestoreRevisionMax + model::kRestoreRevisionGap).zxid, 0);
  term_ = ~uint64_t{0};
  EXPECT_THAT(Read().status().message(), HasSubstr("too high"));
  term_ = 1;
  revision_ = ~uint64_t{0} >> 1;
  EXPECT_THAT(Read().status().message(), HasSubstr("too high"));
}

TEST_F(WayBackTest, ASessionWithARandomPasswordKeepsItsLocksUntilItExpires) {
  snapshot_.sessions = {{7, 4000}, {8, 4000}};
  snapshot_.nodes["/lock"].owner = 7;
  MoveToPando();
  records_[codec::SessionKey(model::SessionId(7))] =
      codec::EncodeSession({.timeout_ms = 9000, .token_hash = std::string(32, 'r')});
  const ZooKeeperState state = Read().value();
  EXPECT_EQ(state.tree.sessions().at(7), 9000);
  EXPECT_EQ(state.tree.Find("/lock")->owner, 7U);
  EXPECT_THAT(state.warnings, ElementsAre(HasSubstr("cannot resume 1 of 2 sessions")));
}

TEST_F(WayBackTest, CountersBeyond32BitsAreThoseThatClientsSaw) {
  records_[codec::NodeKey("/a")] =
      codec::EncodeNode({.version = 0xffffffff, .acl_version = 0x100000005});
  records_[codec::DirectoryKey("/a")] =
      codec::EncodeDirectory({.creates = 0x80000000, .deletes = 0x80000000});
  const ZooKeeperState state = Read().value();
  EXPECT_EQ(state.tree.Find("/a")->version, 0x7fffffff);
  EXPECT_EQ(state.tree.Find("/a")->acl_version, 5);
  EXPECT_THAT(state.warnings, ElementsAre(HasSubstr("negative or used again below '/a'")));
}

TEST_F(WayBackTest, NamesTheBufferThatALargeNodeNeeds) {
  snapshot_.nodes["/large"].data = std::string(0xfffff, 'x');
  MoveToPando();
  EXPECT_THAT(Read().value().warnings, IsEmpty());
  *snapshot_.nodes["/large"].data += 'x';
  MoveToPando();
  EXPECT_THAT(Read().value().warnings, ElementsAre(HasSubstr("-Djute.maxbuffer=1114112")));
}

TEST_F(WayBackTest, NodesOfANamespaceDoNotBecomeMoreOpen) {
  const model::Identity reader = {"digest", "reader:x"};
  const model::Identity office = {"ip", "10.0.0.0/8"};
  const model::Identity desk = {"ip", "10.1.1.1"};
  const model::Identity outsider = {"digest", "outsider:x"};
  snapshot_.acls.push_back({{model::kAllPermissions, outsider}});
  snapshot_.acls.push_back({{model::kWrite, reader}, {model::kWrite, desk}});
  for (const char* path :
       {"/shop", "/shopping", "/zookeeper", "/zookeeper/quota", "/zookeeper/quota/shop"}) {
    snapshot_.nodes[path] = {};
  }
  snapshot_.nodes["/shop/of-outsider"].acl = 1;
  snapshot_.nodes["/shop/mixed"].acl = 2;
  MoveToPando();
  AddNamespace("/shop",
               {{reader, model::NamespaceRole::kRead}, {office, model::NamespaceRole::kWrite}});
  EXPECT_THAT(Read().status().message(), HasSubstr("outsiders would get into '/shop'"));

  const DataTree tree = Read(NamespacePolicy::kAsAcls).value().tree;
  const auto acl_at = [&](std::string_view path) { return tree.acls()[tree.Find(path)->acl]; };
  EXPECT_EQ(acl_at("/shop"),
            (model::Acl{{model::kRead, reader}, {model::kAllPermissions, office}}));
  EXPECT_EQ(acl_at("/shop/of-outsider"), (model::Acl{{0, acl::kAnyone}}));
  EXPECT_EQ(acl_at("/shop/mixed"), (model::Acl{{model::kWrite, desk}}));
  EXPECT_EQ(acl_at("/zookeeper/quota/shop"),
            (model::Acl{{model::kRead, reader}, {model::kRead, office}}));
  EXPECT_EQ(acl_at("/shopping"), model::OpenAcl());
}

TEST_F(WayBackTest, RefusesRecordsThatAreNoTreeOrOfANewerVersion) {
  records_ = {{codec::NodeKey("/no/parent"), codec::EncodeNode({})}};
  EXPECT_TRUE(absl::IsDataLoss(Read().status()));
  records_ = {{codec::NodeKey("/no-acl"), codec::EncodeNode({.acl = 4})}};
  EXPECT_TRUE(absl::IsDataLoss(Read().status()));
  records_ = {
      {codec::ScalarKey(codec::kVersionScalar), codec::EncodeNumber(model::kNewestVersion + 1)}};
  EXPECT_THAT(Read().status().message(), HasSubstr("newer version of Pando"));
}

}  // namespace
}  // namespace pando::migration::testing
