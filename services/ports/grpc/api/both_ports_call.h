// BothPortsCall: a unary call about the clients of both ports. Asks the core and then the ZooKeeper
// port, which keeps its watches itself, and answers with what both say.
#ifndef PANDO_API_BOTH_PORTS_CALL_H_
#define PANDO_API_BOTH_PORTS_CALL_H_

#include <cstddef>
#include <functional>
#include <memory>
#include <vector>

#include "api/core_call.h"
#include "io/client.h"
#include "model/reply.h"

namespace pando::api {

class BothPortsCall : public SingleResponseCall {
 public:
  // May be called by any thread, at most once.
  using Done = std::function<void(model::Reply)>;
  using AskZooKeeper = std::function<void(Done)>;
  // Fills in the response, and returns its size.
  using WriteResponse =
      std::function<size_t(const model::Reply& of_core, const model::Reply& of_zookeeper)>;

  // `ask` is null if the server has no ZooKeeper port.
  static std::shared_ptr<Reactor> Start(const Call& call, io::Request request, AskZooKeeper ask,
                                        WriteResponse write);

  BothPortsCall(const Call& call, AskZooKeeper ask, WriteResponse write);

  void OnReply(io::Completion& completion) override;
  void Pump() override;

 private:
  const AskZooKeeper ask_;
  const WriteResponse write_;

  model::Reply of_core_;
  model::Reply of_zookeeper_;  // written by that port's thread, before it schedules Pump
};

}  // namespace pando::api

#endif  // PANDO_API_BOTH_PORTS_CALL_H_
