// The part of RequestQueue that makes the requests of contenders.h, between those of the client.
#include <memory>
#include <optional>
#include <utility>
#include <variant>

#include "absl/strings/str_cat.h"
#include "acl/names.h"
#include "recipe/contender.h"
#include "zookeeper/contenders.h"
#include "zookeeper/request_queue.h"

namespace pando::zookeeper {

void RequestQueue::LookAtQueueOfContender(PendingRequest* pending) {
  const auto* command = std::get_if<model::Command>(&ctx_.lane.last().body);
  const auto* create = command == nullptr ? nullptr : std::get_if<model::Create>(&command->body);
  std::optional<io::Request> look = create == nullptr ? std::nullopt : LookAtQueue(*create);
  if (!look) return;
  if (create->path.ends_with("latch-"))
    latch_answer_ = ctx_.lane.answered() + ctx_.lane.unanswered() + 1;
  ctx_.lane.Add() = *std::move(look);
  ++pending->answers;
}

void RequestQueue::GiveWayIfBehind(const model::Reply& queue, jute::Opcode type,
                                   model::Reply* created) {
  if (!created->ok()) return;
  const auto& node = std::get<model::OperationResult>(created->result);
  if (!recipe::HasOlderPlace(queue, node.stat.create_revision)) return;
  Contender contender{node.path, node.stat.create_revision};
  // A persistent contender would outlive its stand-in.
  if (node.stat.ephemeral_owner) contender.stand_in = recipe::StandInFor(node.path);
  giving_way_.push_back(SubmitForContender(GiveWay(contender, session_.grant().id)));
  if (contender.stand_in) return ctx_.waiting_contenders.push_back(std::move(contender));
  // The protocol has no text for an error, so the audit log has the cause.
  ctx_.host->Denied(
      {NameOf(type), acl::NamesOf(ctx_.identities), node.path, "PATH_HAS_PANDO_LOCK"});
  created->error = {.reason = model::Reason::kInvalidArgument};
}

void RequestQueue::OnGivenWay(const model::Reply& reply) {
  giving_way_.erase(giving_way_.begin());
  if (reply.ok()) return;
  ctx_.Abort(absl::StrCat("its node cannot give way to an older lock: ", reply.error.detail));
}

void RequestQueue::CheckStandIns() {
  check_ = std::make_unique<ContenderCheck>(std::exchange(ctx_.waiting_contenders, {}));
  ContinueCheck();
}

void RequestQueue::OnCheckStep(const model::Reply& reply) {
  if (!check_->Take(reply)) {
    return GiveUp(absl::StrCat("the queue of its lock cannot be checked: ", reply.error.detail));
  }
  ContinueCheck();
}

void RequestQueue::ContinueCheck() {
  if (std::optional<io::Request> next = check_->Next()) {
    check_answer_ = SubmitForContender(*std::move(next));
    return;
  }
  for (Contender& one : check_->TakeWaiting()) ctx_.waiting_contenders.push_back(std::move(one));
  check_ = nullptr;
  next_check_ = ctx_.port->now() + kStandInCheckPause;
}

uint64_t RequestQueue::SubmitForContender(io::Request request) {
  ctx_.SubmitOwn(
      InSession(std::move(request), session_.grant().token_hash, session_.grant().attachment));
  const uint64_t number = ctx_.lane.answered() + ctx_.lane.unanswered();
  ctx_.lane.Flush();
  return number;
}

}  // namespace pando::zookeeper
