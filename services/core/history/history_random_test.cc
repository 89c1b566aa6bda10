// Random commands, namespaces and restarts on a log that is too small. The model is every change
// ever made, and the result of a Get after every revision.
#include <algorithm>
#include <array>
#include <cstdint>
#include <map>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "acl/membership.h"
#include "acl/oldest_kept.h"
#include "base/rng.h"
#include "gtest/gtest.h"
#include "history/testing/history_fixture.h"
#include "model/path.h"

namespace pando::history {
namespace {

constexpr std::array kPaths = {"/a", "/a/x", "/a/y", "/b", "/b/x", "/b/x/z", "/c", "/c/x"};

class RandomHistory : public HistoryFixture {
 public:
  RandomHistory(uint64_t seed, std::map<std::string, int>* outcomes)
      : rng_(seed), outcomes_(*outcomes) {}

  void Step() {
    Do(AnyCommand());
    for (const char* path : kPaths) truth_[{machine_.applied(), path}] = Get(path, kSuperuser);
    if (rng_.Chance(10)) Reopen();
    if (rng_.Chance(400)) CheckGetAt();
    if (rng_.Chance(60)) CheckList();
  }

 private:
  std::string AnyPath() { return kPaths[rng_.Below(kPaths.size())]; }
  const Identities& AnyCaller() { return *std::array{&kAnn, &kBob, &kSuperuser}[rng_.Below(3)]; }
  model::NodeBytes AnyData(const std::string& path) {
    if (rng_.Chance(50)) return std::nullopt;
    return absl::StrCat(rng_.Next(), std::string(rng_.Below(path[1] == 'b' ? 20 : 3'000), 'v'));
  }
  model::Set AnySet() {
    const std::string path = AnyPath();
    return {path, AnyData(path)};
  }
  model::CommandBody AnyCommand() {
    const std::string path = AnyPath();
    const std::string top = path.substr(0, 2);
    const uint64_t choice = rng_.Below(100);
    if (choice < 45) return AnySet();
    if (choice < 55) return model::Transaction{.then_operations = {AnySet(), AnySet(), AnySet()}};
    if (choice < 78)
      return model::Create{.path = path, .data = AnyData(path), .create_parents = true};
    if (choice < 83) return model::Delete{.path = path, .recursive = true};
    if (choice < 90) {
      const model::Acl only_ann = {{model::kRead, kAnn.front()}};
      return model::SetAcl{.path = path, .acl = rng_.Chance(600) ? model::OpenAcl() : only_ann};
    }
    if (choice < 93) return model::CreateNamespace{top};
    if (choice < 94) return model::RemoveNamespace{top, /*keep_nodes=*/true};
    const auto role = rng_.Chance(800) ? model::NamespaceRole::kRead : model::NamespaceRole::kNone;
    return model::SetNamespaceRole{top, {(rng_.Chance(500) ? kAnn : kBob).front(), role}, true};
  }

  bool MayRead(const model::Change& change, const Identities& caller) const {
    return acl::MaySee(*machine_.namespaces(), change, caller) &&
           acl::Allows(*change.acl, model::kRead, caller) &&
           Get(change.path, caller).error.reason != model::Reason::kPermissionDenied &&
           LaterAclsAllow(change.path, change.revision, caller);
  }
  // Checks the node that was at `path` at `revision`, and while no node is there, its ancestors.
  bool LaterAclsAllow(std::string_view path, model::Revision revision,
                      const Identities& caller) const {
    if (!LastAclAllows(path, revision, caller)) return false;
    const model::Acl* const present = machine_.AclOf(path);
    if (present != nullptr) return acl::Allows(*present, model::kRead, caller);
    if (LaterAclsAllow(model::ParentPath(path), revision, caller)) return true;
    ++outcomes_["hidden by an ancestor"];
    return false;
  }
  // Returns false if the node was deleted later, with a changed ACL that does not let `caller` read
  // it.
  bool LastAclAllows(std::string_view path, model::Revision revision,
                     const Identities& caller) const {
    for (const auto& batch : batches_) {
      for (const model::Change& later : batch->changes) {
        if (later.kind != model::ChangeKind::kDeleted || later.revision < revision ||
            later.path != path) {
          continue;
        }
        if (later.stat.acl_version == 0) return true;
        auto dropped = log_->kept()->dropped;
        if (later.revision <= dropped[later.space] || acl::Allows(*later.acl, model::kRead, caller))
          return true;
        ++outcomes_["hidden by the last ACL"];
        return false;
      }
    }
    return true;
  }
  // True if the caller may read the node by its first change after `revision`, or else now.
  bool MayReadAt(const std::string& path, model::Revision revision,
                 const Identities& caller) const {
    for (const auto& batch : batches_) {
      for (const model::Change& change : batch->changes) {
        if (change.revision > revision && change.path == path) return MayRead(change, caller);
      }
    }
    return Get(path, caller).error.ok();
  }

  void CheckGetAt() {
    const std::string path = AnyPath();
    const Identities& caller = AnyCaller();
    const model::Revision revision =
        machine_.applied() - rng_.Below(std::min<uint64_t>(truth_.size() / kPaths.size(), 200));
    SCOPED_TRACE(absl::StrCat(path, " at ", revision.value(), " of ", machine_.applied().value()));
    const Node got = GetAt(path, revision, caller);
    ++outcomes_[absl::StrCat("get ", model::ReasonName(got.error.reason))];
    if (!acl::MayEnter(*machine_.namespaces(), path, caller)) {
      EXPECT_EQ(got.error.reason, model::Reason::kPermissionDenied);
    } else if (got.error.reason == model::Reason::kPermissionDenied) {
      EXPECT_NE(caller, kSuperuser);
    } else if (got.error.reason == model::Reason::kCompacted) {
      EXPECT_LT(revision + 1, got.error.oldest);
      EXPECT_GT(acl::OldestKept(*log_->kept(), *machine_.namespaces(), {path}, kSuperuser),
                model::Revision(1));
      if (revision + 1 >= log_->oldest()) ++outcomes_["get COMPACTED within the log"];
    } else {
      Node want = truth_.at({revision, path});
      want.stat.children_revision = {};
      want.stat.children_version = want.stat.children_count = 0;
      EXPECT_EQ(got.error.reason, want.error.reason);
      EXPECT_EQ(got.data, want.data);
      EXPECT_EQ(got.stat, want.stat);
      EXPECT_TRUE(!got.error.ok() || MayReadAt(path, revision, caller));
    }
  }

  void CheckList() {
    const Identities& caller = AnyCaller();
    ChangePage::Request request{.path = rng_.Chance(200) ? "/" : AnyPath(),
                                .recursive = rng_.Chance(600)};
    if (rng_.Chance(300)) request.since = {now_.ms - static_cast<int64_t>(rng_.Below(100'000))};
    request.newest_first = rng_.Chance(500);
    SCOPED_TRACE(absl::StrCat("list ", request.path, " at ", machine_.applied().value()));
    const Listing got = List(request, caller,
                             {.bytes_max = rng_.Below(20'000),
                              .steps_max = rng_.Between(1, 3),
                              .entries_max = rng_.Between(1, 20)});
    ++outcomes_[absl::StrCat("list ", model::ReasonName(got.error.reason))];
    ASSERT_EQ(got.error.ok(), acl::MayEnter(*machine_.namespaces(), request.path, caller));
    if (!got.error.ok()) return;
    if (got.oldest < log_->oldest()) ++outcomes_["list beyond other shares"];
    if (got.pages > 2) ++outcomes_["list in pages"];
    using Row = std::tuple<model::Revision, model::ChangeKind, std::string, model::NodeBytes,
                           base::WallTime>;
    std::vector<Row> want;
    for (const auto& batch : batches_) {
      if (batch->revision < got.oldest || batch->time < request.since) continue;
      for (const model::Change& change : batch->changes) {
        const bool matches = request.recursive ? model::IsWithin(change.path, request.path)
                                               : change.path == request.path;
        if (!matches || !MayRead(change, caller)) continue;
        want.emplace_back(change.revision, change.kind, change.path, change.data.Copy(),
                          batch->time);
      }
    }
    std::vector<Row> rows;
    for (const ChangePage::Entry& entry : got.entries) {
      const model::Change& change = entry.change;
      rows.emplace_back(change.revision, change.kind, change.path, change.data.Copy(), entry.time);
    }
    if (request.newest_first) std::reverse(rows.begin(), rows.end());
    EXPECT_TRUE(rows == want) << rows.size() << " changes instead of " << want.size();
  }

  base::Rng rng_;
  std::map<std::string, int>& outcomes_;
  std::map<std::pair<model::Revision, std::string>, Node> truth_;
};

TEST(HistoryRandomTest, AnswersAreTrueOrRefused) {
  std::map<std::string, int> outcomes;
  for (uint64_t seed = 1; seed <= 12 && !HasFailure(); ++seed) {
    SCOPED_TRACE(absl::StrCat("seed ", seed));
    RandomHistory history(seed, &outcomes);
    for (int step = 0; step < 800 && !HasFailure(); ++step) history.Step();
  }
  for (const char* outcome : {"get OK", "get NO_NODE", "get COMPACTED", "get PERMISSION_DENIED",
                              "list OK", "list PERMISSION_DENIED", "list beyond other shares",
                              "list in pages", "hidden by the last ACL", "hidden by an ancestor"}) {
    EXPECT_GE(outcomes[outcome], 30) << outcome;
  }
  EXPECT_EQ(outcomes["get COMPACTED within the log"], 0);
}

}  // namespace
}  // namespace pando::history
