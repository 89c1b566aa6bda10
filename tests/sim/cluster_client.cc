#include "sim/cluster_client.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "codec/command.h"

namespace pando::sim {
namespace {

using model::Reason;
using std::chrono::milliseconds;
using std::chrono::seconds;
using Kind = Call::Step::Kind;

constexpr int kTriesMax = 12;
constexpr uint64_t kNodes = 6;
const std::vector<model::Identity> kAnyone = {{"world", "anyone"}};

// True if the error is about the server that was asked, not about the call.
bool IsRetryable(Reason reason) {
  switch (reason) {
    case Reason::kNoLeader:
    case Reason::kBehind:
    case Reason::kTimeout:
    case Reason::kOverloaded:
    case Reason::kNoSpace:
    case Reason::kQuotaExceeded:  // the memory of one server
      return true;
    default:
      return false;
  }
}

}  // namespace

// --- Calls --------------------------------------------------------------------------------------

void ClusterClient::Start() {
  server_ = context_->pick();
  Next();
  SendKeepAlive();
}

void ClusterClient::Send(io::Request request, base::Duration patience, Callback callback) {
  const uint64_t tag = request.tag = ++last_tag_;
  request.deadline = context_->schedule->now() + patience / 2;
  waiting_[tag] = std::move(callback);
  io::RequestBatch batch;
  batch.sink = shared_from_this();
  batch.requests.push_back(std::move(request));
  server_->Post(std::move(batch));
  // A server that has crashed does not reply.
  context_->schedule->After(patience, [self = shared_from_this(), tag] {
    const auto found = self->waiting_.find(tag);
    if (found == self->waiting_.end()) return;
    const Callback call = std::move(found->second);
    self->waiting_.erase(found);
    call(model::Reply::Failure({.reason = Reason::kTimeout, .maybe_applied = true}));
  });
}

void ClusterClient::Deliver(std::vector<io::Completion> completions) {
  for (const io::Completion& completion : completions) {
    const auto found = waiting_.find(completion.tag);
    if (found == waiting_.end()) continue;
    const Callback callback = std::move(found->second);
    waiting_.erase(found);
    callback(completion.reply);
  }
}

void ClusterClient::Next() {
  if (stopping_ || attempt_) return;
  if (!session_) return OpenSession();
  if (rng_.Chance(5)) CloseSession();
  Begin();
}

void ClusterClient::OpenSession() {
  model::Command command;
  command.identities = kAnyone;
  command.body =
      model::OpenSession{static_cast<int64_t>(rng_.Between(2'000, 6'000)), std::string(32, 't')};
  io::Request request;
  request.body = std::move(command);
  Send(std::move(request), seconds(2), [this](const model::Reply& reply) {
    if (reply.ok()) {
      const auto& result = std::get<model::SessionResult>(reply.result);
      session_ = result.session;
      timeout_ = milliseconds(result.timeout_ms);
      last_request_ = 0;
      ++session_number_;
    } else {
      server_ = context_->pick();
    }
    context_->schedule->After(milliseconds(rng_.Between(10, 200)),
                              [self = shared_from_this()] { self->Next(); });
  });
}

void ClusterClient::SendKeepAlive() {
  if (session_) {
    io::Request request;
    request.token_hash = std::string(32, 't');
    request.body = io::KeepAlive{session_};
    Send(std::move(request), milliseconds(700),
         [this, server = server_, session = session_,
          invoked = context_->schedule->now()](const model::Reply& reply) {
           if (session != session_) return;
           if (reply.ok()) {
             const auto& result = std::get<model::SessionResult>(reply.result);
             const bool promised = result.time_left_ms > 0 && !closing_;
             if (promised) CheckRenewal(*server, invoked);
             if (promised) context_->truth->OnKeepAlive(session, invoked, timeout_);
           } else if (reply.error.reason == Reason::kSessionExpired) {
             LoseSession();
           } else if (!attempt_) {
             server_ = context_->pick();
           }
         });
  }
  context_->schedule->After(milliseconds(rng_.Between(300, 900)),
                            [self = shared_from_this()] { self->SendKeepAlive(); });
}

void ClusterClient::LoseSession() {
  session_ = {};
  closing_ = false;
}

// Does not wait for the reply: the next call may be executed before or after this one.
void ClusterClient::CloseSession() {
  closing_ = true;
  context_->truth->Closing(session_);
  model::Command command;
  command.identities = kAnyone;
  command.session = session_;
  command.body = model::CloseSession{session_};
  io::Request request;
  request.token_hash = std::string(32, 't');
  request.body = std::move(command);
  Send(std::move(request), seconds(2), [](const model::Reply&) {});
}

// --- One call -----------------------------------------------------------------------------------

void ClusterClient::Compose(model::Command* command) {
  Call& call = attempt_->call;
  const auto data = [this] { return absl::StrCat("c", number_, "-", ++last_data_); };
  const auto node = [this] { return absl::StrCat("/n", rng_.Below(kNodes)); };
  const uint64_t dice = rng_.Below(100);
  attempt_->in_history = true;
  if (dice < 30) {
    call.then_steps = {{Kind::kCreate, node(), data()}};
    command->body = model::Create{.path = call.then_steps[0].node, .data = call.then_steps[0].data};
  } else if (dice < 55) {
    call.then_steps = {{Kind::kSet, node(), data()}};
    command->body = model::Set{call.then_steps[0].node, call.then_steps[0].data};
  } else if (dice < 70) {
    call.then_steps = {{Kind::kDelete, node(), ""}};
    command->body = model::Delete{.path = call.then_steps[0].node};
  } else if (dice < 85) {
    // Writes node b if node a still has the value last seen, and node a otherwise.
    const std::string a = node();
    const std::string b = node();
    const Register now = context_->truth->At(a, seen_);
    model::Transaction transaction;
    model::Compare compare{.path = a, .number = 0};
    if (now) {
      compare.subject = model::Compare::Subject::kData;
      compare.bytes = now;
    }
    transaction.compares = {compare};
    call.compares = {{a, now}};
    call.then_steps = {{Kind::kSet, b, data()}};
    call.else_steps = {{Kind::kSet, a, data()}};
    transaction.then_operations = {model::Set{b, call.then_steps[0].data}};
    transaction.else_operations = {model::Set{a, call.else_steps[0].data}};
    attempt_->reads_back =
        server_->running() && server_->replica().machine().Supports(model::kKeptDataVersion);
    if (attempt_->reads_back) {
      transaction.then_operations.emplace_back(model::Get{b});
      transaction.else_operations.emplace_back(model::Get{a});
    }
    command->body = std::move(transaction);
  } else {
    // A node that is deleted automatically: with its session, or when its TTL expires.
    attempt_->in_history = false;
    const bool ephemeral = rng_.Chance(600);
    command->body =
        model::Create{.path = absl::StrCat(ephemeral ? "/e" : "/t", number_, "-"),
                      .data = data(),
                      .kind = ephemeral ? model::NodeKind::kEphemeral : model::NodeKind::kTtl,
                      .sequential = true,
                      .ttl_ms = ephemeral ? 0 : static_cast<int64_t>(rng_.Between(1, 5'000))};
  }
}

void ClusterClient::Begin() {
  // Not emplace(): clang 14 does not yet see a default constructor for a nested struct with default
  // member initialisers where the enclosing class has an optional of it.
  attempt_ = Attempt{};
  ++context_->calls;
  attempt_->call.invoked = context_->schedule->now();
  attempt_->acknowledged = context_->acknowledged;
  io::Request& request = attempt_->request;
  request.token_hash = std::string(32, 't');
  attempt_->is_write = rng_.Chance(600);
  if (attempt_->is_write) {
    model::Command command;
    command.identities = kAnyone;
    Compose(&command);
    command.session = session_;
    command.request = command.first_outstanding = model::RequestId(++last_request_);
    command.request_hash = codec::HashBody(command.body);
    request.body = std::move(command);
  } else {
    attempt_->path = absl::StrCat("/n", rng_.Below(kNodes));
    attempt_->call.then_steps = {{Kind::kGet, attempt_->path, ""}};
    request.body = model::Query{
        .identities = kAnyone, .session = session_, .body = model::Get{attempt_->path}};
    attempt_->in_history = rng_.Chance(500);
    if (attempt_->in_history) request.consistency = io::Consistency::kLinearizable;
    if (rng_.Chance(700)) request.min_revision = attempt_->min_revision = seen_;
  }
  attempt_->call.name =
      absl::StrCat("client ", number_, " ", attempt_->is_write ? "write " : "read ",
                   attempt_->call.then_steps.empty() ? "" : attempt_->call.then_steps[0].node, " ",
                   attempt_->call.then_steps.empty() ? "" : attempt_->call.then_steps[0].data,
                   " at ", attempt_->call.invoked.since_start.count() / 1'000'000, " ms");
  Try();
}

void ClusterClient::Try() {
  ++attempt_->tries;
  Send(attempt_->request, seconds(2), [this](const model::Reply& reply) { OnReply(reply); });
}

void ClusterClient::OnReply(const model::Reply& reply) {
  if (IsRetryable(reply.error.reason)) {
    attempt_->maybe |= reply.error.maybe_applied;
    return Retry();
  }
  if (reply.error.reason == Reason::kSessionExpired) {
    LoseSession();
    return Finish(nullptr);
  }
  // A server that has just been added may not know the session yet, until it has a snapshot.
  if (reply.error.reason == Reason::kUnauthenticated) return Retry();
  Finish(&reply);
}

void ClusterClient::Retry() {
  server_ = context_->pick();
  if (attempt_->tries >= kTriesMax || (stopping_ && attempt_->tries >= 3)) {
    // The outcome is unknown. Give the session up, so that no retry can follow.
    if (attempt_->is_write) LoseSession();
    return Finish(nullptr);
  }
  context_->schedule->After(milliseconds(rng_.Between(5, 150)), [self = shared_from_this()] {
    if (self->attempt_) self->Try();
  });
}

Call::Outcome ClusterClient::OutcomeOf(const model::Reply& reply) const {
  Call::Outcome outcome;
  if (!reply.ok() && attempt_->is_write) outcome.failed = 0;
  if (const auto* result = std::get_if<model::TransactionResult>(&reply.result)) {
    outcome.compared_true = result->compared_true;
  }
  if (!attempt_->is_write) {
    outcome.read = {Register()};
    if (reply.ok()) outcome.read = {std::get<model::OperationResult>(reply.result).data.Copy()};
  }
  return outcome;
}

// `reply` is null if the outcome is unknown.
void ClusterClient::Finish(const model::Reply* reply) {
  Attempt attempt = *std::move(attempt_);
  attempt_.emplace(attempt);  // OutcomeOf reads attempt_
  if (reply != nullptr) {
    ++done_;
    if (context_->trace) {
      context_->trace(absl::StrCat(attempt.call.name, ": ", model::ReasonName(reply->error.reason),
                                   " at revision ", reply->revision.value()));
    }
    attempt.call.returned = context_->schedule->now();
    attempt.call.outcome = OutcomeOf(*reply);
    if (attempt.is_write) {
      const Truth::Record* record = context_->truth->Find(reply->revision);
      if (record == nullptr) FailInvariant(attempt.call.name + ": answered and not committed");
      if (reply->revision <= attempt.acknowledged) {
        FailInvariant(attempt.call.name + ": took effect before it was asked for");
      }
      if (reply->ok() && record->changes == nullptr) {
        FailInvariant(attempt.call.name + ": acknowledged, and nothing was changed");
      }
      if (attempt.reads_back) CheckReadBack(*reply);
    } else {
      CheckRead(*reply);
    }
    if (attempt.is_write || attempt.in_history) {
      context_->acknowledged = std::max(context_->acknowledged, reply->revision);
    }
    seen_ = std::max(seen_, reply->revision);
  }
  if (attempt.in_history && (attempt.is_write || reply != nullptr)) {
    context_->history->push_back(std::move(attempt.call));
  }
  attempt_.reset();
  const base::Duration pause = milliseconds(context_->quick ? 20 : rng_.Between(20, 900));
  context_->schedule->After(pause, [self = shared_from_this()] { self->Next(); });
}

// The reply may be that to a retry.
void ClusterClient::CheckReadBack(const model::Reply& reply) const {
  const Call& call = attempt_->call;
  if (reply.error.reason == Reason::kResponseLost) FailInvariant(call.name + ": its data is lost");
  if (!reply.ok()) return;
  const auto& result = std::get<model::TransactionResult>(reply.result);
  const auto& steps = result.compared_true ? call.then_steps : call.else_steps;
  if (result.results.back().data.Copy() != steps.front().data) {
    FailInvariant(call.name + ": the reply lacks the data that the transaction has read");
  }
}

void ClusterClient::CheckRead(const model::Reply& reply) const {
  const Attempt& attempt = *attempt_;
  const Register got =
      reply.ok() ? std::get<model::OperationResult>(reply.result).data.Copy() : Register();
  if (reply.revision < attempt.min_revision) {
    FailInvariant(attempt.call.name + ": read backwards");
  }
  if (reply.revision < server_->written_before_start()) {
    FailInvariant(absl::StrCat(attempt.call.name, ": server ", server_->id().value(),
                               " reads revision ", reply.revision.value(), ", and was at ",
                               server_->written_before_start().value(), " before its start"));
  }
  if (attempt.in_history && reply.revision < attempt.acknowledged) {
    FailInvariant(absl::StrCat(attempt.call.name, ": a LINEARIZABLE read of revision ",
                               reply.revision.value(), ", but somebody was told ",
                               attempt.acknowledged.value()));
  }
  if (got != context_->truth->At(attempt.path, reply.revision)) {
    FailInvariant(absl::StrCat(attempt.call.name, ": not what was there at revision ",
                               reply.revision.value()));
  }
}

}  // namespace pando::sim
