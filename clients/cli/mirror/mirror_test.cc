#include "cli/mirror/mirror.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <map>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "cli/mirror/fake_source.h"
#include "model/path.h"

namespace pando::cli {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

// A mirror whose source answers at once.
class MirrorTest : public ::testing::Test {
 protected:
  void Begin(MirrorOptions options, const Inventory& target = {}) {
    mirror_.emplace(std::move(options), target);
  }

  // These change the source. Tests report the change with Changed, or do not.
  void Make(const std::string& path, const std::string& data) {
    FakeNode node;
    node.data = data;
    node.version = {++zxid_, zxid_, 0};
    node.children_changed = zxid_;
    source_[path] = node;
    const auto parent = source_.find(std::string(model::ParentPath(path)));
    if (parent == source_.end() || path == "/") return;
    parent->second.children_changed = zxid_;
    ++parent->second.counters.next_sequence;
  }
  void Set(const std::string& path, const std::string& data) {
    source_[path].data = data;
    source_[path].version.modified = ++zxid_;
    ++source_[path].counters.version;
  }
  void Delete(const std::string& path) {
    source_.erase(path);
    source_[std::string(model::ParentPath(path))].children_changed = ++zxid_;
  }

  // Answers questions and applies writes until none are left. Returns the writes as text.
  std::vector<std::string> Work() {
    std::vector<std::string> lines;
    for (;;) {
      if (const auto question = mirror_->NextQuestion()) {
        ++asked_[question->kind];
        mirror_->Answered(*question, AnswerTo(*question, source_));
      } else if (const auto write = mirror_->NextWrite()) {
        lines.push_back(LineOf(*write));
        const auto refused = refused_.find(write->path);
        mirror_->Written(*write, refused == refused_.end() ? "" : refused->second);
      } else {
        return lines;
      }
    }
  }

  static std::string LineOf(const Write& write) {
    if (write.kind == Write::Kind::kRemove) return "remove " + write.path;
    if (write.kind == Write::Kind::kCount) {
      return absl::StrCat("count ", write.path, " to ", write.after.next_sequence);
    }
    return absl::StrCat(write.is_new ? "create " : "update ", write.path,
                        write.sets_data ? " data=" + *write.data : "",
                        write.sets_acl && !write.is_new ? " acl" : "");
  }

  // Returns "path: reason" for each node that was left out.
  std::vector<std::string> LeftOut() const {
    std::vector<std::string> lines;
    mirror_->ForEachLeftOut([&](const Mirror::LeftOut& left_out) {
      const bool ephemeral = left_out.kind == Mirror::LeftOut::Kind::kEphemeral;
      const bool ahead = left_out.kind == Mirror::LeftOut::Kind::kAhead;
      lines.push_back(left_out.path + ": " +
                      (ahead ? "ahead" : left_out.reason.substr(0, ephemeral ? 9 : 7)));
    });
    return lines;
  }

