// This part of RequestQueue turns the core's answers into replies to the client.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <variant>

#include "absl/strings/str_cat.h"
#include "acl/names.h"
#include "base/check.h"
#include "base/overloaded.h"
#include "jute/encode.h"
#include "jute/frame.h"
#include "zookeeper/answer.h"
#include "zookeeper/connection_watches.h"
#include "zookeeper/errors.h"
#include "zookeeper/request_queue.h"

namespace pando::zookeeper {
namespace {

using jute::ErrorCode;
using jute::Opcode;

model::OperationResult OwnNode(const std::string& data) {
  model::OperationResult result;
  result.stat.data_length = static_cast<int64_t>(data.size());
  result.data = data;
  return result;
}

}  // namespace

void RequestQueue::OnCompletion(io::Completion&& completion) {
  CHECK(!outstanding_.empty());
  if (!completion.reply.ok() && EndsWith(completion.reply.error)) return;
  Outstanding& entry = outstanding_.front();
  CHECK(entry.request.answers > 0);
  if (entry.request.type == Opcode::kReconfig) {
    reconfiguration_->Take(completion.reply);
    if (reconfiguration_->Next()) {
      SubmitReconfigurationStep();
      return ctx_.lane.Flush();
    }
    entry.request.refused = reconfiguration_->error();
    if (entry.request.refused == ErrorCode::kOperationTimeout) {
      return GiveUp("no leader has confirmed its reconfig in time");
    }
    reconfiguration_ = nullptr;
  }
  --entry.request.answers;
  if (auto* all = std::get_if<model::ManyResult>(&completion.reply.result)) {
    TakeAllParts(entry.request, std::move(*all));
    return Advance();
  }
  if (entry.request.type == Opcode::kAddWatch &&
      completion.reply.error.reason != model::Reason::kQuotaExceeded) {
    return Advance();
  }
  const Outstanding answered = std::move(entry);
  if (answered.request.own_node && completion.reply.ok()) {
    completion.reply.result = OwnNode(*answered.request.own_node);
  }
  outstanding_.pop_front();
  Finish(answered, &completion.reply);
  Advance();
}

bool RequestQueue::EndsWith(const model::Error& error) {
  if (EndsConnection(error.reason)) {
    ctx_.Abort(WhySessionEnded(error.reason));
  } else if (outstanding_.front().request.type == Opcode::kReconfig) {
    return false;  // the reconfiguration decides
  } else if (error.reason == model::Reason::kOverloaded) {
    // Later writes may still be applied, so the client must not hear that this one has failed.
    ctx_.Abort("the leader is overloaded, and has refused one of its writes");
  } else if (CodeOf(error.reason) == ErrorCode::kOperationTimeout) {
    GiveUp(absl::StrCat("its request cannot be answered here: ", error.detail));
  }
  return ctx_.ended();
}

// Applications know how to go on after a lost connection. They still get the earlier replies.
void RequestQueue::GiveUp(std::string why) {
  if (!MayWrite(ctx_.port->now())) return ctx_.Abort(std::move(why));
  ctx_.CloseAfterFlush(std::move(why));
}

void RequestQueue::TakeAllParts(const PendingRequest& pending, model::ManyResult all) {
  PendingRequest::Parts& parts = *pending.parts;
  parts.replies.reserve(all.parts.size());
  for (size_t i = 0; i < all.parts.size(); ++i) {
    model::Reply reply =
        std::visit(base::Overloaded{
                       [](model::Error& error) { return model::Reply::Failure(std::move(error)); },
                       [](auto& result) { return model::Reply{.result = std::move(result)}; }},
                   all.parts[i]);
    if (const std::optional<std::string>& path = parts.watched[i]) {
      const model::Reason refusal = SetReadWatch(ctx_, parts.types[i], *path, reply);
      if (refusal != model::Reason::kOk) reply.error = {.reason = refusal, .path = *path};
    }
    if (reply.error.reason == model::Reason::kPermissionDenied) {
      ctx_.Deny(pending.type, reply.error.path, reply.error.reason);
    }
    parts.replies.push_back(std::move(reply));
  }
}

void RequestQueue::Advance() {
  while (!ctx_.ended() && !outstanding_.empty() && outstanding_.front().request.answers == 0) {
    const Outstanding answered = std::move(outstanding_.front());
    outstanding_.pop_front();
    Finish(answered, nullptr);
  }
}

void RequestQueue::Finish(const Outstanding& entry, const model::Reply* reply) {
  const PendingRequest& pending = entry.request;
  ctx_.window.Remove(entry.bytes);
  model::Reason reason = model::Reason::kOk;
  const size_t before = ctx_.output.size();
  const base::Rope::Mark start = ctx_.output.end();
  if (reply != nullptr) {
    if (pending.type == Opcode::kSetWatches && !RestoreWatches(ctx_, pending, *reply)) {
      return ctx_.Abort("it restored more watches than a connection may have");
    }
    AppendAnswer(pending, *reply, ctx_.Zxid(reply->revision), &ctx_.output);
    reason = reply->error.reason;
    if (pending.refused != ErrorCode::kOk) {
      const bool denied = pending.refused == ErrorCode::kNoAuth;
      reason = denied ? model::Reason::kPermissionDenied : model::Reason::kInvalidArgument;
    }
    if (reason == model::Reason::kPermissionDenied) {
      ctx_.Deny(pending.type, reply->error.path.empty() ? pending.path : reply->error.path, reason);
    } else if (reply->error.foreign_recipe) {
      // The protocol has no text for an error, so the audit log has the cause.
      ctx_.host->Denied({NameOf(pending.type), acl::NamesOf(ctx_.identities), reply->error.path,
                         "PATH_HAS_PANDO_LOCK"});
    }
  } else if (pending.refused != ErrorCode::kOk) {
    jute::AppendReply({pending.xid, ctx_.Zxid(ctx_.port->delivered_revision), pending.refused},
                      ctx_.output.text());
    reason = model::Reason::kInvalidArgument;
  } else {
    reason = FinishLocally(pending);
  }
  const auto fail_instead = [&](ErrorCode error, model::Reason why) {
    ctx_.output.Split(start);
    jute::AppendReply({pending.xid, ctx_.Zxid({}), ForClient(error, ctx_.options.new_errors)},
                      ctx_.output.text());
    reason = why;
    if (why == model::Reason::kPermissionDenied) ctx_.Deny(pending.type, pending.path, why);
  };
  const size_t bytes = ctx_.output.size() - before;
  if (IsTooLarge(pending.type, bytes)) {
    ctx_.port->on_limit(
        {.path = pending.path,
         .detail = absl::StrCat("a reply of ", bytes, " bytes is over the limit of ",
                                ctx_.options.reply_bytes_max),
         .limit = model::LimitKind::kReplySize},
        ctx_.identities);
    fail_instead(ErrorCode::kMarshallingError, model::Reason::kTooLarge);
  } else if (const model::Reason why = pending.watch && reply != nullptr
                                           ? SetReadWatch(ctx_, pending.type, pending.path, *reply)
                                           : model::Reason::kOk;
             why != model::Reason::kOk) {
    fail_instead(CodeOf(why), why);
  }
  CountReply(entry, reason);
  if (pending.ends_connection) ctx_.CloseAfterFlush({});
}

// Answers a request that needs nothing more from the core. Returns its outcome, for the metrics.
model::Reason RequestQueue::FinishLocally(const PendingRequest& pending) {
  PendingRequest answer;
  answer.xid = pending.xid;
  answer.type = pending.type;
  answer.knows_new_errors = pending.knows_new_errors;
  model::Reason reason = model::Reason::kOk;
  WatchTable& watches = ctx_.port->watches;
  switch (pending.type) {
    case Opcode::kWhoAmI:
      AppendWhoAmI(pending, ctx_.identities, ctx_.Zxid(ctx_.port->delivered_revision),
                   ctx_.output.text());
      return reason;
    case Opcode::kMultiRead:  // all parts are answered
      AppendAnswer(pending, {}, ctx_.Zxid(ctx_.port->delivered_revision), &ctx_.output);
      return reason;
    case Opcode::kPing:
    case Opcode::kCloseSession:  // a session of this connection alone
      break;
    case Opcode::kCheckWatches:
      if (!watches.Has(pending.path, pending.number, ctx_.id))
        answer.refused = ErrorCode::kNoWatcher;
      break;
    case Opcode::kRemoveWatches:
      if (!watches.Remove(pending.path, pending.number, ctx_.id)) {
        answer.refused = ErrorCode::kNoWatcher;
      }
      break;
    case Opcode::kAddWatch:
      reason = AddWatch(ctx_, pending, &answer.refused);
      break;
    default:
      CHECK(false);  // every other request is answered by the core
  }
  AppendAnswer(answer, {}, ctx_.Zxid(ctx_.port->delivered_revision), &ctx_.output);
  return reason;
}

// Only reads can fail for the size of their reply: after a write, an error would mean that nothing
// was changed.
bool RequestQueue::IsTooLarge(Opcode type, size_t bytes) const {
  return bytes > jute::kLengthBytes + ctx_.options.reply_bytes_max && OnlyReads(type);
}

// Clients recognise the reply to a ping by its xid, and need one while a request takes long. The
// zxid stays as it is, because the replies that are overtaken may show an older state.
void RequestQueue::AnswerWaitingPings() {
  pings_overtake_at_ = base::kNever;
  const base::Instant now = ctx_.port->now();
  std::erase_if(outstanding_, [&](const Outstanding& entry) {
    const PendingRequest& request = entry.request;
    if (request.type != jute::Opcode::kPing || request.xid != jute::kPingXid) return false;
    if (now < entry.began + PingPatience()) {
      pings_overtake_at_ = std::min(pings_overtake_at_, entry.began + PingPatience());
      return false;
    }
    jute::AppendReply({request.xid, ctx_.Zxid({}), jute::ErrorCode::kOk}, ctx_.output.text());
    CountReply(entry, model::Reason::kOk);
    ctx_.window.Remove(entry.bytes);
    return true;
  });
}

void RequestQueue::CountReply(const Outstanding& entry, model::Reason reason) {
  const base::Instant now = ctx_.port->now();
  ctx_.stats.CountReply(entry.request.type, entry.request.xid, ctx_.Zxid({}), now);
  ctx_.stats.CountLatency(entry.request.type, now - entry.began);
  ctx_.host->Answered(entry.request.type, now - entry.began, reason);
}

}  // namespace pando::zookeeper
