#include "replica/snapshots.h"

#include <algorithm>
#include <iterator>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "model/limits.h"
#include "replica/machine_builder.h"

namespace pando::replica {

// --- Sending ----------------------------------------------------------------------------------

// Sends each follower one snapshot at a time. With two, the arrival of the first would be taken for
// that of the second, and only the log after the second would be kept. The follower would then need
// a third one, and so on.
void Snapshots::Send(model::ServerId to) {
  if (!sending_.insert(to).second) return;
  ctx_.LogEvent(absl::StrCat("sending a snapshot to server ", to.value()));
  pins_[to] = {.revision = storage_.stored()};
  ctx_.adapters.store->StartScan(
      {.ranges = {}, .sink = ctx_.adapters.peers->SendSnapshot(to), .for_member = true});
}

void Snapshots::OnSent(const io::SnapshotSent& sent) {
  ctx_.LogEvent(absl::StrCat("the snapshot to server ", sent.to.value(),
                             sent.good ? " was sent" : " was interrupted"));
  sending_.erase(sent.to);
  // The follower may have reached the snapshot's revision by other means, such as the snapshot of
  // an earlier leader. It then discards this snapshot, and Raft must not wait for its installation.
  const raft::Progress* progress = ctx_.raft.FindProgress(sent.to);
  const auto pin = pins_.find(sent.to);
  const bool outdated = progress != nullptr && pin != pins_.end() && progress->match() &&
                        progress->match() >= pin->second.revision;
  if (!sent.good) pins_.erase(sent.to);
  ctx_.raft.SnapshotSent(ctx_.now(), sent.to, sent.good && !outdated);
}

// A follower that got a snapshot needs the log after it until it has caught up with what is stored
// here. If that were deleted earlier, it would need the next snapshot, and so on for ever.
void Snapshots::UpdatePins() {
  for (auto at = pins_.begin(); at != pins_.end();) {
    Pin& pin = at->second;
    const raft::Progress* progress = ctx_.raft.FindProgress(at->first);
    const bool installed = progress != nullptr && !sending_.contains(at->first) &&
                           progress->state() != raft::Progress::State::kSnapshot;
    if (installed) pin.revision = std::max(pin.revision, progress->match());
    const bool over = progress == nullptr || (installed && progress->match() >= storage_.stored());
    at = over ? pins_.erase(at) : std::next(at);
  }
}

// The pinned entry is kept too, because an append contains the term of the entry before it.
std::optional<model::Revision> Snapshots::FirstPinned() const {
  std::optional<model::Revision> first;
  for (const auto& [id, pin] : pins_) {
    if (pin.bytes > model::kPinnedLogBytesMax || !pin.revision) continue;
    first = std::min(first.value_or(pin.revision), pin.revision);
  }
  return first;
}

// --- Receiving --------------------------------------------------------------------------------

// The leader of another ensemble may send a snapshot before it has learned that this server refuses
// its channel. But this server's own leader is not vouched for either, if it had no cluster id when
// the two connected. That leader would notice a discarded snapshot only after
// raft::Config::install_max, so the snapshot is kept until it is clear whose it is.
void Snapshots::OnReceived(io::SnapshotReceived received) {
  if (waiting_) ctx_.adapters.store->Discard(waiting_->install);
  waiting_ = std::move(received);
  ReviewWaiting();
  if (waiting_) peers_.AskForVouchers();
}

void Snapshots::ReviewWaiting() {
  if (!waiting_) return;
  const bool is_own =
      peers_.MayInstall(static_cast<MachineBuilder*>(waiting_->state.get())->machine());
  if (!is_own && !ctx_.state.cluster()) return;
  io::SnapshotReceived received = *std::exchange(waiting_, std::nullopt);
  // The snapshot is also discarded if this server has applied its revision meanwhile, is installing
  // another one, or has become the leader.
  if (!is_own || received.mark.revision <= ctx_.state.applied() || installing_ || ctx_.IsLeader()) {
    ctx_.adapters.store->Discard(received.install);
    return;
  }
  ctx_.adapters.store->Install(received.install);
  installing_ = std::move(received);
}

void Snapshots::OnInstalled(const io::Installed& installed) {
  CHECK(installing_);
  CHECK(installing_->install == installed.install);
  const io::StateMark mark = installing_->mark;
  ctx_.state.ReplaceMachine(static_cast<MachineBuilder*>(installing_->state.get())->Take());
  installing_.reset();
  const machine::Machine& machine = ctx_.state.machine();
  CHECK(machine.applied() == mark.revision);
  ctx_.ensemble_time.Observe(machine.stamp(), machine.clock_offset_ms(), ctx_.now(), false);
  // The first state of a restored ensemble has no members. They are those that have formed it.
  const bool has_members = !machine.membership().members.empty();
  ctx_.raft.Installed(ctx_.now(), mark.revision, mark.term,
                      has_members ? machine.membership() : ctx_.raft.membership());
  ctx_.adapters.log->Reset(mark.revision, mark.term);
  storage_.OnInstalled(mark.revision);
  ctx_.state.streams().Restart(mark.revision);
  if (ctx_.state.UpdateNamespaces()) ctx_.PublishNamespaces();
  if (ctx_.state.UpdateWithdrawals()) ctx_.PublishWithdrawals();
  ctx_.LogEvent(absl::StrCat("installed a snapshot at revision ", mark.revision.value()));
}

}  // namespace pando::replica
