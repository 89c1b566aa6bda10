#include "sim/lock_client.h"

#include <algorithm>
#include <chrono>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "model/lineage.h"
#include "model/machine_version.h"
#include "model/path.h"
#include "sim/lock_calls.h"

namespace pando::sim {
namespace {

constexpr base::Duration kLockClientPatience = std::chrono::milliseconds(700);

}  // namespace

void LockClient::Start() {
  Plan({}, &LockClient::OpenSession);
  SendKeepAlive();
}

// The callback gets TIMEOUT if the server does not answer.
void LockClient::Send(io::Request request, Callback callback) {
  const uint64_t tag = request.tag = ++last_tag_;
  request.deadline = context_->schedule->now() + kLockClientPatience;
  waiting_[tag] = std::move(callback);
  context_->schedule->After(kLockClientPatience, [self = shared_from_this(), tag] {
    self->Deliver({{.tag = tag, .reply = {.error = {.reason = model::Reason::kTimeout}}}});
  });
  if (!server_->running()) return;
  const model::Error refusal =
      model::CheckCluster(server_->replica().machine().cluster(), cluster_, claim_.session);
  if (!refusal.ok()) return Deliver({{.tag = tag, .reply = {.error = refusal}}});
  io::RequestBatch batch{.sink = shared_from_this()};
  batch.requests.push_back(std::move(request));
  server_->Post(std::move(batch));
}

void LockClient::Deliver(std::vector<io::Completion> completions) {
  for (const io::Completion& completion : completions) {
    if (auto waiting = waiting_.extract(completion.tag)) waiting.mapped()(completion.reply);
  }
}

void LockClient::Plan(base::Duration delay, void (LockClient::*step)()) {
  context_->schedule->After(delay, [self = shared_from_this(), step, number = ++step_number_] {
    if (self->step_number_ == number && !self->stopping_) (self.get()->*step)();
  });
}

base::Duration LockClient::RetryPause() { return std::chrono::milliseconds(rng_.Between(20, 300)); }

SimServer* LockClient::ServerForCall() const {
  return habits_.stays_at_its_server ? server_ : context_->pick();
}

// --- The session --------------------------------------------------------------------------------

void LockClient::OpenSession() {
  server_ = context_->pick();
  const int64_t timeout_ms = habits_.session_timeout / std::chrono::milliseconds(1);
  const auto on_reply = [this, sent = context_->schedule->now()](const model::Reply& reply) {
    if (!reply.ok()) return Plan(RetryPause(), &LockClient::OpenSession);
    claim_.session = std::get<model::SessionResult>(reply.result).session;
    cluster_ = server_->replica().machine().cluster();
    lease_end_ = sent + habits_.session_timeout;
    Plan({}, &LockClient::CreateQueue);
  };
  model::OpenSession open{timeout_ms, std::string(32, 't')};
  if (habits_.recipe) open.protocol = model::Protocol::kZooKeeper;
  Send(CommandOfSession({}, std::move(open)), on_reply);
}

// The queue's node gets data, because the checks of the watches know no node without any.
void LockClient::CreateQueue() {
  const model::Create create{.path = kLockName, .data = "", .if_not_exists = true};
  Send(CommandOfSession({}, create), [this, number = step_number_](const model::Reply& reply) {
    if (number != step_number_) return;
    Plan(RetryPause(), reply.ok() ? &LockClient::Acquire : &LockClient::CreateQueue);
  });
}

void LockClient::SendKeepAlive() {
  const base::Instant sent = context_->schedule->now();
  if (claim_.session && sent >= lease_end_) LoseSession();
  const auto on_reply = [this, sent, server = server_,
                         session = claim_.session](const model::Reply& reply) {
    if (session != claim_.session) return;
    if (reply.ok()) {
      const int64_t left_ms = std::get<model::SessionResult>(reply.result).time_left_ms;
      if (left_ms > 0) CheckRenewal(*server, sent);
      lease_end_ = std::max(lease_end_, sent + std::chrono::milliseconds(left_ms));
      if (context_->truth != nullptr)
        context_->truth->OnKeepAlive(session, sent, lease_end_ - sent);
    } else if (reply.error.reason == model::Reason::kSessionExpired) {
      LoseSession();
    } else if (!habits_.stays_at_its_server) {
      server_ = context_->pick();
    }
  };
  if (claim_.session) Send(KeepAliveOf(claim_.session), on_reply);
  context_->schedule->After(std::chrono::milliseconds(rng_.Between(200, 600)),
                            [self = shared_from_this()] {
                              if (!self->stopping_) self->SendKeepAlive();
                            });
}

void LockClient::LoseSession() {
  claim_.session = {};
  cluster_ = {};
  token_ = {};
  stranded_attempt_ = {};
  Plan(RetryPause(), &LockClient::OpenSession);
}

// --- The lock -----------------------------------------------------------------------------------

void LockClient::Acquire() {
  if (habits_.recipe) return Contend();
  if (stranded_attempt_) std::exchange(stranded_attempt_, {})->Start(kLockClientPatience, {});
  if (habits_.uses_claims) ++claim_.id;
  attempts_in_doubt_ = 0;
  TryLock();
}

// The retry is planned at once, for the deadline. An answer before that replaces the plan.
void LockClient::TryLock() {
  const base::Duration timeout = std::chrono::milliseconds(rng_.Between(100, 2'000));
  const base::Duration wait = rng_.Chance(200) ? base::Duration(0) : timeout;
  const base::Duration on_its_way =
      rng_.Chance(150) ? std::chrono::milliseconds(rng_.Below(3'000)) : base::Duration(0);
  Plan(timeout, &LockClient::TryLock);
  ++attempts_in_doubt_;
  const auto on_done = [self = shared_from_this(),
                        number = step_number_](const recipe::Waiter::Done& done) {
    if (number != self->step_number_) return;
    if (done.error.ok() || done.error.reason == model::Reason::kTimeout) --self->attempts_in_doubt_;
    if (done.error.reason == model::Reason::kNoNode) {
      return self->Plan(self->RetryPause(), &LockClient::Release);
    }
    if (!done.error.ok()) return self->Plan(self->RetryPause(), &LockClient::TryLock);
    self->Hold(done.place.path, done.place.token);
  };
  SimServer* const server = ServerForCall();
  if (claim_.id && !stranded_attempt_ && rng_.Chance(300)) {
    stranded_attempt_ = std::make_shared<LockCall>(context_, server, claim_, [](const auto&) {});
    return stranded_attempt_->MarkReleased();
  }
  // Only a stranded attempt of a claim is late. Unless its release is recorded, a late attempt
  // would get a place that nobody gives up again.
  context_->schedule->After(
      habits_.uses_claims ? base::Duration(0) : on_its_way,
      [context = context_, server, claim = claim_, on_done, timeout, wait,
       keeps_place = habits_.uses_claims && habits_.keeps_place] {
        const auto call = std::make_shared<LockCall>(context, server, claim, on_done);
        if (!keeps_place) return call->Start(timeout, wait);
        call->StartKeepingPlace(timeout, wait < timeout ? std::optional(wait) : std::nullopt);
      });
}

void LockClient::Hold(std::string node, model::Revision token) {
  node_ = std::move(node);
  token_ = node_created_ = token;
  ++grants_;
  deletes_queue_ = habits_.deletes_path && rng_.Chance(400);
  const auto range = static_cast<uint64_t>((habits_.holds_for_max - habits_.holds_for_min).count());
  Plan(habits_.holds_for_min + base::Duration(rng_.Between(0, range)), &LockClient::Release);
}

// An attempt without an answer may still wait in a server that is cut off. After the release, it
// would give the claim a place that nobody gives up again. Either the Unlock keeps it out, by
// recording the claim, or Attach voids its pending join.
void LockClient::Release() {
  records_release_ = stranded_attempt_ || (claim_.id && rng_.Chance(500));
  if (records_release_) return Unlock();
  if (!claim_.id || attempts_in_doubt_ == 0) {
    return token_ && (habits_.recipe || deletes_queue_) ? DeleteNode() : Unlock();
  }
  Send(CommandOfSession(claim_.session, model::AttachSession{claim_.session}),
       [this, number = step_number_](const model::Reply& reply) {
         if (number != step_number_) return;
         if (reply.ok()) attempts_in_doubt_ = 0;
         Plan(RetryPause(), &LockClient::Release);
       });
}

void LockClient::Unlock() {
  token_ = {};
  const base::Duration timeout = std::chrono::milliseconds(rng_.Between(50, 1'000));
  Plan(timeout, &LockClient::Unlock);
  const auto on_done = [self = shared_from_this(),
                        number = step_number_](const model::Error& error) {
    if (number != self->step_number_) return;
    self->Plan(self->RetryPause(), error.ok() ? &LockClient::Acquire : &LockClient::Unlock);
  };
  std::make_shared<UnlockCall>(context_, ServerForCall(), claim_, records_release_, on_done)
      ->Start(timeout);
}

// The compare ensures that a delayed attempt cannot delete the node of the next holder.
void LockClient::DeleteNode() {
  token_ = {};
  model::Transaction release{.compares = {{.path = node_,
                                           .subject = model::Compare::Subject::kCreateRevision,
                                           .number = static_cast<int64_t>(node_created_.value())}},
                             .then_operations = {model::Delete{.path = node_}}};
  if (deletes_queue_) {
    release.then_operations = {model::Delete{.path = kLockName, .recursive = true},
                               model::Create{.path = kLockName, .data = ""}};
  }
  Send(CommandOfSession(claim_.session, std::move(release)),
       [this, number = step_number_](const model::Reply& reply) {
         if (number != step_number_) return;
         Plan(RetryPause(), reply.ok() ? &LockClient::Acquire : &LockClient::DeleteNode);
       });
}

// --- The mutex of a ZooKeeper client ------------------------------------------------------------

// A create whose outcome is unknown may have left a node. The client then abandons its session,
// which deletes that node.
void LockClient::Contend() {
  deletes_queue_ = false;
  const std::string prefix = NamePrefixOf(*habits_.recipe, ++context_->last_id);
  const model::Create create{.path = model::JoinPath(kLockName, prefix),
                             .data = "",
                             .kind = model::NodeKind::kEphemeral,
                             .sequential = true};
  const auto on_reply = [this, number = step_number_](const model::Reply& reply) {
    if (number != step_number_) return;
    if (reply.error.foreign_recipe) return Plan(RetryPause(), &LockClient::Contend);
    if (!reply.ok()) return LoseSession();
    const auto& created = std::get<model::OperationResult>(reply.result);
    node_ = created.path;
    node_created_ = created.stat.create_revision;
    Plan({}, &LockClient::LookAtQueue);
  };
  Send(CommandOfSession(claim_.session, create), on_reply);
}

// The client polls the queue instead of setting a watch, and sometimes gives up waiting.
void LockClient::LookAtQueue() {
  const auto on_reply = [this, number = step_number_](const model::Reply& reply) {
    if (number != step_number_) return;
    if (!reply.ok()) return Plan(RetryPause(), &LockClient::LookAtQueue);
    const std::vector<std::string> names = std::get<model::NamesResult>(reply.result).names.Copy();
    const std::string own(model::LastName(node_));
    if (std::ranges::count(names, own) == 0) return Plan({}, &LockClient::Contend);
    if (IsFirst(*habits_.recipe, own, names)) return Hold(node_, node_created_);
    Plan(RetryPause(), rng_.Chance(30) ? &LockClient::DeleteNode : &LockClient::LookAtQueue);
  };
  io::Request request{.body = model::Query{.identities = {{"world", "anyone"}},
                                           .body = model::ListNames{.path = kLockName}}};
  request.min_revision = node_created_;
  Send(std::move(request), on_reply);
}

// --- Checks -------------------------------------------------------------------------------------

void CheckOneHolder(const std::vector<std::shared_ptr<LockClient>>& clients) {
  const LockClient* holder = nullptr;
  for (const auto& client : clients) {
    if (!client->BelievesItHolds()) continue;
    if (holder != nullptr) {
      FailInvariant(absl::StrCat("the sessions ", holder->claim().session.value(), " and ",
                                 client->claim().session.value(),
                                 " both believe that they hold the lock"));
    }
    holder = client.get();
  }
}

void CheckHoldersHavePlaces(const std::vector<std::shared_ptr<LockClient>>& clients,
                            const Truth& truth) {
  for (const auto& client : clients) {
    if (!client->BelievesItHolds()) continue;
    const std::string& path = client->node();
    if (!truth.At(path, truth.last())) {
      FailInvariant(absl::StrCat(path, " is gone at revision ", truth.last().value(),
                                 ", and its client believes that it holds the lock"));
    }
  }
}

}  // namespace pando::sim
