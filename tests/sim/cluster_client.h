// ClusterClient: a client with a session. It sends keep-alives, makes one call at a time, retries
// it on other servers with the same request id, and compares the replies with the Truth.
// Single-threaded.
#ifndef PANDO_SIM_CLUSTER_CLIENT_H_
#define PANDO_SIM_CLUSTER_CLIENT_H_

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/rng.h"
#include "base/time.h"
#include "io/client.h"
#include "sim/client_context.h"
#include "sim/linearizability.h"
#include "sim/sim_server.h"

namespace pando::sim {

class ClusterClient : public io::ReplySink, public std::enable_shared_from_this<ClusterClient> {
 public:
  ClusterClient(ClientContext* context, base::Rng rng, uint64_t number)
      : context_(context), rng_(rng), number_(number) {}

  void Start();
  void Stop() { stopping_ = true; }
  // Ends the current call with an unknown outcome, because the run is over.
  void Abandon() {
    if (attempt_) Finish(nullptr);
  }
  // Number of calls that got a final reply.
  uint64_t done() const { return done_; }

  void Deliver(std::vector<io::Completion> completions) override;

 private:
  using Callback = std::function<void(const model::Reply&)>;
  // One call with all its tries.
  struct Attempt {
    Call call;
    io::Request request;
    bool is_write = false;
    bool in_history = false;
    bool maybe = false;  // one of its tries may have taken effect
    int tries = 0;
    model::Revision acknowledged;  // context_->acknowledged when the call began
    model::Revision min_revision;
    std::string path;         // for a read
    bool reads_back = false;  // Each branch of the transaction ends by reading what it has set.
  };

  void Send(io::Request request, base::Duration patience, Callback callback);
  void Next();
  void OpenSession();
  void SendKeepAlive();
  void Begin();
  void Try();
  void OnReply(const model::Reply& reply);
  void OnNoReply();
  void Retry();
  void Finish(const model::Reply* reply);
  void CheckRead(const model::Reply& reply) const;
  void CheckReadBack(const model::Reply& reply) const;
  Call::Outcome OutcomeOf(const model::Reply& reply) const;
  void Compose(model::Command* command);
  void LoseSession();
  void CloseSession();

  ClientContext* const context_;
  base::Rng rng_;
  const uint64_t number_;
  SimServer* server_ = nullptr;
  bool stopping_ = false;
  uint64_t last_tag_ = 0;
  std::map<uint64_t, Callback> waiting_;
  model::SessionId session_;
  bool closing_ = false;  // a CloseSession was sent
  base::Duration timeout_{0};
  uint64_t session_number_ = 0;
  uint64_t last_request_ = 0;
  uint64_t last_data_ = 0;
  model::Revision seen_;
  std::optional<Attempt> attempt_;
  uint64_t done_ = 0;
};

}  // namespace pando::sim

#endif  // PANDO_SIM_CLUSTER_CLIENT_H_
