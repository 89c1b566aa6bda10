// LockClient: a program that takes one lock again and again, with nothing but the stubs. It does
// what lock.proto and session.proto allow, and no more: it need not use claims, it retries a call
// on another server once its deadline has passed, and some of its calls of Lock arrive only after
// their retries. It believes that it holds the lock from the grant until it sends Unlock, as long
// as the time that its heartbeats were promised has not run out. It may use the mutex of a
// ZooKeeper client in place of these calls. Single-threaded.
#ifndef PANDO_SIM_LOCK_CLIENT_H_
#define PANDO_SIM_LOCK_CLIENT_H_

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/rng.h"
#include "base/time.h"
#include "io/client.h"
#include "recipe/claim.h"
#include "sim/client_context.h"
#include "sim/foreign_recipe.h"

namespace pando::sim {

class LockCall;

class LockClient : public io::ReplySink, public std::enable_shared_from_this<LockClient> {
 public:
  struct Habits {
    bool uses_claims = false;
    bool keeps_place = false;  // Its calls with a claim have keep_place.
    // Such a client uses one server for all calls of a session, as if it could reach no
    // other. So it outlasts a deposed leader's promises.
    bool stays_at_its_server = false;
    base::Duration session_timeout = std::chrono::seconds(3);
    base::Duration holds_for_min{0};
    base::Duration holds_for_max = std::chrono::seconds(3);
    // If set, the client uses this mutex of a ZooKeeper client. It starts only once the state
    // machine maintains stand-ins, because the ZooKeeper port, which does so before, is not
    // simulated.
    std::optional<ForeignRecipe> recipe = {};
    // If true, the client sometimes releases the lock by deleting the lock's whole path and
    // creating it again.
    bool deletes_path = false;
  };

  LockClient(ClientContext* context, base::Rng rng, Habits habits)
      : context_(context), rng_(rng), habits_(habits) {}

  void Start();
  // Makes the client begin no further call.
  void Stop() { stopping_ = true; }

  bool BelievesItHolds() const { return token_ && context_->schedule->now() < lease_end_; }
  const recipe::Claim& claim() const { return claim_; }
  // The node with which the client has last held the lock or contended for it.
  const std::string& node() const { return node_; }
  uint64_t grants() const { return grants_; }

  void Deliver(std::vector<io::Completion> completions) override;

 private:
  using Callback = std::function<void(const model::Reply&)>;

  void Send(io::Request request, Callback callback);
  // Begins the next step of the program, which makes the answers to earlier calls obsolete.
  // `step` runs after `delay`, unless another step is planned meanwhile.
  void Plan(base::Duration delay, void (LockClient::*step)());
  base::Duration RetryPause();
  SimServer* ServerForCall() const;
  void OpenSession();
  void CreateQueue();
  void SendKeepAlive();
  void LoseSession();
  void Acquire();
  void TryLock();
  void Hold(std::string node, model::Revision token);
  void Release();
  void Unlock();
  void Contend();
  void LookAtQueue();
  // Deletes the client's node, and with it the whole queue if `deletes_queue_` is true.
  void DeleteNode();

  ClientContext* const context_;
  base::Rng rng_;
  const Habits habits_;
  bool stopping_ = false;
  SimServer* server_ = nullptr;  // It gets the heartbeats.
  uint64_t last_tag_ = 0;
  std::map<uint64_t, Callback> waiting_;
  uint64_t step_number_ = 0;
  model::ClusterId cluster_;  // It is that of the session, and goes with each request.
  recipe::Claim claim_;
  // The network holds this attempt back until its claim has been released.
  std::shared_ptr<LockCall> stranded_attempt_;
  bool records_release_ = false;  // The present release sets Command::released_claim.
  base::Instant lease_end_;
  model::Revision token_;  // There is one from a grant until the first attempt to unlock.
  std::string node_;
  model::Revision node_created_;
  bool deletes_queue_ = false;
  int attempts_in_doubt_ = 0;  // These calls of Lock for the claim have had no definite answer.
  uint64_t grants_ = 0;
};

// Fails the run if two clients believe that they hold the lock.
void CheckOneHolder(const std::vector<std::shared_ptr<LockClient>>& clients);
// Fails the run if a client believes that it holds the lock, although its place is gone.
void CheckHoldersHavePlaces(const std::vector<std::shared_ptr<LockClient>>& clients,
                            const Truth& truth);

}  // namespace pando::sim

#endif  // PANDO_SIM_LOCK_CLIENT_H_