  int64_t zxid_ = 0;
  FakeTree source_;
  std::map<std::string, std::string> refused_;
  std::map<Question::Kind, int> asked_;
  std::optional<Mirror> mirror_;
};

TEST_F(MirrorTest, CopiesParentsBeforeChildren) {
  Make("/a", "1");
  Make("/a/b", "2");
  Make("/a/b/c", "3");
  Make("/other", "4");
  Begin({"/a"});
  EXPECT_THAT(Work(), IsEmpty());
  EXPECT_FALSE(mirror_->caught_up());
  mirror_->Connected();
  EXPECT_THAT(Work(),
              ElementsAre("create /a data=1", "create /a/b data=2", "create /a/b/c data=3"));
  EXPECT_TRUE(mirror_->caught_up());
  EXPECT_EQ(mirror_->counts().created, 3u);
  EXPECT_EQ(mirror_->counts().bytes, 3u);
}

TEST_F(MirrorTest, CatchesUpOnlyWithTheLastWrite) {
  Make("/a", "1");
  Make("/a/b", "2");
  Begin({"/a"});
  mirror_->Connected();
  std::vector<Write> writes;
  while (writes.size() < 2) {
    if (const auto question = mirror_->NextQuestion())
      mirror_->Answered(*question, AnswerTo(*question, source_));
    while (const auto write = mirror_->NextWrite()) {
      writes.push_back(*write);
      EXPECT_FALSE(mirror_->caught_up());
      mirror_->Written(*write, "");
    }
  }
  EXPECT_TRUE(mirror_->caught_up());
}

TEST_F(MirrorTest, ANewNodeStartsWithTheNumbersOfItsDeletedChildren) {
  Make("/a", "1");
  source_["/a"].counters = {.version = 7, .next_sequence = 1'000};
  Make("/a/b", "2");
  Begin({"/a"});
  mirror_->Connected();
  mirror_->Answered(*mirror_->NextQuestion(), AnswerTo({Question::Kind::kNode, "/a"}, source_));
  const auto write = mirror_->NextWrite();
  EXPECT_EQ(write->after, (Counters{7, 0, 1'000}));
  mirror_->Written(*write, "");
  EXPECT_THAT(Work(), ElementsAre("create /a/b data=2"));
  EXPECT_THAT(LeftOut(), IsEmpty());
}

TEST_F(MirrorTest, CountsChangesThatItNeverSees) {
  Make("/a", "1");
  Begin({"/a"});
  mirror_->Connected();
  Work();
  Make("/a/b", "2");
  Delete("/a/b");
  mirror_->Changed("/a/b");
  EXPECT_THAT(Work(), ElementsAre("count /a to 1"));
  Set("/a", "1");
  mirror_->Changed("/a");
  EXPECT_THAT(Work(), ElementsAre("update /a"));
  EXPECT_EQ(asked_[Question::Kind::kChildren], 0);
  EXPECT_THAT(LeftOut(), IsEmpty());
}

TEST_F(MirrorTest, ReplacesANodeThatWasCreatedAnew) {
  Make("/a", "1");
  Make("/a/b", "2");
  Set("/a/b", "3");
  Begin({"/a"});
  mirror_->Connected();
  Work();
  Delete("/a/b");
  Make("/a/b", "3");
  mirror_->Changed("/a/b");
  EXPECT_THAT(Work(), ElementsAre("remove /a/b", "create /a/b data=3"));
  EXPECT_THAT(LeftOut(), IsEmpty());
}

TEST_F(MirrorTest, ReplacesOrReportsNodesThatAreAhead) {
  Make("/a", "1");
  Make("/a/b", "2");
  const Inventory target = {{"/a", FingerprintOf("1", model::OpenAcl(), {.next_sequence = 1})},
                            {"/a/b", FingerprintOf("2", model::OpenAcl(), {.version = 1})}};
  Begin({"/a"}, target);
  mirror_->Connected();
  EXPECT_THAT(Work(), IsEmpty());
  EXPECT_THAT(LeftOut(), ElementsAre("/a/b: ahead"));
  Begin({.top = "/a", .delete_extras = true, .replace_ahead = true}, target);
  mirror_->Connected();
  EXPECT_THAT(Work(), ElementsAre("remove /a/b", "create /a/b data=2", "remove /a/b", "remove /a",
                                  "create /a data=1", "create /a/b data=2"));
  EXPECT_THAT(LeftOut(), IsEmpty());
}

TEST_F(MirrorTest, ReportsCountersBeyondTheLimit) {
  Make("/a", "1");
  for (const Counters& counters : {Counters{.version = 10}, Counters{.next_sequence = 10}}) {
    source_["/a"].counters = counters;
    for (const int64_t limit : {10, 9}) {
      Begin({.top = "/a", .raise_max = limit});
      mirror_->Connected();
      EXPECT_THAT(Work(), ElementsAre("create /a data=1"));
      EXPECT_EQ(LeftOut(), std::vector<std::string>(limit == 9 ? 1 : 0, "/a: copied,"));
    }
  }
}

TEST_F(MirrorTest, TriesARefusedCounterAgainWithTheNextCheck) {
  Make("/a", "1");
  Begin({"/a"});
  mirror_->Connected();
  Work();
  ++source_["/a"].counters.next_sequence;
  refused_["/a"] = "denied";
  mirror_->RecheckSome(1);
  EXPECT_THAT(Work(), ElementsAre("count /a to 1"));
  EXPECT_THAT(LeftOut(), ElementsAre("/a: copied,"));
  refused_.clear();
  mirror_->RecheckSome(1);
  EXPECT_THAT(Work(), ElementsAre("count /a to 1"));
  EXPECT_THAT(LeftOut(), IsEmpty());
}

TEST_F(MirrorTest, FollowsEvents) {
  Make("/a", "1");
  Begin({"/a"});
  mirror_->Connected();
  Work();
  Set("/a", "2");
  mirror_->Changed("/a");
  EXPECT_THAT(Work(), ElementsAre("update /a data=2"));
  Make("/a/b", "3");
  Make("/a/b/c", "4");
  mirror_->Changed("/a/b/c");  // without an event for its parent, which was not readable then
  EXPECT_THAT(Work(), ElementsAre("create /a/b data=3", "create /a/b/c data=4"));
  Delete("/a/b/c");
  Delete("/a/b");
  mirror_->Changed("/a/b");
  EXPECT_THAT(Work(), ElementsAre("remove /a/b/c", "remove /a/b"));
  EXPECT_TRUE(mirror_->idle());
  mirror_->Changed("/other");
  EXPECT_TRUE(mirror_->idle());
}

TEST_F(MirrorTest, FindsMissedChangesAfterReconnecting) {
  Make("/a", "1");
  Make("/a/b", "2");
  Make("/a/c", "3");
  Begin({"/a"});
  mirror_->Connected();
  Work();
  mirror_->Lost();
  Set("/a/b", "4");
  Delete("/a/c");
  Make("/a/d", "5");
  source_["/a"].acl = {{1, {"world", "anyone"}}};
  ++source_["/a"].version.acl;
  EXPECT_EQ(mirror_->NextQuestion(), std::nullopt);
  asked_.clear();
  mirror_->Connected();
  EXPECT_THAT(Work(), ::testing::UnorderedElementsAre("update /a acl", "update /a/b data=4",
                                                      "remove /a/c", "create /a/d data=5"));
  EXPECT_EQ(asked_[Question::Kind::kStat], 3);
}

TEST_F(MirrorTest, RecheckingUnchangedNodesNeedsOneRequestEach) {
  Make("/a", "1");
  for (int i = 0; i < 10; ++i) Make(absl::StrCat("/a/", i), "x");
  Begin({"/a"});
  mirror_->Connected();
  Work();
  asked_.clear();
  mirror_->RecheckSome(5);
  EXPECT_THAT(Work(), IsEmpty());
  EXPECT_EQ(asked_[Question::Kind::kStat], 5);
  source_["/a/9"].acl = {{1, {"world", "anyone"}}};
  ++source_["/a/9"].version.acl;
  mirror_->RecheckSome(6);  // continues where it stopped
  EXPECT_THAT(Work(), ElementsAre("update /a/9 acl"));
  EXPECT_EQ(asked_[Question::Kind::kChildren], 0);
}

TEST_F(MirrorTest, DoesNotWriteEqualNodes) {
  Make("/a", "1");
  Make("/a/b", "2");
  const Fingerprint equal = FingerprintOf("2", model::OpenAcl());
  const Fingerprint other = FingerprintOf("3", model::OpenAcl(), {.next_sequence = 2});
  Begin({"/a"}, {{"/a", other}, {"/a/b", equal}, {"/a/extra", equal}});
  mirror_->Connected();
  EXPECT_THAT(Work(), ElementsAre("update /a data=1"));
  EXPECT_THAT(mirror_->Copied(), ::testing::SizeIs(2));
}

TEST_F(MirrorTest, DeletesExtraNodesIfRequested) {
  Make("/a", "1");
  Begin({"/a", /*delete_extras=*/true}, {{"/a/x", {}}, {"/a/x/y", {}}, {"/a", {}}});
  mirror_->Connected();
  EXPECT_THAT(Work(), ElementsAre("update /a data=1 acl", "remove /a/x/y", "remove /a/x"));
}

TEST_F(MirrorTest, KeepsParentsOfExtraNodes) {
  Make("/a", "1");
  Make("/a/b", "2");
  Make("/a/b/c", "3");
  Begin({"/a"}, {{"/a/b", {}}, {"/a/b/extra", {}}});
  mirror_->Connected();
  Work();
  Delete("/a/b/c");
  Delete("/a/b");
  mirror_->Changed("/a/b/c");
  mirror_->Changed("/a/b");
  EXPECT_THAT(Work(), ElementsAre("remove /a/b/c"));
  Make("/a/b", "4");
  mirror_->Changed("/a/b");
  EXPECT_THAT(Work(), ElementsAre("update /a/b data=4", "count /a to 2"));
}

TEST_F(MirrorTest, LeavesOutEphemeralNodes) {
  Make("/a", "1");
  Make("/a/e", "2");
  source_["/a/e"].ephemeral = true;
  Begin({"/a"});
  mirror_->Connected();
  EXPECT_THAT(Work(), ElementsAre("create /a data=1", "count /a to 1"));
  EXPECT_THAT(LeftOut(), ElementsAre("/a/e: ephemeral"));
  Delete("/a/e");
  mirror_->Changed("/a/e");
  Work();
  EXPECT_THAT(LeftOut(), IsEmpty());
  Make("/a/e", "3");
  mirror_->Changed("/a/e");
  EXPECT_THAT(Work(), ElementsAre("create /a/e data=3"));
}

TEST_F(MirrorTest, RetriesUnreadableNodes) {
  Make("/a", "1");
  Make("/a/b", "2");
  Make("/a/b/c", "3");
  source_["/a/b"].denied = true;
  Begin({"/a"});
  mirror_->Connected();
  EXPECT_THAT(Work(), ElementsAre("create /a data=1", "count /a to 1"));
  EXPECT_THAT(LeftOut(), ElementsAre("/a/b: its ACL"));
  source_["/a/b"].denied = false;
  mirror_->RecheckSome(2);
  EXPECT_THAT(Work(), ElementsAre("create /a/b data=2", "create /a/b/c data=3"));
  EXPECT_THAT(LeftOut(), ElementsAre("/a: ahead"));
}

TEST_F(MirrorTest, RewritesRefusedNodesCompletely) {
  Make("/a", "1");
  Make("/a/b", "2");
  Make("/a/b/c", "3");
  Begin({"/a"});
  refused_["/a/b"] = "too large";
  mirror_->Connected();
  EXPECT_THAT(Work(), ElementsAre("create /a data=1", "create /a/b data=2", "count /a to 1"));
  EXPECT_THAT(LeftOut(), ElementsAre("/a/b: too lar"));
  refused_.clear();
  mirror_->RecheckSome(2);
  EXPECT_THAT(Work(), ElementsAre("create /a/b data=2", "create /a/b/c data=3"));
  Set("/a/b", "4");
  refused_["/a/b"] = "denied";
  mirror_->Changed("/a/b");
  EXPECT_THAT(Work(), ElementsAre("update /a/b data=4"));
  refused_.clear();
  mirror_->RecheckSome(3);
  EXPECT_THAT(Work(), ElementsAre("update /a/b data=4 acl"));
  EXPECT_THAT(LeftOut(), ElementsAre("/a: ahead", "/a/b: ahead"));
}

TEST_F(MirrorTest, ReportsAclsWithoutHashes) {
  Make("/a", "1");
  source_["/a"].acl = {{31, {"digest", "ann:x"}}};
  Begin({"/a"});
  mirror_->Connected();
  Work();
  EXPECT_THAT(LeftOut(), ElementsAre("/a: its ACL"));
}

TEST_F(MirrorTest, WritesOneVersionOfANodeAtATime) {
  Make("/a", "1");
  Begin({"/a"});
  mirror_->Connected();
  mirror_->Answered(*mirror_->NextQuestion(), AnswerTo({Question::Kind::kNode, "/a"}, source_));
  const auto write = mirror_->NextWrite();
  ASSERT_TRUE(write);
  Set("/a", "2");
  mirror_->Changed("/a");
  EXPECT_EQ(mirror_->NextQuestion(), std::nullopt);
  mirror_->Written(*write, "");
  EXPECT_THAT(Work(), ElementsAre("update /a data=2"));
}

TEST_F(MirrorTest, FinishSyncsAndRechecksAllNodes) {
  Make("/a", "1");
  Begin({"/a"});
  mirror_->Connected();
  Work();
  mirror_->Finish();
  EXPECT_FALSE(mirror_->done());
  source_["/a"].acl = {{1, {"world", "anyone"}}};  // without an event
  ++source_["/a"].version.acl;
  EXPECT_THAT(Work(), ElementsAre("update /a acl"));
  EXPECT_TRUE(mirror_->done());
  EXPECT_EQ(asked_[Question::Kind::kSync], 1);
  mirror_->Changed("/a");  // too late
  EXPECT_TRUE(mirror_->done());
}

TEST_F(MirrorTest, ReportsAMissingTopNode) {
  Make("/a", "1");
  Begin({"/b"});
  mirror_->Connected();
  Work();
  EXPECT_TRUE(mirror_->top_is_missing());
  Begin({"/a"});
  mirror_->Connected();
  Work();
  source_.clear();
  mirror_->Changed("/a");
  EXPECT_THAT(Work(), ElementsAre("remove /a"));
  EXPECT_FALSE(mirror_->top_is_missing());
}

TEST_F(MirrorTest, DoesNotCopyZooKeepersOwnNodes) {
  Make("/", "");
  Make("/a", "1");
  Make("/zookeeper", "");
  Make("/zookeeper/config", "2");
  source_["/"].counters.next_sequence = 1;
  Begin({"/"}, {{"/", FingerprintOf("", model::OpenAcl())}});
  mirror_->Connected();
  EXPECT_THAT(Work(), ElementsAre("create /a data=1"));
  mirror_->Changed("/zookeeper/config");
  EXPECT_TRUE(mirror_->idle());
}

TEST_F(MirrorTest, LimitsPendingQuestions) {
  Make("/a", "1");
  for (int i = 0; i < 10; ++i) Make(absl::StrCat("/a/", i), "x");
  Begin({"/a", false, /*questions_max=*/3});
  mirror_->Connected();
  mirror_->Answered(*mirror_->NextQuestion(), AnswerTo({Question::Kind::kNode, "/a"}, source_));
  mirror_->Written(*mirror_->NextWrite(), "");
  EXPECT_FALSE(mirror_->caught_up());
  mirror_->Answered(*mirror_->NextQuestion(), AnswerTo({Question::Kind::kChildren, "/a"}, source_));
  EXPECT_FALSE(mirror_->caught_up());
  for (int i = 0; i < 3; ++i) EXPECT_TRUE(mirror_->NextQuestion());
  EXPECT_FALSE(mirror_->NextQuestion());
}

TEST(Inventory, DifferencesAreMissingOrUnequalNodes) {
  const model::Acl open = model::OpenAcl();
  const Inventory a = {{"/a", FingerprintOf("1", open)},
                       {"/b", FingerprintOf("2", open)},
                       {"/c", FingerprintOf("3", open)}};
  Inventory b = {{"/a", FingerprintOf("1", open)}, {"/b", FingerprintOf("x", open)}, {"/d", {}}};
  EXPECT_THAT(DifferencesOf(a, b), ElementsAre("/b", "/c", "/d"));
  EXPECT_THAT(DifferencesOf(a, a), IsEmpty());
  EXPECT_EQ(DigestOf(a), DigestOf(Inventory(a)));
  EXPECT_NE(DigestOf(a), DigestOf(b));
}

TEST(Inventory, FingerprintDependsOnDataAndAcl) {
  const model::Acl open = model::OpenAcl();
  EXPECT_NE(FingerprintOf(std::nullopt, open), FingerprintOf("", open));
  EXPECT_NE(FingerprintOf("", open), FingerprintOf("", {{1, {"world", "anyone"}}}));
  EXPECT_EQ(FingerprintOf("x", open), FingerprintOf("x", open));
}

}  // namespace
}  // namespace pando::cli
