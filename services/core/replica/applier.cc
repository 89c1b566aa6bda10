#include "replica/applier.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string_view>
#include <utility>
#include <variant>

#include "absl/strings/str_cat.h"
#include "admission/demand.h"
#include "base/check.h"
#include "codec/command.h"
#include "codec/membership.h"
#include "model/limits.h"
#include "model/mutant.h"

namespace pando::replica {
namespace {

// Matching a change against this many watch streams costs as much as making the change.
constexpr uint64_t kMatchesPerCost = 256;

constexpr size_t kReusedCommandBytesMax = 16 * model::kKiB;

}  // namespace

void Applier::Add(raft::EntryRef committed) {
  committed_bytes_ += committed->bytes();
  committed_.push_back(std::move(committed));
}

void Applier::ApplyCommitted() {
  if (committed_.empty()) return;
  const base::Instant started = ctx_.observer.clock ? ctx_.observer.clock() : base::Instant();
  size_t entries = 0;
  while (MayApply() && ctx_.MayWork() && !ctx_.stopped()) {
    if (const model::LaneId lane = LaneReadingFirst()) {
      if (parts_.reads.queue().LengthIn(lane) == ReadQueue::Length::kLong) break;
      parts_.reads.Run(parts_.reads.queue().TakeFrom(lane));
      parts_.reads.RunReady();
      continue;
    }
    if (long_command_ != nullptr || !ApplyNext()) break;
    ++entries;
  }
  if (entries > 0 && ctx_.observer.clock && ctx_.observer.on_apply) {
    ctx_.observer.on_apply(ctx_.observer.clock() - started, entries);
  }
}

model::LaneId Applier::LaneReadingFirst() const {
  const ReadQueue& queue = parts_.reads.queue();
  if (queue.empty()) return {};
  const PendingCommand* oldest = parts_.forwarding.pending().oldest();
  return oldest != nullptr && queue.LengthIn(oldest->responder.lane) ? oldest->responder.lane
                                                                     : model::LaneId();
}

raft::EntryRef Applier::TakeNextEntry() {
  raft::EntryRef entry = std::move(committed_.front());
  committed_.pop_front();
  committed_bytes_ -= entry->bytes();
  return entry;
}

uint64_t Applier::CostOf(const model::Command& command) const {
  const auto* set = std::get_if<model::Set>(&command.body);
  if (set != nullptr && model::DataBytes(set->data) <= model::kSmallValueBytesMax) return 1;
  const uint64_t cost = ctx_.state.machine().CostOf(command);
  // The cost includes matching the changes against the watch streams, except for the first change.
  // The worker does not write to the streams, so it would be of no help with a single change.
  return cost + (cost > 1 ? (cost - 1) * ctx_.state.streams().fan_out() / kMatchesPerCost : 0);
}

// Applies the first committed entry. Returns false if it has not: the entry needs the worker, or
// the server has stopped.
bool Applier::ApplyNext() {
  const model::Entry& entry = *committed_.front();
  switch (entry.kind) {
    case model::EntryKind::kCommand: {
      model::Command& command = command_;
      if (!codec::DecodeCommand(entry.payload, &command)) break;
      if (Is(model::Mutant::kLocalClockApplied)) command.stamp = ctx_.wall();
      if (const auto* set = std::get_if<model::SetMachineVersion>(&command.body)) {
        OnMachineVersion(entry.index, set->version);
        if (ctx_.stopped()) return false;
      }
      const uint64_t cost = CostOf(command);
      if (jobs_.IsLong(cost)) {
        long_command_ = std::make_unique<model::Command>(std::move(command));
        return false;
      }
      const raft::EntryRef taken = TakeNextEntry();
      Finish(*taken, ctx_.state.machine().Apply(taken->index, command), &command);
      if (taken->payload.size() > kReusedCommandBytesMax) command_.body = model::Noop();
      ctx_.budget.Spend(cost + taken->payload.size() / model::kKiB +
                        ctx_.state.streams().fan_out() / TurnBudget::kCostBetweenReadings);
      return true;
    }
    case model::EntryKind::kMembership: {
      model::Membership membership;
      if (!codec::DecodeMembership(entry.payload, &membership)) break;
      const raft::EntryRef taken = TakeNextEntry();
      Finish(*taken, ctx_.state.machine().ApplyMembership(taken->index, membership), nullptr);
      OnMembershipApplied(taken->index);
      return true;
    }
    case model::EntryKind::kNoop: {
      const raft::EntryRef taken = TakeNextEntry();
      Finish(*taken, ctx_.state.machine().ApplyNoop(taken->index), nullptr);
      return true;
    }
  }
  // The entry cannot be decoded. Its checksum was right, so it is not damaged: the leader wrote it
  // in a format that this binary does not know.
  ctx_.Stop(base::ExitStatus::kBinaryTooOld,
            absl::StrCat("this pandod cannot decode log entry ", entry.index.value(),
                         ": install the version that the leader runs"));
  return false;
}

void Applier::StartJob() {
  const raft::EntryRef entry = TakeNextEntry();
  const std::shared_ptr<const model::Command> command = std::move(long_command_);
  const auto applied = std::make_shared<machine::Applied>();
  jobs_.Start(
      [entry, command, applied](AppliedState::Contents& contents) {
        const std::shared_ptr<const model::Namespaces> before = contents.machine->namespaces();
        *applied = contents.machine->ApplyWithKeyReferences(entry->index, *command);
        if (contents.machine->namespaces() != before) return;
        contents.streams.Match(entry->index, applied->changes);
      },
      [this, entry, command, applied] {
        Finish(*entry, std::move(*applied), command.get());
        if (ctx_.observer.on_apply) ctx_.observer.on_apply(jobs_.elapsed(), 1);
      });
}

// Passes the effects of an entry to the watches and the store, and then the reply to the caller, so
// that the reply's stream_revision covers the events of its own write.
void Applier::Finish(const model::Entry& entry, machine::Applied&& applied,
                     const model::Command* command) {
  CHECK(ctx_.state.applied() == entry.index);
  ctx_.ensemble_time.Observe(ctx_.state.machine().stamp(), ctx_.state.machine().clock_offset_ms(),
                             ctx_.now(),
                             !ctx_.IsLeader() && ctx_.serving->state() == Serving::State::kServing);
  const bool namespaces_changed = ctx_.state.UpdateNamespaces();
  if (namespaces_changed) ctx_.PublishNamespaces();
  if (ctx_.state.UpdateWithdrawals()) ctx_.PublishWithdrawals();
  ctx_.state.streams().Publish(entry.index, applied.changes);
  if (namespaces_changed) ctx_.state.streams().MarkInternal();
  if (!ctx_.state.namespaces().empty() && command != nullptr && applied.effective) {
    ChargeNamespace(*command, applied.reply, applied.changes != nullptr);
  }
  // The entries that a starting server replays were admitted under a limit that it does not know.
  ctx_.reserve.OnApplied(ctx_.state.machine(), applied.changes.get(),
                         ctx_.serving->readable() ? parts_.storage.tree_bytes_max() : 0);
  if (ctx_.observer.on_changes && applied.changes) ctx_.observer.on_changes(applied.changes);
  parts_.storage.Write(entry, std::move(applied.delta), std::move(applied.changes));
  UpdateRefusals();
  parts_.snapshots.OnApplied(entry.bytes());
  parts_.digests.OnApplied(entry.index);

  if (command == nullptr || !applied.effective) return;
  parts_.sessions.OnApplied(*command, applied.reply);
  if (std::holds_alternative<model::Bootstrap>(command->body) && applied.reply.ok()) {
    parts_.peers.OnFounded();
    if (ctx_.observer.on_cluster) ctx_.observer.on_cluster(ctx_.state.cluster());
  }
  if (command->source != parts_.forwarding.pending().source()) return;
  parts_.forwarding.OnApplied(*command, std::move(applied.reply));
  // A read behind this command in its lane must not see the effects of later ones.
  if (ctx_.lanes.has_fronts()) parts_.reads.RunReady();
}

// Charges an applied command to the rate limiter. A command of another server is charged now. This
// server's own commands were charged when it admitted them, so only the cost of their replies and
// watch events is added.
void Applier::ChargeNamespace(const model::Command& command, const model::Reply& reply,
                              bool has_changes) {
  const model::Namespaces& namespaces = ctx_.state.namespaces();
  ctx_.limiter.Advance(ctx_.now());
  if (command.source != parts_.forwarding.pending().source()) {
    if (ctx_.serving->state() != Serving::State::kServing) return;
    if (const std::optional<admission::Demand> demand = admission::DemandOf(namespaces, command)) {
      ctx_.limiter.OnOthersWrite(*demand, ctx_.raft.membership().members.size());
    }
    return;
  }
  if (reply.error.reason == model::Reason::kQuotaExceeded) {
    ctx_.limiter.CountRefused(namespaces.Of(reply.error.path));
  }
  const int64_t cost =
      admission::CostOfReply(reply) +
      (has_changes ? admission::CostOfEvents(ctx_.state.streams().last_fan_out()) : 0);
  if (cost == 0) return;
  const std::optional<admission::Demand> demand = admission::DemandOf(namespaces, command);
  if (demand && demand->cost > 0) ctx_.limiter.AddCost(demand->tenant, cost);
}

// The leader raises the version only when every member supports it, but a binary may have been
// replaced by an older one since.
void Applier::OnMachineVersion(model::Revision revision, uint32_t version) {
  if (version > ctx_.options.self.version_max) {
    return ctx_.Stop(
        base::ExitStatus::kBinaryTooOld,
        absl::StrCat("from revision ", revision.value(), " on, the ensemble runs version ", version,
                     " of the state machine, and this pandod supports up to ",
                     ctx_.options.self.version_max, ": install a newer one"));
  }
  if (version <= ctx_.state.machine().version()) return;
  ctx_.LogEvent(absl::StrCat("the ensemble runs version ", version,
                             " of the state machine from revision ", revision.value(), " on"));
}

void Applier::OnMembershipApplied(model::Revision revision) {
  parts_.peers.OnMembershipApplied();
  if (ctx_.IsLeader()) parts_.digests.Recount();
  if (parts_.leadership != nullptr) {
    parts_.leadership->membership_changes().OnMembershipApplied(revision);
  }
}

void Applier::OnInstalled() {
  while (!committed_.empty() && committed_.front()->index <= ctx_.state.applied()) TakeNextEntry();
  long_command_.reset();
  ctx_.reserve.Reset(ctx_.state.machine());
}

}  // namespace pando::replica
