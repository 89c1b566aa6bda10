#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "base/rng.h"
#include "gtest/gtest.h"
#include "machine/testing/machine_fixture.h"
#include "model/machine_version.h"

namespace pando::machine {
namespace {

using Rows = std::vector<model::ListResult::Child>;

class LaterPages : public MachineFixture {
 protected:
  LaterPages() {
    Do(model::SetMachineVersion{model::kNewestVersion});
    Create("/p");
    for (const char* name : {"/p/a", "/p/m", "/p/z"}) Create(name, "first");
  }

  void Write(model::CommandBody body, model::SessionId session = {}) {
    const Applied applied =
        Apply({.identities = identities_, .session = session, .body = std::move(body)});
    if (applied.changes) since_.push_back(applied.changes);
  }
  static model::ListResult PageOf(const model::Reply& reply) {
    const auto* names = std::get_if<model::NamesResult>(&reply.result);
    if (names == nullptr) return std::get<model::ListResult>(reply.result);
    model::ListResult page{.next_after = names->next_after, .parent = names->parent};
    for (std::string& name : names->names.Copy()) page.children.push_back({std::move(name)});
    return page;
  }
  // Reads the first page of `list`, and returns it. `next_` then asks for the second.
  Rows Begin(model::List list) {
    since_.clear();
    const model::Reply reply = machine_.Query({.identities = reader_, .body = list});
    const model::ListResult page = PageOf(reply);
    next_ = std::move(list);
    next_.first_page = {reply.revision, page.parent};
    next_.after = page.next_after;
    return page.children;
  }
  model::Reply Next() {
    model::Reply reply = machine_.LaterPage({.identities = reader_, .body = next_}, [this] {
      std::optional<std::vector<const model::ChangeBatch*>> batches;
      if (has_changes_) batches.emplace();
      for (size_t i = 0; batches && i < since_.size(); ++i) batches->push_back(since_[i].get());
      return batches;
    });
    if (reply.ok()) next_.after = PageOf(reply).next_after;
    return reply;
  }

  void WriteAtRandom(base::Rng* rng) {
    const auto path = [rng] {
      const std::string child = absl::StrCat("/p/", rng->Below(12));
      return rng->Chance(400) ? absl::StrCat(child, "/", rng->Below(3)) : child;
    };
    const auto operation = [&]() -> model::Operation {
      const std::string data(rng->Below(4), 'd');
      switch (rng->Below(5)) {
        case 0:
          return model::Set{path(), data};
        case 1:
          return model::Delete{.path = path(), .recursive = true};
        case 2:
          return model::SetAcl{.path = path(), .acl = model::OpenAcl()};
        default:
          return model::Create{
              .path = path(),
              .data = data,
              .kind = rng->Chance(300) ? model::NodeKind::kEphemeral : model::NodeKind::kPersistent,
              .create_parents = true};
      }
    };
    if (!owner_) owner_ = Open();
    if (rng->Chance(60)) return Write(model::CloseSession{std::exchange(owner_, {})});
    model::Transaction transaction;
    for (uint64_t i = rng->Between(1, 2); i > 0; --i) {
      transaction.then_operations.push_back(operation());
    }
    Write(transaction, owner_);
  }

  const std::vector<model::Identity> reader_ = {{"world", "anyone"}};
  model::List next_;
  std::vector<std::shared_ptr<const model::ChangeBatch>> since_;
  bool has_changes_ = true;  // The server still has the changes since the first page.
  model::SessionId owner_;
};

TEST_F(LaterPages, ThePagesAreTheStateAtTheFirstWhateverIsWrittenBetweenThem) {
  base::Rng rng(1);
  for (int round = 0; round < 300; ++round) {
    model::List list{.path = "/p",
                     .prefix = rng.Chance(200) ? "1" : "",
                     .with_stat = rng.Chance(600),
                     .with_data = rng.Chance(500)};
    const Rows expected = Begin(list);
    list.page_size = static_cast<uint32_t>(rng.Between(1, 4));
    Rows rows = Begin(list);
    while (!next_.after.empty()) {
      for (uint64_t i = rng.Below(6); i > 0; --i) WriteAtRandom(&rng);
      const model::Reply reply = Next();
      ASSERT_TRUE(reply.ok()) << "round " << round << ": " << reply.error.detail;
      const model::ListResult page = PageOf(reply);
      EXPECT_EQ(page.parent, next_.first_page->parent);
      EXPECT_LE(page.children.size(), list.page_size);
      rows.insert(rows.end(), page.children.begin(), page.children.end());
    }
    ASSERT_EQ(rows, expected) << "round " << round;
    WriteAtRandom(&rng);
    if (rng.Chance(50)) revision_ += model::kRestoreRevisionGap;
  }
}

TEST_F(LaterPages, WithoutTheChangesOnlyAnUnchangedPageIsAnswered) {
  has_changes_ = false;
  Begin({.path = "/p", .page_size = 1, .with_data = true});
  Write(model::Set{"/p/z", "second"});
  EXPECT_EQ(PageOf(Next()).children, (Rows{{.name = "m", .data = "first"}}));
  EXPECT_EQ(Next().error.reason, model::Reason::kCompacted);

  Begin({.path = "/p", .page_size = 1});
  Write(model::Set{"/p/m", "second"});
  EXPECT_TRUE(Next().ok());
  Write(model::Delete{"/p/a"});
  EXPECT_EQ(Next().error.reason, model::Reason::kCompacted);
}

TEST_F(LaterPages, AParentThatWasCreatedAgainEndsTheList) {
  Begin({.path = "/p", .page_size = 1});
  Write(model::Delete{.path = "/p", .recursive = true});
  EXPECT_EQ(Next().error.reason, model::Reason::kNoNode);
  Write(model::Create{.path = "/p"});
  EXPECT_EQ(Next().error.reason, model::Reason::kCompacted);
}

TEST_F(LaterPages, AStatThatCannotBeDerivedEndsTheList) {
  Begin({.path = "/p", .page_size = 1, .with_stat = true});
  Write(model::Transaction{.then_operations = {model::ImportStat{.path = "/p/m", .version = 9}}});
  EXPECT_EQ(Next().error.reason, model::Reason::kCompacted);
}

TEST_F(LaterPages, AChildThatIsHiddenNowOrWasThenShowsOnlyItsName) {
  const model::Acl closed = {{model::kRead, {"ip", "10.0.0.1"}}};
  Write(model::SetAcl{.path = "/p/z", .acl = closed});
  Begin({.path = "/p", .page_size = 1, .with_data = true});
  Write(model::SetAcl{.path = "/p/m", .acl = closed});
  Write(model::Delete{"/p/m"});
  Write(model::SetAcl{.path = "/p/z", .acl = model::OpenAcl()});
  EXPECT_EQ(PageOf(Next()).children, (Rows{{.name = "m"}}));
  EXPECT_EQ(PageOf(Next()).children, (Rows{{.name = "z"}}));
}

}  // namespace
}  // namespace pando::machine
