#include "recipe/holder.h"

#include <utility>
#include <variant>

namespace pando::recipe {

Waiter::Step Holder::Start() {
  if (token_) return ReadNode();
  if (waiter_) return Follow(waiter_->Start());
  creating_ = true;
  return Waiter::Write{.transaction = {.then_operations = {node_}}};
}

Waiter::Step Holder::Resume() { return is_queuing() ? Follow(waiter_->Resume()) : ReadNode(); }

Waiter::Step Holder::OnReply(const model::Reply& reply) {
  if (is_queuing()) return Follow(waiter_->OnReply(reply));
  if (!std::exchange(creating_, false)) return OnNodeRead(reply);
  if (reply.ok() || reply.error.reason == model::Reason::kNodeExists) return ReadNode();
  return Waiter::Done{.error = reply.error};
}

Waiter::Step Holder::OnDeleted() { return is_queuing() ? Follow(waiter_->OnDeleted()) : Start(); }

Waiter::Step Holder::Follow(Waiter::Step step) {
  const auto* done = std::get_if<Waiter::Done>(&step);
  if (done == nullptr || !done->error.ok()) return step;
  token_ = done->place.token;
  return ReadNode();
}

Waiter::Step Holder::ReadNode() const {
  return Waiter::Read{model::Get{.path = path(), .without_data = true}, /*linearizable=*/true};
}

Waiter::Step Holder::OnNodeRead(const model::Reply& reply) {
  if (Listing::IsError(reply)) return Waiter::Done{.error = reply.error};
  const model::Stat stat =
      reply.ok() ? std::get<model::OperationResult>(reply.result).stat : model::Stat();
  const bool owns = stat.ephemeral_owner == session_;
  if (token_ && (!owns || stat.create_revision != token_)) {
    return Waiter::Done{
        .error = {.reason = model::Reason::kNoNode,
                  .path = path(),
                  .detail = "the hold is lost: its node was deleted, or its session has ended"}};
  }
  if (!reply.ok()) return Start();
  if (!stat.ephemeral_owner) {
    return Waiter::Done{.error = {.reason = model::Reason::kNodeExists,
                                  .path = path(),
                                  .detail = "the node exists and is not ephemeral"}};
  }
  if (owns) token_ = stat.create_revision;
  return Waiter::Watch{
      .targets = {{.path = path()}}, .from = reply.revision + 1, .token = stat.create_revision};
}

}  // namespace pando::recipe
