#include "store/state_writer.h"

#include <utility>

namespace pando::store {
namespace {

// Batch size: each batch is synced once, and LevelDB keeps it in memory.
constexpr size_t kBatchBytes = size_t{4} << 20;
// LevelDB writes each record to a log, to a table, and again when it compacts. Only then does it
// delete the earlier copies.
constexpr size_t kCopiesMax = 4;

}  // namespace

absl::StatusOr<std::unique_ptr<StateWriter>> StateWriter::Create(io::Disk* disk,
                                                                 const std::string& dir,
                                                                 const io::StateMark& mark,
                                                                 const StateOptions& options) {
  absl::StatusOr<State> state = CreateState(disk, dir, mark.revision, options);
  if (!state.ok()) return state.status();
  return std::unique_ptr<StateWriter>(new StateWriter(disk, mark, *std::move(state)));
}

absl::Status StateWriter::Add(std::string_view key, std::string_view value) {
  // The empty key belongs to the mark and sorts before all others, so this rejects it too.
  if (key <= last_key_) return absl::DataLossError("the records of the snapshot are not sorted");
  last_key_ = key;
  batch_.Add(key, value);
  if (batch_.bytes() < kBatchBytes) return absl::OkStatus();
  PANDO_RETURN_IF_ERROR(AwaitWrite());
  write_ = std::async(std::launch::async, [this, batch = std::exchange(batch_, model::Delta())] {
    return WriteBatch(batch, io::StateMark());
  });
  return absl::OkStatus();
}

absl::StatusOr<State> StateWriter::Finish() {
  PANDO_RETURN_IF_ERROR(AwaitWrite());
  PANDO_RETURN_IF_ERROR(WriteBatch(batch_, mark_));
  return std::move(state_);
}

absl::Status StateWriter::AwaitWrite() { return write_.valid() ? write_.get() : absl::OkStatus(); }

absl::Status StateWriter::WriteBatch(const model::Delta& batch, const io::StateMark& mark) {
  const absl::StatusOr<uint64_t> free_bytes = disk_->FreeBytes();
  if (!free_bytes.ok()) return free_bytes.status();
  if (*free_bytes < kCopiesMax * batch.bytes()) {
    return absl::ResourceExhaustedError(
        "not enough free disk space for a copy of the tree, not counting --disk-reserve");
  }
  return state_.tree->Build(batch, mark);
}

}  // namespace pando::store
