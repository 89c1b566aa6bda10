#include "replica/requests/forwarding.h"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <utility>

#include "codec/command.h"
#include "codec/reply.h"
#include "model/limits.h"
#include "session/session.h"

namespace pando::replica {
namespace {

// Forwarded commands are sent again if none of them was applied for this long. The time doubles
// with each repetition: the leader may be slow, and the first copies still on their way.
constexpr base::Duration kSendAgainMin = std::chrono::seconds(1);
constexpr base::Duration kSendAgainMax = std::chrono::seconds(8);
// Up to this much is sent to a new leader at once, although its log may have it already.
constexpr size_t kSendAgainAtOnceBytesMax = 256 * model::kKiB;

}  // namespace

Forwarding::Forwarding(Context& ctx)
    : ctx_(ctx),
      pending_({ctx.options.storage, ctx.options.start}),
      send_again_after_(kSendAgainMin) {}

void Forwarding::Send() {
  const model::ServerId leader = ctx_.raft.leader();
  // The leader does not reply to a forwarded command. So a command counts as lost if it is not
  // applied in time, unless the channel is congested and the command may still be on its way.
  if (ctx_.now() >= send_again_) {
    if (!ctx_.adapters.peers->IsCongested(leader)) pending_.SendAgain();
    send_again_ = base::kNever;
    send_again_after_ = std::min(2 * send_again_after_, kSendAgainMax);
  }
  io::Forward forward;
  size_t bytes = 0;
  while (PendingCommand* pending = pending_.NextToSend()) {
    if (pending_.sent_bytes() >= model::kForwardWindowBytesMax) break;
    ++forwarded_commands_;
    if (forward.commands.empty()) {
      forward.first = pending->command.number;
      forward.from_oldest = pending == pending_.oldest();
    }
    forward.commands.push_back(codec::EncodeCommand(pending->command));
    bytes += forward.commands.back().size();
    pending_.Sent();
    if (bytes < model::kForwardBytesMax) continue;
    ctx_.Enqueue(leader, std::exchange(forward, {}));
    bytes = 0;
  }
  if (!forward.commands.empty()) ctx_.Enqueue(leader, std::move(forward));
  if (pending_.oldest() != nullptr && send_again_ == base::kNever) {
    send_again_ = SendAgainTime();
  }
}

// A large command needs time to reach the followers, and each copy of it would slow that down. So
// it is waited for once more for each MiB. REQUIRES: a command is pending.
base::Instant Forwarding::SendAgainTime() {
  const auto waits = static_cast<int64_t>(1 + pending_.oldest()->bytes / model::kMiB);
  return ctx_.now() + waits * send_again_after_;
}

void Forwarding::OnRoleChange() {
  if (pending_.sent_bytes() > kSendAgainAtOnceBytesMax) awaits_earlier_terms_ = true;
  awaited_revision_ = {};
  pending_.SendAgain();
  send_again_ = base::kNever;
  send_again_after_ = kSendAgainMin;
}

bool Forwarding::AwaitsEarlierTerms() {
  if (awaits_earlier_terms_ && ctx_.raft.committed_in_term()) {
    if (!awaited_revision_) awaited_revision_ = ctx_.raft.committed();
    awaits_earlier_terms_ = ctx_.state.applied() < awaited_revision_;
  }
  return awaits_earlier_terms_;
}

void Forwarding::OnApplied(const model::Command& command, model::Reply&& reply) {
  if (pending_.oldest() == nullptr || pending_.oldest()->command.number != command.number) {
    return ctx_.Stop(
        base::ExitStatus::kWrongData,
        "another process has written to the ensemble in this server's name: it runs on a "
        "copy of this data directory. Stop one of the two for good");
  }
  const PendingCommand& pending = *pending_.oldest();
  if (pending.answered) {
    ctx_.joins.OnEnded(pending.command);
  } else {
    if (ctx_.observer.on_commit) ctx_.observer.on_commit(ctx_.now() - pending.arrived);
    ctx_.Answer(pending.responder, command.session, std::move(reply));
  }
  pending_.RemoveApplied(command.number);
  send_again_after_ = kSendAgainMin;
  send_again_ = pending_.oldest() == nullptr ? base::kNever : SendAgainTime();
}

// Answers the commands of this server that the snapshot includes. Their replies are known only if
// the session has kept them.
void Forwarding::AnswerCommandsInSnapshot() {
  const model::SourceNumber last = ctx_.state.machine().LastNumberOf(pending_.source());
  for (; pending_.size() > 0 && pending_.first_number() <= last;
       pending_.RemoveApplied(pending_.first_number())) {
    const PendingCommand& pending = *pending_.oldest();
    if (pending.answered) {
      ctx_.joins.OnEnded(pending.command);
      continue;
    }
    const model::Command& command = pending.command;
    const session::Session* session = ctx_.state.machine().FindSession(command.session);
    if (session != nullptr && command.request) {
      const auto kept = session->kept.find(command.request);
      if (kept != session->kept.end()) {
        model::Reply reply;
        if (codec::DecodeReply(kept->second.reply, &reply)) {
          ctx_.Answer(pending.responder, command.session, std::move(reply));
          continue;
        }
      }
    }
    ctx_.Refuse(
        pending.responder,
        {.reason = model::Reason::kTimeout,
         .detail =
             "this server caught up from a snapshot, which does not say what became of the write",
         .maybe_applied = true});
  }
}

void Forwarding::RefuseExpired() {
  for (PendingCommand* pending : pending_.TakeExpired(ctx_.now())) {
    // A command that was sent may still be applied after its caller gets this error.
    const model::Reason reason = pending->sent ? model::Reason::kTimeout : model::Reason::kNoLeader;
    ctx_.Refuse(pending->responder, {.reason = reason,
                                     .detail = "not committed within the deadline",
                                     .maybe_applied = pending->sent});
    pending->command.body = model::Noop{};
  }
}

base::Instant Forwarding::next_deadline() const {
  return ctx_.Follows() ? std::min(pending_.next_deadline(), send_again_)
                        : pending_.next_deadline();
}

}  // namespace pando::replica
