// Lister reads the children of the root in small pages, each from a random server, as a client does
// behind a proxy. The pages together must be the state at the revision of the first. It reads with
// the default consistency, so a server that does not serve must not show it an old state.
// Single-threaded.
#ifndef PANDO_SIM_LISTER_H_
#define PANDO_SIM_LISTER_H_

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "base/rng.h"
#include "io/client.h"
#include "model/query.h"
#include "sim/client_context.h"

namespace pando::sim {

class Lister : public io::ReplySink, public std::enable_shared_from_this<Lister> {
 public:
  Lister(ClientContext* context, base::Rng rng) : context_(context), rng_(rng) {}
  // Asks for the next page, and plans the next such step. An unanswered request is repeated then.
  void Start();
  void Stop() { stopping_ = true; }
  void Deliver(std::vector<io::Completion> completions) override;

 private:
  void OnPage(const model::Reply& reply);
  void CheckList();

  ClientContext* const context_;
  base::Rng rng_;
  bool stopping_ = false;
  model::List next_;  // the request for the next page
  std::map<std::string, Register> children_;
  // These three are about the last request.
  uint64_t tag_ = 0;
  SimServer* server_ = nullptr;
  // If the server did not serve when the request was sent, the revision that clients had been told.
  model::Revision told_while_not_serving_;
};

}  // namespace pando::sim

#endif  // PANDO_SIM_LISTER_H_
