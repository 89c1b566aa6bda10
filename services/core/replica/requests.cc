#include "replica/requests.h"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <utility>
#include <variant>

#include "absl/strings/str_cat.h"
#include "codec/command.h"
#include "model/limits.h"
#include "model/machine_version.h"
#include "replica/admission.h"

namespace pando::replica {
namespace {

using model::Error;
using model::Reason;

}  // namespace

void Requests::OnRequests(io::RequestBatch batch, bool must_wait) {
  (void)TakeReleased();  // released requests come first
  const Arrival arrival{batch.bytes, batch.waits_for_room};
  const bool shared = !ctx_.state.namespaces().empty() || throttles();
  if (shared) UpdateShares();
  for (io::Request& request : batch.requests) {
    Responder responder = ctx_.lanes.Expect(batch.sink, request.tag, batch.lane);
    const bool busy = !backlog_.empty() || must_wait || !ctx_.MayWork();
    if (shared && std::exchange(batch.from_new_connection, false)) ChargeForConnection(request);
    if (shared &&
        OfferToThrottle(request, responder, arrival, batch.bytes / batch.requests.size(), busy)) {
      continue;
    }
    if (!busy || IsUrgent(request, responder)) {
      OnRequest(std::move(request), std::move(responder), arrival);
      continue;
    }
    (void)sessions_.Renew(request, Sessions::Count::kNo);  // an error is found again in its turn
    const size_t bytes = batch.bytes / batch.requests.size();
    backlog_bytes_ += bytes;
    backlog_.push_back({std::move(request), std::move(responder), arrival, bytes});
  }
}

void Requests::WorkOffBacklog() {
  while (!backlog_.empty() && (ctx_.MayWork() || ctx_.RefusesAll())) {
    Backlogged next = std::move(backlog_.front());
    backlog_.pop_front();
    backlog_bytes_ -= next.bytes;
    OnRequest(std::move(next.request), std::move(next.responder), next.arrival);
  }
}

void Requests::OnRequest(io::Request&& request, Responder responder, Arrival arrival) {
  // A server that does not serve still renews the session, so that its client has time to move.
  Error error = sessions_.Renew(request);
  if (ctx_.shutting_down || ctx_.serving.cut_off()) {
    if (Error refusal = CheckServing(request); !refusal.ok()) error = std::move(refusal);
  }
  if (!error.ok()) return ctx_.Refuse(responder, std::move(error));
  if (auto* command = std::get_if<model::Command>(&request.body)) {
    arrival.by_administrator = request.by_administrator;
    if (request.short_versions) WidenVersions(&command->body, ctx_.state.machine());
    if (ctx_.lanes.HoldsBack(responder.lane)) {
      ctx_.lanes.Hold({std::move(*command), request.deadline, std::move(responder), arrival});
      return;
    }
    OnCommand(std::move(*command), request.deadline, std::move(responder), arrival);
  } else if (auto* administer = std::get_if<io::Administer>(&request.body)) {
    admin_requests_.Add(std::move(*administer), request.deadline, std::move(responder));
  } else {
    reads_.OnRead(std::move(request), std::move(responder));
  }
}

// What a server that has stopped serving still answers: operators may look at it, change the
// members and save its state. Without a majority no newer state is known, so local reads go on.
Error Requests::CheckServing(const io::Request& request) const {
  if (ctx_.shutting_down) return ctx_.NotServing();
  if (AsksForStatus(request)) return {};
  const bool needs_leader = std::holds_alternative<model::Command>(request.body) ||
                            std::holds_alternative<io::KeepAlive>(request.body) ||
                            request.consistency == io::Consistency::kLinearizable;
  return ctx_.RefusesAll() || needs_leader || (ReadsNodes(request) && ctx_.serving.outdated())
             ? ctx_.NotServing()
             : Error();
}

// --- Commands ---------------------------------------------------------------------------------

Error Requests::CheckRoom() const {
  if (ctx_.raft.leader_overloaded() || storage_.Stalled()) {
    return {.reason = Reason::kOverloaded,
            .detail = "the ensemble gets writes faster than it can store them: try again later"};
  }
  // Without a leader they stay, even after their callers have got an error.
  if (pending_.bytes() > 2 * storage_.entry_bytes_max()) {
    return {.reason = Reason::kOverloaded,
            .detail = "too many writes wait to be committed: try again later"};
  }
  return {};
}

inline Error Requests::CheckDisk(const model::CommandBody& body) const {
  if ((ctx_.raft.leader_no_space() || storage_.no_space()) &&
      !(storage_.MayUseReserve() && IsAcceptedOnFullDisk(body))) {
    return {.reason = Reason::kNoSpace,
            .detail = "the disk is full: writes resume once there is room"};
  }
  return {};
}

// Refuses what exceeds this server's own limits, before the command gets a number. This includes
// commands that could be committed but not be accepted or applied here, and so would get no reply.
Error Requests::CheckCommand(const model::Command& command, Arrival arrival,
                             uint64_t* growth) const {
  if (Error error = CheckDisk(command.body); !error.ok()) return error;
  if (Error error = CheckRoom(); !error.ok()) return error;
  // An administrator needs a session in order to make room.
  const TreeBudget budget{.bytes_max = arrival.by_administrator ? 0 : storage_.tree_bytes_max(),
                          .reserved_bytes = pending_.growth()};
  if (Error error =
          Admit(command, ctx_.options.value_bytes_max, ctx_.state.machine(), budget, growth);
      !error.ok()) {
    return error;
  }
  // A command in a small batch is small. Only commands in large batches are measured.
  if (arrival.batch_bytes > model::kCommandBytesMax / 4 &&
      codec::EncodeCommand(command).size() > model::kCommandBytesMax) {
    return {.reason = Reason::kTooLarge,
            .detail = absl::StrCat("the request is over the limit of ", model::kCommandBytesMax,
                                   " bytes")};
  }
  return {};
}

void Requests::OnCommand(model::Command&& command, base::Instant deadline, Responder responder,
                         Arrival arrival) {
  DropRepeatedAclEntries(&command.body);
  const bool about_session = IsAboutSession(command.body);
  if (about_session && !PrepareSessionCommand(&command, responder, arrival)) return;
  uint64_t growth = 0;
  if (Error error = CheckCommand(command, arrival, &growth); !error.ok()) {
    // Only for the room that NextReleased waits for: else it would come back at once, for ever.
    if (error.reason != Reason::kOverloaded || !arrival.waits_for_room || CheckRoom().ok()) {
      return ctx_.Refuse(responder, std::move(error));
    }
    ctx_.lanes.HoldBack(responder);
    waiting_for_room_.push_back({std::move(command), deadline, std::move(responder), arrival});
    return;
  }
  // It is sent with the next Flush, together with the others of this turn.
  if (MayReturnData(command.body)) ctx_.lanes.HoldBackIfFar(responder);
  const size_t bytes = BytesOf(command.body);
  ctx_.budget.Spend(1 + bytes / model::kKiB);
  if (about_session) session_limits_.OnAdmitted(command, ctx_.state.machine(), pending_);
  pending_.Add({.command = std::move(command),
                .bytes = bytes,
                .growth = growth,
                .responder = std::move(responder),
                .arrived = ctx_.now,
                .deadline = deadline});
}

bool Requests::PrepareSessionCommand(model::Command* command, const Responder& responder,
                                     Arrival arrival) {
  const machine::Machine& machine = ctx_.state.machine();
  ClampSessionTimeout(&command->body, machine);
  if (machine.version() < model::kNamespacesVersion) {
    if (std::holds_alternative<model::IdentifySession>(command->body)) {
      ctx_.Answer(responder, command->session, {.revision = machine.applied()});
      return false;
    }
    DropClient(&command->body);
  }
  Error error = session_limits_.Check(*command, arrival.by_administrator, machine, pending_);
  if (error.ok()) return true;
  ctx_.Refuse(responder, std::move(error));
  return false;
}

// A join that is left out is wanted again after the session's next read.
void Requests::ProposeJoins() {
  for (model::Command& join : ctx_.joins.Take()) {
    if (ctx_.shutting_down || !CheckDisk(join.body).ok() || !CheckRoom().ok()) continue;
    ctx_.joins.OnNumbered(join);
    const size_t bytes = BytesOf(join.body);
    pending_.Add(
        {.command = std::move(join), .bytes = bytes, .arrived = ctx_.now, .answered = true});
  }
}

// Returns the next command that has waited and need not wait any longer.
std::optional<Lanes::Held> Requests::NextReleased() {
  if (std::optional<Lanes::Held> held = ctx_.lanes.TakeReleased()) return held;
  if (waiting_for_room_.empty()) return std::nullopt;
  const bool in_vain = ctx_.shutting_down || ctx_.serving.cut_off() ||
                       waiting_for_room_.front().deadline <= ctx_.now;
  if (!in_vain && !CheckRoom().ok()) return std::nullopt;
  Lanes::Held held = std::move(waiting_for_room_.front());
  waiting_for_room_.pop_front();
  ctx_.lanes.Release(held.responder);
  return held;
}

bool Requests::TakeReleased() {
  if (ctx_.state.lent()) return false;
  bool any = false;
  while (std::optional<Lanes::Held> held = NextReleased()) {
    any = true;
    if (ctx_.shutting_down || ctx_.serving.cut_off()) {
      ctx_.Refuse(held->responder, ctx_.NotServing());
    } else if (held->deadline <= ctx_.now) {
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
