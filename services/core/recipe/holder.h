// Holder has the steps by which a session acquires an ephemeral node, on its own or as the holder
// of a lock, and then watches it until it is lost. It performs no I/O.
#ifndef PANDO_RECIPE_HOLDER_H_
#define PANDO_RECIPE_HOLDER_H_

#include <optional>
#include <string>
#include <utility>

#include "recipe/waiter.h"

namespace pando::recipe {

class Holder {
 public:
  // `node` is created unless there is a `waiter`, which then creates the node at its path. `token`
  // is the fencing token if an earlier call has acquired the node already.
  Holder(model::SessionId session, model::Create node, std::optional<Waiter> waiter,
         model::Revision token)
      : session_(session), node_(std::move(node)), waiter_(std::move(waiter)), token_(token) {}

  // The steps are executed like those of a Waiter, but Done always has an error. During a Watch,
  // the node is held if there is a token, and waited for if there is none.
  Waiter::Step Start();
  // Starts a call that continues an earlier one. It writes nothing while the session has its node
  // or its place, or while another session has the node.
  Waiter::Step Resume();
  Waiter::Step OnReply(const model::Reply& reply);
  Waiter::Step OnDeleted();

  const std::string& path() const { return node_.path; }
  model::Revision token() const { return token_; }

 private:
  bool is_queuing() const { return waiter_ && !token_; }
  Waiter::Step Follow(Waiter::Step step);
  Waiter::Step OnNodeRead(const model::Reply& reply);
  Waiter::Step ReadNode() const;

  const model::SessionId session_;
  const model::Create node_;
  std::optional<Waiter> waiter_;
  model::Revision token_;
  bool creating_ = false;
};

}  // namespace pando::recipe

#endif  // PANDO_RECIPE_HOLDER_H_
