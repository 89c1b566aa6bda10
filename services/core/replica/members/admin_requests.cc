#include "replica/members/admin_requests.h"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <utility>
#include <variant>
#include <vector>

namespace pando::replica {
namespace {

constexpr base::Duration kAdminTimeout = std::chrono::seconds(10);

}  // namespace

void AdminRequests::Add(io::Administer request, base::Instant deadline, Responder responder) {
  const uint64_t id = ++last_id_;
  Waiting& pending = requests_[id];
  pending = {.request = std::move(request),
             .responder = std::move(responder),
             .until = std::min(deadline, ctx_.now() + kAdminTimeout),
             .term = ctx_.raft.term()};
  if (const auto* remove = std::get_if<io::RemoveMember>(&pending.request.operation)) {
    pending.member_existed = ctx_.state.machine().membership().Find(remove->id) != nullptr;
  }
  Send(id, pending);
}

// If there is no leader, the request is sent once there is one.
void AdminRequests::Send(uint64_t id, const Waiting& pending) {
  io::AdminRequest request{id, pending.request.operation, pending.request.config};
  if (ctx_.IsLeader()) {
    leadership_->membership_changes().Execute(model::ServerId(), request);
  } else if (ctx_.Follows()) {
    ctx_.Enqueue(ctx_.raft.leader(), std::move(request));
  }
}

void AdminRequests::OnReply(model::ServerId from, const io::AdminReply& reply) {
  const auto found = requests_.find(reply.id);
  if (found == requests_.end()) return;
  Waiting& pending = found->second;
  const auto* remove = std::get_if<io::RemoveMember>(&pending.request.operation);
  if (remove != nullptr && remove->id == ctx_.options.id && reply.error.ok()) {
    // This server has been removed. It gets no more entries or heartbeats and will never apply its
    // own removal, so it answers at once.
    model::Membership rest = ctx_.raft.membership();
    std::erase_if(rest.members, [&](const model::Member& one) { return one.id == remove->id; });
    ctx_.Answer(pending.responder, {}, {.revision = reply.revision, .result = std::move(rest)});
    requests_.erase(found);
    return;
  }
  if (from != ctx_.options.id && from != ctx_.raft.leader()) return;
  // An earlier leader may have removed the member and crashed before it replied.
  const bool gone = reply.error.reason == model::Reason::kNoNode && pending.member_existed;
  if (reply.error.ok() || gone) {
    pending.answer_at = std::max(reply.revision, model::Revision(1));
    return;
  }
  ctx_.Refuse(pending.responder, reply.error);
  requests_.erase(found);
}

void AdminRequests::Resend() {
  if (!ctx_.raft.leader()) return;
  std::vector<uint64_t> again;
  for (auto& [id, pending] : requests_) {
    if (pending.answer_at) continue;
    if (IsHandedOver(pending)) {
      pending.answer_at = model::Revision(1);
    } else {
      again.push_back(id);
    }
  }
  for (const uint64_t id : again) Send(id, requests_.at(id));
}

// Returns true if the request is a transfer of the leadership that has taken place. That needs a
// later term: the leader of the request's own term may not have received the request yet.
bool AdminRequests::IsHandedOver(const Waiting& pending) const {
  const auto* transfer = std::get_if<io::TransferLeadership>(&pending.request.operation);
  return transfer != nullptr && ctx_.raft.term() > pending.term &&
         (!transfer->to || transfer->to == ctx_.raft.leader());
}

void AdminRequests::AnswerFinished() {
  for (auto at = requests_.begin(); at != requests_.end();) {
    Waiting& pending = at->second;
    const bool done = pending.answer_at && pending.answer_at <= ctx_.state.applied();
    if (!done && ctx_.now() < pending.until) {
      ++at;
      continue;
    }
    if (!done) {
      ctx_.Refuse(pending.responder, {.reason = ctx_.raft.leader() ? model::Reason::kTimeout
                                                                   : model::Reason::kNoLeader,
                                      .detail = "not done within the deadline",
                                      .maybe_applied = true});
    } else if (std::holds_alternative<io::TransferLeadership>(pending.request.operation)) {
      ctx_.Answer(pending.responder, {}, reports_.Status());
    } else {
      ctx_.Answer(pending.responder, {},
                  {.revision = ctx_.state.applied(), .result = ctx_.state.machine().membership()});
    }
    at = requests_.erase(at);
  }
}

void AdminRequests::CapDeadlines(base::Instant deadline) {
  for (auto& [id, pending] : requests_) pending.until = std::min(pending.until, deadline);
}

}  // namespace pando::replica
