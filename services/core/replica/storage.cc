#include "replica/storage.h"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "model/limits.h"
#include "model/memory.h"
#include "replica/members/slow_leader.h"

namespace pando::replica {
namespace {

// The least time between two attempts to transfer the leadership.
constexpr base::Duration kOverloadTransferInterval = std::chrono::seconds(5);
// The effects of one command can exceed the limit on the store's lag by themselves: the end of a
// session, for example, has the paths of all its ephemeral nodes. Refusing writes would not free
// that memory any sooner, and would stop all clients for the seconds that the store needs. So one
// write above this size does not count as lag.
constexpr size_t kOutsizedBytesMin = 4 * model::kCommandBytesMax;

}  // namespace

Storage::Storage(Context& ctx, const Recovered& recovered)
    : ctx_(ctx),
      first_kept_(recovered.raft.first_on_disk),
      stored_(ctx.state.applied()),
      tree_(stored_),
      snapshot_(recovered.snapshot_revision) {
  UpdateMemoryLimits();
}

void Storage::Write(const model::Entry& entry, model::Delta&& delta,
                    std::shared_ptr<const model::ChangeBatch> changes) {
  const size_t bytes = delta.bytes() + (changes ? changes->bytes() : 0);
  unstored_.emplace_back(entry.index, bytes);
  unstored_bytes_ += bytes;
  if (bytes > kOutsizedBytesMin && bytes > outsized_.second) outsized_ = unstored_.back();
  ctx_.adapters.store->Write({.revision = entry.index,
                              .term = entry.term,
                              .digest = ctx_.state.machine().digest(),
                              .delta = std::move(delta),
                              .changes = std::move(changes),
                              .entry_bytes = entry.bytes()});
}

void Storage::OnStored(const io::Stored& stored) {
  CHECK(stored.revision <= ctx_.state.applied());
  if (stored.revision > stored_) store_kept_up_ = ctx_.now();
  stored_ = stored.revision;
  tree_ = stored.tree.value_or(stored_);
  while (!unstored_.empty() && unstored_.front().first <= stored_) {
    unstored_bytes_ -= unstored_.front().second;
    unstored_.pop_front();
  }
  if (outsized_.first <= stored_) outsized_ = {};
  ctx_.state.streams().Stored(stored.revision, stored.oldest_change, stored.kept.get());
}

void Storage::OnInstalled(model::Revision revision) {
  stored_ = tree_ = revision;
  first_kept_ = std::max(first_kept_, revision + 1);
  unstored_.clear();
  unstored_bytes_ = 0;
  outsized_ = {};
}

void Storage::OnDiskSpace(const io::DiskSpace& space) {
  disk_free_bytes_ = space.free_bytes;
  has_reserve_ = space.reserve_bytes > 0;
}

// A restart needs the log above the tree on disk, and --recover needs it above the newest
// snapshot. Invariant: wal.first_index <= min(tree, snapshot) + 1.
void Storage::DropLogPrefix(std::optional<model::Revision> pinned) {
  model::Revision first_kept = std::min(tree_, snapshot_) + 1;
  if (pinned) first_kept = std::min(first_kept, *pinned);
  ctx_.raft.Compact(stored_);
  if (first_kept <= first_kept_) return;
  first_kept_ = first_kept;
  ctx_.raft.DropPrefix(first_kept);
  ctx_.adapters.log->DropPrefix(first_kept);
}

void Storage::UpdateMemoryLimits() {
  tree_bytes_max_ = ctx_.adapters.tree_bytes_max ? ctx_.adapters.tree_bytes_max() : 0;
  const auto lowered = [this](size_t usual) {
    return std::min(usual, model::BufferBytesMax(usual, tree_bytes_max_));
  };
  unstored_bytes_max_ = lowered(ctx_.options.unstored_bytes_max);
  entry_bytes_max_ = lowered(ctx_.options.raft.uncommitted_bytes_max);
}

// A lagging store counts as an overload from half the size that stops the machine, until it is down
// to a quarter. So refusals start early and do not flicker.
void Storage::UpdateRefusals(size_t unapplied_bytes, bool split) {
  no_space_ = disk_free_bytes_ == 0;
  store_lags_ = LagBytes() > unstored_bytes_max_ / (store_lags_ ? 4 : 2);
  if (!store_lags_) store_kept_up_ = ctx_.now();
  overloaded_ = store_lags_ || split ||
                std::max(ctx_.raft.uncommitted_bytes(), unapplied_bytes) > entry_bytes_max_ / 2;
  const bool stalled = Stalled() || unapplied_bytes > entry_bytes_max_ ||
                       ctx_.serving->state() == Serving::State::kStalled;
  ctx_.raft.SetCapacity({.no_space = no_space_,
                         .has_reserve = has_reserve_,
                         .overloaded = overloaded_,
                         .stalled = stalled});
}

// A leader transfers its leadership if its disk is full or much slower than the others', or if its
// store or worker makes no progress. A store that only lags is no reason: after a large command all
// stores lag, and the next leader would be no better off.
void Storage::TransferIfOverloaded(bool slow_disk) {
  const bool stuck = ctx_.now() >= store_kept_up_ + ctx_.options.stall_timeout / 2;
  if (!no_space_ && !slow_disk && !stuck && !ctx_.serving->stale()) return;
  if (ctx_.now() < next_overload_transfer_) return;
  const raft::Progress* successor = ctx_.raft.FindProgress(ctx_.raft.BestSuccessor());
  if (successor == nullptr) return;
  slow_disk = slow_disk &&
              SlowLeader::IsMuchSlower(ctx_.raft.sync_time(), successor->sync_time, ctx_.now());
  // An entry may wait for two syncs. If these take a good part of the limit, the successor would
  // fall behind as well.
  const bool all_behind =
      ctx_.serving->state() == Serving::State::kBehind &&
      successor->sync_time.Longest(ctx_.now()) >= ctx_.options.stall_timeout / 4;
  if (!no_space_ && !slow_disk && !stuck && (!ctx_.serving->stale() || all_behind)) return;
  next_overload_transfer_ = ctx_.now() + kOverloadTransferInterval;
  const absl::Status started = ctx_.raft.TransferLeadership(ctx_.now(), {});
  const char* const why = no_space_   ? "its disk is full"
                          : slow_disk ? "its disk is much slower than those of the others"
                          : stuck     ? "its disk does not keep up"
                                      : "it does not keep up with applying writes";
  ctx_.Warn(absl::StrCat("this server hands over the leadership, because ", why,
                         started.ok() ? "" : ": ", started.message()));
}

void Storage::FillIn(Gauges* gauges) const {
  gauges->stored = tree_;
  gauges->unstored_bytes = unstored_bytes_;
  gauges->disk_free_bytes = disk_free_bytes_;
  gauges->no_space = no_space_;
  gauges->overloaded = overloaded_;
}

}  // namespace pando::replica
