// ImportStat: gives a copy of a node the counters and times of its original.
#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "machine/execution.h"
#include "model/limits.h"
#include "model/usage.h"

namespace pando::machine {
namespace {

model::Error CheckImportedNumbers(const model::ImportStat& stat) {
  const auto invalid = [&stat](std::string detail) {
    return model::Error{
        .reason = model::Reason::kInvalidArgument, .path = stat.path, .detail = std::move(detail)};
  };
  for (const int64_t counter : {stat.version, stat.acl_version, stat.next_sequence}) {
    if (counter < 0 || counter > model::kCreatesMinMax) {
      return invalid(absl::StrCat("an imported version or sequence number must be between 0 and ",
                                  model::kCreatesMinMax));
    }
  }
  for (const int64_t time_ms : {stat.ctime_ms.value_or(0), stat.mtime_ms.value_or(0)}) {
    if (time_ms < 0 || time_ms > model::kImportedTimeMsMax) {
      return invalid(absl::StrCat("an imported time must be between 0 and ",
                                  model::kImportedTimeMsMax, " ms since 1970"));
    }
  }
  return {};
}

}  // namespace

model::Error Execution::CheckImport(const model::ImportStat& stat) {
  if (!HasParity()) return NeedsUpgrade("import_stat");
  if (model::Error error = CheckPath(*state_, stat.path); !error.ok()) return error;
  if (model::Error error = CheckImportedNumbers(stat); !error.ok()) return error;
  const tree::Node* node = state_->tree().Find(stat.path);
  if (node == nullptr) return NoNode(stat.path);
  const codec::NodeRecord record = node->record();
  // The creator may have given the node an ACL that leaves nobody ADMIN.
  if (record.create_revision != revision_) {
    model::Error denied = Permit(NeedOf(stat), stat.path, *node);
    if (!denied.ok()) return denied;
  }
  if (record.kind == model::NodeKind::kEphemeral && stat.next_sequence != 0) {
    return model::ErrorOf(model::Cause::kFirstSequenceOfEphemeral, stat.path);
  }
  return CountRewritten(stat.path, static_cast<int64_t>(model::DataBytes(record.data)));
}

model::Error Execution::Apply(const model::ImportStat& stat, model::OperationResult* result) {
  if (model::Error error = CheckImport(stat); !error.ok()) return error;
  const tree::Node* node = state_->tree().Find(stat.path);
  const codec::NodeRecord before = node->record();

  codec::DirectoryRecord directory{.children_revision = before.create_revision};
  if (node->directory() != nullptr) directory = node->directory()->record();
  if (stat.next_sequence > directory.creates) {
    // As if the missing children had been created and deleted.
    directory.deletes += stat.next_sequence - directory.creates;
    directory.creates = stat.next_sequence;
    state_->PutDirectory(stat.path, directory);
  }

  codec::NodeRecord after = before;
  after.version = std::max(before.version, stat.version);
  after.acl_version = std::max(before.acl_version, stat.acl_version);
  after.ctime.ms = stat.ctime_ms.value_or(before.ctime.ms);
  after.mtime.ms = stat.mtime_ms.value_or(before.mtime.ms);
  const bool modified =
      after.version != before.version || after.ctime != before.ctime || after.mtime != before.mtime;
  const bool changed = modified || after.acl_version != before.acl_version;
  if (modified) after.modify_revision = revision_;
  std::optional<model::Change::Previous> previous;
  if (modified) previous = KeepPrevious(before);
  if (changed) state_->PutNode(stat.path, after);

  node = state_->tree().Find(stat.path);
  *result = {.path = stat.path, .stat = node->stat()};
  // Watchers see one event for a node that is written and given its Stat.
  if (!changes_->empty() && changes_->back().path == stat.path &&
      (!modified || changes_->back().kind != model::ChangeKind::kAclChanged)) {
    changes_->back().stat = result->stat;
  } else if (modified) {
    RecordChange(model::ChangeKind::kDataChanged, stat.path, *node);
    changes_->back().previous = std::move(previous);
  } else if (changed) {
    RecordAclChange(stat.path, state_->AclOf(after.acl));
  } else {
    return {};
  }
  changes_->back().has_imported_stat = true;
  return {};
}

}  // namespace pando::machine
