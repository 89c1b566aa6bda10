#include "replica/requests/requests.h"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <utility>
#include <variant>

#include "absl/strings/str_cat.h"
#include "admission/checks.h"
#include "admission/session_upkeep.h"
#include "codec/command.h"
#include "model/limits.h"
#include "model/mutant.h"
#include "replica/members/upgrade_hold.h"

namespace pando::replica {
namespace {

using admission::Waiter;
using model::Error;
using model::Reason;

// Waiting requests go ahead in groups, because a turn for each would cost more than they do.
constexpr base::Duration kWaitStep = std::chrono::milliseconds(1);
// The writes of lanes wait while more than this many bytes of commands are numbered and not
// applied. The limit bounds the delay of urgent commands, such as an attach or the release of a
// lock, which must go through the log behind all those bytes.
constexpr size_t kPendingBytesOfLanesMax = 8 * model::kMiB;

Error ClosedWhileWaiting() {
  return {.reason = Reason::kTimeout,
          .detail = "the connection was closed while the request waited"};
}

}  // namespace

void Requests::OnRequests(io::RequestBatch batch, bool must_wait) {
  (void)TakeReleased();  // released requests come first
  const Arrival arrival{.batch_bytes = batch.bytes,
                        .commit_timeout = batch.commit_timeout,
                        .waits_when_overloaded = batch.waits_when_overloaded && batch.lane,
                        .renews_session = !batch.may_be_old};
  const bool has_tenants = !ctx_.state.namespaces().empty();
  if (has_tenants) UpdateLimiter();
  for (io::Request& request : batch.requests) {
    Responder responder =
        ctx_.lanes.Expect(batch.sink, request.tag, batch.lane, batch.requests.size());
    const bool busy = backlog().requests > 0 || must_wait || !ctx_.MayWork() ||
                      (has_waiters() && queue_.Holds(batch.lane));
    if (busy ? BypassesQueues(request, responder) : !has_tenants) {
      OnRequest(std::move(request), std::move(responder), arrival);
      continue;
    }
    std::optional<admission::Demand> demand;
    if (has_tenants && !RefusesWrites())
      demand = admission::DemandOf(ctx_.state.namespaces(), request);
    if (demand) responder.tenant = demand->tenant;
    // Only its first request shows to which tenant a connection belongs.
    if (std::exchange(batch.from_new_connection, false) && demand && demand->cost > 0) {
      ctx_.limiter.AddCost(demand->tenant, admission::kConnectionCost);
    }
    // Session upkeep, such as the release of a lock, does not wait for the limits of its tenant.
    if (demand && demand->writes > 0 && !ctx_.state.on_worker() &&
        admission::IsSessionUpkeep(std::get<model::Command>(request.body), ctx_.state.machine())) {
      ctx_.limiter.TakeWithoutDebt(*std::exchange(demand, std::nullopt));
    }
    PassOrQueue({std::move(request), std::move(responder), arrival, std::move(demand),
                 batch.bytes / batch.requests.size()},
                busy);
  }
}

// --- Waiting ----------------------------------------------------------------------------------

void Requests::PassOrQueue(Waiter&& waiter, bool busy) {
  const bool limited = waiter.demand && queue_.MustWait(*waiter.demand, ctx_.now());
  if (!limited && !busy) {
    if (waiter.demand) ctx_.limiter.Take(*waiter.demand);
    return Pass(std::move(waiter));
  }
  // The session is renewed now and not when the request goes ahead. Otherwise the waiting requests
  // of a dead client would keep its session alive.
  if (waiter.arrival.renews_session) sessions_.Renew(waiter.request);
  waiter.arrival.renews_session = Is(model::Mutant::kWaitingRequestsRenew);
  if (limited) ctx_.limiter.CountThrottled(waiter.demand->tenant);
  queue_.Add(std::move(waiter));
}

void Requests::UpdateLimiter() {
  ctx_.limiter.Advance(ctx_.now());
  ctx_.limiter.ForgetApplied(pending_.first_number());
}

void Requests::Pass(Waiter&& waiter) {
  OnRequest(std::move(waiter.request), std::move(waiter.responder), waiter.arrival);
}

void Requests::ProcessWaiters(bool must_wait) {
  UpdateLimiter();
  while (const std::optional<Waiter> expired = queue_.TakeExpired(ctx_.now())) {
    ctx_.Refuse(expired->responder,
                {.reason = Reason::kTimeout,
                 .detail = "the request had to wait until its deadline for the rate of its "
                           "namespace, or for its share of this server"});
  }
  if (must_wait && !ctx_.RefusesAll()) return;
  (void)TakeReleased();
  queue_.FollowRates();
  while (ctx_.MayWork() || ctx_.RefusesAll()) {
    std::optional<Waiter> next = RefusesWrites() ? queue_.TakeAny() : queue_.TakeReady(ctx_.now());
    if (!next) break;
    Pass(*std::move(next));
  }
}

// Refuses the waiting requests of a closed connection. Otherwise a client could fill the memory by
// connecting, sending and closing. This keeps the order of the lane: waiting requests are its
// newest ones, and none of them has been proposed.
void Requests::OnLaneClosed(model::LaneId lane) {
  const bool is_held = ctx_.lanes.IsHeldByOverload(lane);
  for (const Waiter& waiter : queue_.TakeLane(lane, /*with_backlog=*/is_held)) {
    ctx_.Refuse(waiter.responder, ClosedWhileWaiting());
  }
  if (is_held) {
    for (const Lanes::Held& held : ctx_.lanes.TakeHeld(lane)) {
      ctx_.Refuse(held.responder, ClosedWhileWaiting());
    }
  }
  ctx_.lanes.Close(lane);
}

base::Instant Requests::NextDeadline() const {
  if (ctx_.state.on_worker()) return queue_.next_deadline();
  const base::Instant ready = queue_.next_ready();
  if (ready <= ctx_.now() || RefusesWrites() || !queue_.follows_rates()) return ctx_.now();
  return std::min(queue_.next_deadline(), std::max(ready, ctx_.now() + kWaitStep));
}

// --- Checks -----------------------------------------------------------------------------------

void Requests::OnRequest(io::Request&& request, Responder responder, Arrival arrival) {
  // A server that does not serve still renews the session, so that its client has time to move.
  Error error = sessions_.Admit(request, arrival.renews_session);
  if (ctx_.shutting_down() || ctx_.serving->cut_off()) {
    if (Error refusal = CheckServing(request); !refusal.ok()) error = std::move(refusal);
  }
  if (!error.ok()) return ctx_.Refuse(responder, std::move(error));
  if (auto* command = std::get_if<model::Command>(&request.body)) {
    arrival.by_administrator = request.by_administrator;
    if (request.short_versions) admission::WidenVersions(&command->body, ctx_.state.machine());
    if (ctx_.lanes.HoldsBack(responder.lane)) {
      ctx_.lanes.Hold({std::move(*command), request.deadline, std::move(responder), arrival});
      return;
    }
    OnCommand(std::move(*command), request.deadline, std::move(responder), arrival);
  } else if (auto* administer = std::get_if<io::Administer>(&request.body)) {
    administration_.members.Add(std::move(*administer), request.deadline, std::move(responder));
  } else if (std::holds_alternative<io::Bootstrap>(request.body)) {
    administration_.bootstrap.Add(request.deadline, std::move(responder));
  } else if (const auto* recover = std::get_if<io::RecoverQuorum>(&request.body)) {
    administration_.successions.RecoverQuorum(*recover, responder);
  } else if (const auto* finish = std::get_if<io::FinishSuccessor>(&request.body)) {
    administration_.successions.Finish(*finish, responder);
  } else if (const auto* restore = std::get_if<io::Restore>(&request.body)) {
    administration_.successions.Restore(*restore, responder);
  } else if (const auto* follow = std::get_if<io::FollowSuccessor>(&request.body)) {
    administration_.successions.Follow(*follow, responder);
  } else {
    reads_.OnRead(std::move(request), std::move(responder));
  }
}

// What a server that has stopped serving still answers: operators may look at it, change the
// members and save its state. Without a majority, it also answers the reads that accept an old
// state.
Error Requests::CheckServing(const io::Request& request) const {
  if (ctx_.shutting_down()) return ctx_.NotServing();
  if (AsksForStatus(request)) return {};
  const bool needs_leader = std::holds_alternative<model::Command>(request.body) ||
                            std::holds_alternative<io::KeepAlive>(request.body) ||
                            request.consistency == io::Consistency::kLinearizable;
  const bool needs_serving = request.consistency == io::Consistency::kWhileServing &&
                             !Is(model::Mutant::kCutOffServerAnswers);
  return ctx_.RefusesAll() || needs_leader ||
                 (ReadsNodes(request) && (needs_serving || ctx_.serving->outdated()))
             ? ctx_.NotServing()
             : Error();
}

// --- Commands ---------------------------------------------------------------------------------

Error Requests::CheckOverload(const model::Command& command, Arrival arrival) const {
  const bool store_lags = ctx_.raft.leader_overloaded() || storage_.Stalled();
  // The pending commands need a limit of their own. Without a leader, they stay in memory even
  // after their callers have got an error.
  const size_t entry_bytes_max = storage_.entry_bytes_max();
  const size_t bytes_max = arrival.waits_when_overloaded
                               ? std::min(kPendingBytesOfLanesMax, 2 * entry_bytes_max)
                               : 2 * entry_bytes_max;
  if (!store_lags && pending_.bytes() <= bytes_max) return {};
  // Session upkeep may use a reserve beyond the limit. The reserve includes the size of the largest
  // command, because the last command that was admitted may have exceeded the limit by that much.
  const size_t reserve_bytes = entry_bytes_max + model::kCommandBytesHardMax;
  if (pending_.bytes() <= 2 * entry_bytes_max + reserve_bytes &&
      admission::IsSessionUpkeep(command, ctx_.state.machine())) {
    return {};
  }
  return {.reason = Reason::kOverloaded,
          .detail = store_lags
                        ? "the ensemble gets writes faster than it can store them: try again later"
                        : "too many writes wait to be committed: try again later"};
}

inline Error Requests::CheckDisk(const model::CommandBody& body) const {
  if ((ctx_.raft.leader_no_space() || storage_.no_space()) &&
      !(storage_.MayUseReserve() && admission::IsAcceptedOnFullDisk(body))) {
    return {.reason = Reason::kNoSpace,
            .detail = "the disk is full: writes resume once there is room"};
  }
  return {};
}

// Refuses what exceeds this server's own limits, before the command gets a number. This includes
// commands that could be committed but not be accepted or applied here, and so would get no reply.
[[gnu::flatten]] Error Requests::CheckCommand(model::Command* checked, Arrival arrival,
                                              admission::Admitted* admitted) {
  const model::Command& command = *checked;
  if (tree_budget_.bytes_max != storage_.tree_bytes_max() || !ctx_.serving->readable()) {
    tree_budget_ = {.bytes_max = storage_.tree_bytes_max(),
                    .initial_bytes = ctx_.state.machine().tree_bytes(),
                    .reserve = &ctx_.reserve};
  }
  ctx_.reserve.ForgetApplied(pending_.first_number());
  tree_budget_.reserved_bytes = pending_.growth();
  // An administrator needs a session in order to make room.
  if (Error error = admission::Admit(
          command, ctx_.options.value_bytes_max, ctx_.state.machine(),
          arrival.by_administrator ? admission::TreeBudget() : tree_budget_, admitted);
      !error.ok()) {
    return error;
  }
  if (admitted->changes_admin_record) {
    Error error = admission::CheckAdminRecord(command, ctx_.options.administrators);
    if (!error.ok()) return error;
  }
  if (admitted->may_repeat_acl_entries) admission::DropRepeatedAclEntries(&checked->body);
  // A command in a small batch is small. Only commands in large batches are measured.
  if (arrival.batch_bytes <= model::kCommandBytesMax / 4) return {};
  const size_t bytes_max = model::CommandBytesMax(ctx_.options.value_bytes_max);
  // A set that is far below the limit is not encoded just to measure it, because encoding copies
  // the data. Its encoding is little more than its path, its data and its caller's identities.
  const bool is_set = std::holds_alternative<model::Set>(command.body);
  if (is_set && admitted->bytes + model::kMiB <= bytes_max) return {};
  if (codec::EncodeCommand(command).size() <= bytes_max) return {};
  return {.reason = Reason::kTooLarge,
          .detail = absl::StrCat("the request is over the limit of ", bytes_max, " bytes"),
          .limit = model::LimitKind::kRequestSize};
}

void Requests::OnCommand(model::Command&& command, base::Instant deadline, Responder responder,
                         Arrival arrival) {
  const bool about_session = admission::IsAboutSession(command.body);
  if (about_session && !PrepareSessionCommand(&command, responder, arrival)) return;
  if (auto* finalize = std::get_if<model::SetMachineVersion>(&command.body)) [[unlikely]] {
    Error error = ChooseFinalVersion(ctx_, administration_.channels, finalize);
    if (!error.ok()) return ctx_.Refuse(responder, std::move(error));
  }
  if (Error error = CheckDisk(command.body); !error.ok()) {
    return ctx_.Refuse(responder, std::move(error));
  }
  if (Error error = CheckOverload(command, arrival); !error.ok()) {
    if (!arrival.waits_when_overloaded) return ctx_.Refuse(responder, std::move(error));
    const model::LaneId lane = responder.lane;
    ctx_.lanes.HoldWhileOverloaded({std::move(command), deadline, std::move(responder), arrival});
    if (ctx_.lanes.IsClosed(lane)) OnLaneClosed(lane);
    return;
  }
  admission::Admitted admitted;
  if (Error error = CheckCommand(&command, arrival, &admitted); !error.ok()) {
    return ctx_.Refuse(responder, std::move(error));
  }
  if (const uint64_t cost = CostOfLongClose(command); cost > 0) {
    if (!close_pace_.HasRoom()) {
      ctx_.lanes.HoldBack(responder);
      // It loses its deadline. Clients wait only briefly for a close, and if it were given up, the
      // session's nodes would stay until it expires.
      waiting_closes_.push_back({std::move(command), base::kNever, std::move(responder), arrival});
      return;
    }
    close_pace_.Add(cost, ctx_.now());
    last_close_ = pending_.end_number();
  }
  // It is sent with the next Flush, together with the others of this turn.
  if (admitted.returns_data) ctx_.lanes.HoldBackIfFar(responder);
  ctx_.budget.Spend(1 + admitted.bytes / model::kKiB);
  ctx_.load.Count(command, ctx_.state.machine(), ctx_.now());
  if (about_session) session_limits_.OnAdmitted(command, ctx_.state.machine(), pending_);
  if (deadline == base::kNever && arrival.commit_timeout != base::Duration()) {
    deadline = ctx_.now() + arrival.commit_timeout;
  }
  if (admitted.reserve_of) {
    ctx_.reserve.OnNumbered(*admitted.reserve_of, pending_.end_number(), admitted.growth);
  }
  const io::Tenant tenant = responder.tenant;
  const size_t bytes_before = pending_.bytes();
  pending_.Add({.command = std::move(command),
                .bytes = admitted.bytes,
                .growth = admitted.growth,
                .responder = std::move(responder),
                .arrived = ctx_.now(),
                .deadline = deadline});
  if (tenant) {
    ctx_.limiter.OnNumbered(*tenant, pending_.end_number() - 1, pending_.bytes() - bytes_before);
  }
}

bool Requests::PrepareSessionCommand(model::Command* command, const Responder& responder,
                                     Arrival arrival) {
  const machine::Machine& machine = ctx_.state.machine();
  admission::ClampSessionTimeout(&command->body);
  Error error = session_limits_.Check(*command, arrival.by_administrator, machine, pending_);
  if (error.ok()) return true;
  ctx_.Refuse(responder, std::move(error));
  return false;
}

// A join that is left out is wanted again after the session's next read.
void Requests::ProposeJoins() {
  for (model::Command& join : ctx_.joins.Take()) {
    if (ctx_.shutting_down() || !CheckDisk(join.body).ok() || !CheckOverload(join, {}).ok()) {
      continue;
    }
    ctx_.joins.OnNumbered(join);
    pending_.Add({.command = std::move(join),
                  .bytes = sizeof(model::Command),
                  .arrived = ctx_.now(),
                  .answered = true});
  }
}

// Returns the next command that has waited in its lane and need not wait any longer.
std::optional<Lanes::Held> Requests::NextReleased() {
  const auto may_go = [this](const Lanes::Held& held) {
    return RefusesWrites() || held.deadline <= ctx_.now() ||
           CheckOverload(held.command, held.arrival).ok();
  };
  do {
    if (std::optional<Lanes::Held> held = ctx_.lanes.TakeReleased()) return held;
  } while (ctx_.lanes.ResumeNext(may_go));
  return std::nullopt;
}

uint64_t Requests::CostOfLongClose(const model::Command& command) const {
  if (!std::holds_alternative<model::CloseSession>(command.body) &&
      !std::holds_alternative<model::ExpireSessions>(command.body)) {
    return 0;
  }
  const uint64_t cost = ctx_.state.machine().CostWithoutQuotas(command);
  return cost >= ctx_.options.long_job_cost ? cost : 0;
}

bool Requests::TakeWaitingCloses() {
  if (close_pace_.lacks_revision() && last_close_ < pending_.first_number()) {
    close_pace_.SetRevision(ctx_.state.applied());
  }
  close_pace_.Update(storage_.stored(), ctx_.now());
  bool any = false;
  while (!waiting_closes_.empty() && (close_pace_.HasRoom() || RefusesWrites())) {
    any = true;
    Lanes::Held close = std::move(waiting_closes_.front());
    waiting_closes_.pop_front();
    if (RefusesWrites()) {
      ctx_.Refuse(close.responder, ctx_.NotServing());
    } else {
      OnCommand(std::move(close.command), close.deadline, std::move(close.responder),
                close.arrival);
    }
  }
  return any;
}

bool Requests::TakeReleased() {
  if (ctx_.state.on_worker()) return false;
  bool any = TakeWaitingCloses();
  while (std::optional<Lanes::Held> held = NextReleased()) {
    any = true;
    if (ctx_.shutting_down() || ctx_.serving->cut_off()) {
      ctx_.Refuse(held->responder, ctx_.NotServing());
    } else if (held->deadline <= ctx_.now()) {
      ctx_.Refuse(held->responder,
                  {.reason = Reason::kTimeout,
                   .detail = "the write had to wait for earlier requests until its deadline"});
    } else {
      OnCommand(std::move(held->command), held->deadline, std::move(held->responder),
                held->arrival);
    }
  }
  return any;
}

}  // namespace pando::replica
