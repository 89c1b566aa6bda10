// EgressRouter: hands out what a turn of the core has for each of the adapters that serve clients.
#ifndef PANDO_SERVER_EGRESS_ROUTER_H_
#define PANDO_SERVER_EGRESS_ROUTER_H_

#include <utility>
#include <vector>

#include "io/client.h"

namespace pando::server {

class EgressRouter : public io::Egress {
 public:
  // Batches for `sink` go to `first`, all others to `second`; both hear of the end of every turn.
  EgressRouter(const io::ReplySink* sink, io::Egress* first, io::Egress* second)
      : sink_(sink), first_(first), second_(second) {}

  void Send(std::vector<Batch> batches) override {
    std::vector<Batch> own;
    std::vector<Batch> rest;
    for (Batch& batch : batches) {
      (batch.sink.get() == sink_ ? own : rest).push_back(std::move(batch));
    }
    first_->Send(std::move(own));
    second_->Send(std::move(rest));
  }

 private:
  const io::ReplySink* const sink_;
  io::Egress* const first_;
  io::Egress* const second_;
};

}  // namespace pando::server

#endif  // PANDO_SERVER_EGRESS_ROUTER_H_
