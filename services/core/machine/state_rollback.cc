// The part of State that begins, commits and rolls back a transaction.
#include "base/check.h"
#include "base/wire.h"
#include "machine/footprint.h"
#include "machine/state.h"
#include "model/limits.h"
#include "model/path.h"

namespace pando::machine {

void State::Begin() {
  CHECK(!in_transaction_);
  in_transaction_ = true;
  digest_before_ = digest_;
  delta_before_ = *delta_;
}

void State::Commit() {
  CHECK(in_transaction_);
  in_transaction_ = false;
  for (Undo& undo : journal_) {
    if (undo.keeper) *undo.keeper = std::move(undo.node);
  }
  for (const model::RecordWrite& write : staged_) delta_->Add(write.key, write.value);
  staged_.clear();
  journal_.clear();
  written_.clear();
  unstaged_journal_.clear();
}

void State::Rollback() {
  CHECK(in_transaction_);
  in_transaction_ = false;
  UndoStaged();
  UndoUnstaged();
  digest_ = digest_before_;
}

void State::UndoStaged() {
  for (; !journal_.empty(); journal_.pop_back()) {
    Undo& undo = journal_.back();
    if (undo.node == nullptr) {
      CHECK(ApplyRecord(undo.key, undo.before));
      continue;
    }
    const std::string_view value = undo.node->value();
    const std::string path = codec::ParseNodeKey(undo.key)->path();
    SetNode(path, tree_.Find(path), value, nullptr, std::move(undo.node));
  }
  written_.clear();
  staged_.clear();
}

void State::UndoUnstaged() {
  std::vector<model::RecordView> previous;
  for (base::Reader reader(unstaged_journal_); !reader.done();) {
    model::RecordView& record = previous.emplace_back();
    record.key = reader.Bytes();
    if (reader.Bool()) record.value = reader.Bytes();
  }
  for (; !previous.empty(); previous.pop_back()) {
    CHECK(ApplyRecord(previous.back().key, previous.back().value));
  }
  unstaged_journal_.clear();
  *delta_ = std::move(delta_before_);
}

}  // namespace pando::machine
