#include "cli/copy/plan.h"

#include <algorithm>

#include "base/wire.h"
#include "cli/subtree/history_reach.h"
#include "model/limits.h"

namespace pando::cli {

absl::Status CopyPlan::AddWrite(subtree::Spool* phase, const std::string& key, const Write& write,
                                uint64_t old_bytes, uint64_t new_bytes) {
  std::string encoded = EncodeWrite(write);
  // Each operation repeats the path, and has a Stat in the response. Do not raise the estimate in
  // `size.bytes`: scripts rely on an atomic plan staying atomic.
  constexpr uint64_t kOperationBytes = 156;
  constexpr uint64_t kLoggedOperationBytes = 64;
  const uint64_t path_bytes = source.origin.root.size() + write.path.size();
  const bool overwrites = !write.is_new && write.sets_data;
  const uint64_t operations =
      1U + (overwrites && write.sets_acl ? 1U : 0U) + (write.sets_stat ? 1U : 0U);
  const uint64_t conditions = write.expected_create_revision != 0 ? 2 : 0;
  size.bytes += encoded.size() + operations * (kOperationBytes + path_bytes);
  size.command_bytes += encoded.size() - write.path.size() +
                        (operations + conditions) * (kLoggedOperationBytes + path_bytes);
  if (conditions > 0) ++size.compares;
  if (overwrites || write.kind == Write::Kind::kRemove) size.replaced_bytes += old_bytes;
  const uint64_t node_bytes = std::max(old_bytes, new_bytes);
  if (write.sets_acl) size.rewritten_bytes += node_bytes;
  if (write.sets_acl && !write.is_new) size.logged_bytes += node_bytes;
  if (write.sets_stat) size.rewritten_bytes += node_bytes;
  base::Writer(&encoded).Fixed32(static_cast<uint32_t>(encoded.size() + old_bytes));
  return phase->Add(key, encoded);
}

PlannedWrite CopyPlan::WriteOf(const std::string& value) const {
  const std::string_view bytes = value;
  const size_t end = bytes.size() - sizeof(uint32_t);
  return {DecodeWrite(bytes.substr(0, end)), base::Reader(bytes.substr(end)).Fixed32()};
}

bool CopyPlan::is_undoable_at_once() const {
  return writes.size() + source_removals.size() == 1 ||
         size.replaced_bytes <= subtree::kUndoableRequestBytesMax;
}

bool CopyPlan::needs_no_undo() const {
  if (loss.empty() || options.on_loss == subtree::OnLoss::kIgnore) return false;
  if (recursive) return true;
  // A move that keeps the ACLs is taken back by moving the nodes again.
  if (purpose == CopyPurpose::kMove) return options.no_acls;
  return options.scope != CopyScope::kMissing && counts.overwritten + counts.deleted > 0;
}

bool CopyPlan::atomic() const {
  constexpr uint64_t kBytesMax = model::kCommandBytesMax / 4 * 3;
  // The remaining 128 KiB of the command are reserved for this client's identities.
  constexpr uint64_t kLoggedBytesMax = model::kCommandBytesMax - 128 * model::kKiB;
  const bool prefers_batches =
      !is_undoable_at_once() && !options.atomic_only && options.on_loss != subtree::OnLoss::kIgnore;
  return purpose != CopyPurpose::kCopy && namespaces.empty() && !prefers_batches &&
         size.bytes <= kBytesMax && size.command_bytes <= kLoggedBytesMax &&
         size.compares <= model::kTransactComparesMax &&
         size.rewritten_bytes <= static_cast<uint64_t>(model::kRewrittenBytesMax);
}

void CopyPlan::AddFailure(const std::string& path, const std::string& reason) {
  ++counts.failed;
  if (failures.size() < kFailuresMax) failures.push_back(path + ": " + reason);
}

absl::Status CopyPlan::AddStep(const CopyStep& step) {
  if (!options.list_steps) return absl::OkStatus();
  std::string value;
  base::Writer writer(&value);
  for (const std::string* text : {&step.action, &step.reason, &step.detail}) writer.Bytes(*text);
  for (const std::string& change : step.changes) writer.Bytes(change);
  return steps.Add(step.path, value);
}

absl::Status ForEachStep(CopyPlan* plan, const std::function<void(const CopyStep&)>& take) {
  return plan->steps.ForEach([&](const std::string& path, const std::string& value) {
    base::Reader reader(value);
    CopyStep step{.path = path};
    for (std::string* text : {&step.action, &step.reason, &step.detail}) *text = reader.Bytes();
    while (reader.ok() && !reader.done()) step.changes.emplace_back(reader.Bytes());
    take(step);
    return absl::OkStatus();
  });
}

}  // namespace pando::cli
