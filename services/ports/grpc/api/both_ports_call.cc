#include "api/both_ports_call.h"

#include <utility>

#include "api/errors.h"
#include "base/check.h"

namespace pando::api {

std::shared_ptr<Reactor> BothPortsCall::Start(const Call& call, io::Request request,
                                              AskZooKeeper ask, WriteResponse write) {
  const auto self = std::make_shared<BothPortsCall>(call, std::move(ask), std::move(write));
  self->Post(std::move(request));
  return self;
}

BothPortsCall::BothPortsCall(const Call& call, AskZooKeeper ask, WriteResponse write)
    : SingleResponseCall(call), ask_(std::move(ask)), write_(std::move(write)) {}

void BothPortsCall::OnReply(io::Completion& completion) {
  if (finished()) return;
  of_core_ = std::move(completion.reply);
  if (!of_core_.ok()) return End(of_core_.error);
  if (ask_ == nullptr) return Pump();
  ask_([call = weak_from_this()](model::Reply reply) {
    const auto self = std::static_pointer_cast<BothPortsCall>(call.lock());
    if (self == nullptr) return;
    self->of_zookeeper_ = std::move(reply);
    self->server_->loop()->Schedule(self);
  });
}

void BothPortsCall::Pump() {
  if (!finished()) Succeed(write_(of_core_, of_zookeeper_));
}

}  // namespace pando::api
