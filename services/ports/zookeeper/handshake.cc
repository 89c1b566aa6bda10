#include "zookeeper/handshake.h"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "absl/strings/str_cat.h"
#include "acl/digest.h"
#include "acl/session_password.h"
#include "jute/encode.h"
#include "model/zookeeper.h"
#include "zookeeper/errors.h"

namespace pando::zookeeper {
namespace {

using jute::ErrorCode;
using jute::Opcode;

constexpr const char* kPredefinedNodes[] = {model::kZooKeeperPath, model::kQuotaPath,
                                            model::kConfigPath};

// Returns the id of a session that exists on one read-only connection only. No revision is as high.
// A session that was moved from ZooKeeper can have any id, so it is the password that marks one.
model::SessionId LocalSessionOf(std::string_view password) {
  constexpr size_t kHashBytes = 7;
  uint64_t id = 0x40;
  for (const char byte : acl::Sha256(password).substr(0, kHashBytes)) {
    id = id << 8 | static_cast<uint8_t>(byte);
  }
  return model::SessionId(id);
}

constexpr char kLostWrites[] = "it has seen writes of ZooKeeper that were lost in the move";

// Whether all nodes of a GetStats exist.
bool AllExist(const model::Reply& reply) {
  const auto& stats = std::get<model::StatsResult>(reply.result).stats;
  return std::all_of(stats.begin(), stats.end(), [](const auto& stat) { return stat.has_value(); });
}

}  // namespace

Handshake::Handshake(ConnectionContext& ctx, jute::ConnectRequest request, bool exempt)
    : ctx_(ctx),
      request_(std::move(request)),
      resumed_(static_cast<uint64_t>(request_.session_id)),
      exempt_(exempt),
      password_(resumed_ ? request_.password : ctx.port->random_bytes(jute::kPasswordBytes)),
      grant_{.token_hash = acl::Sha256(password_),
             .timeout_ms = std::clamp<int64_t>(request_.timeout_ms, ctx.options.timeout_ms_min,
                                               ctx.options.timeout_ms_max),
             .read_only = ctx.port->read_only()} {}

void Handshake::Start() {
  if (grant_.read_only) return StartReadOnly();
  if (!ctx_.port->prepared) return FindPredefinedNodes();
  RequestSession();
}

void Handshake::Ask(Phase phase, io::Request request) {
  phase_ = phase;
  asked_at_ = ctx_.port->now();
  ctx_.SubmitOwn(std::move(request));
}

// Looks for them before it writes any: a server whose disk is full refuses writes, and must still
// serve reads.
void Handshake::FindPredefinedNodes() {
  model::GetStats probe;
  probe.paths.assign(std::begin(kPredefinedNodes), std::end(kPredefinedNodes));
  Ask(Phase::kCheckingNodes,
      {.body = model::Query{.identities = {}, .session = {}, .body = std::move(probe)}});
}

void Handshake::CreatePredefinedNodes() {
  model::Transaction transaction;
  for (const char* path : kPredefinedNodes) {
    model::Create create;
    create.path = path;
    create.data = "";
    create.if_not_exists = true;
    if (path == model::kConfigPath) create.acl = {{model::kRead, acl::kAnyone}};
    transaction.then_operations.emplace_back(std::move(create));
  }
  model::Command command;
  command.identities = {acl::kSuper};
  command.body = std::move(transaction);
  Ask(Phase::kCreating, {.body = std::move(command)});
}

// Before an existing session is resumed, this server has to be up to date: the client may have
// opened the session at another server a moment ago.
void Handshake::RequestSession() {
  if (resumed_) {
    return Ask(Phase::kSyncing, {.consistency = io::Consistency::kLinearizable,
                                 .body = model::Query{.body = model::GetRevision{}}});
  }
  if (HasSeenLostWrites()) return ctx_.Abort(kLostWrites);
  Ask(Phase::kAttaching, OpenRequest());
}

io::Request Handshake::OpenRequest() const {
  model::Command command;
  command.identities = ctx_.identities;
  command.body = model::OpenSession{.timeout_ms = grant_.timeout_ms,
                                    .token_hash = grant_.token_hash,
                                    .protocol = model::Protocol::kZooKeeper};
  return {.by_administrator = exempt_, .body = std::move(command)};
}

bool Handshake::IsOverLimit(const model::Reply& reply) const {
  return phase_ == Phase::kAttaching && !resumed_ &&
         reply.error.reason == model::Reason::kQuotaExceeded;
}

io::Request Handshake::OpenBeyondLimit() {
  exempt_ = true;
  asked_at_ = ctx_.port->now();
  return OpenRequest();
}

void Handshake::OnReply(const model::Reply& reply) {
  const model::Reason reason = reply.error.reason;
  if (phase_ == Phase::kLostWrites) {
    return reason == model::Reason::kSessionExpired ? RefuseSession() : ctx_.Abort(kLostWrites);
  }
  const bool refused = EndsConnection(reason) || reason == model::Reason::kBehind;
  if ((phase_ == Phase::kAttaching && refused) ||
      (phase_ == Phase::kCheckingSession && EndsConnection(reason))) {
    if (reason == model::Reason::kUnauthenticated) ctx_.Deny(Opcode::kCreateSession, {}, reason);
    return RefuseSession();
  }
  // Without room for the nodes, the session is opened all the same. The next client tries again.
  const bool no_room = phase_ == Phase::kCreating && CodeOf(reason) == ErrorCode::kQuotaExceeded;
  if (!reply.ok() && !no_room) {
    return ctx_.Abort(absl::StrCat("its session cannot be opened: ", reply.error.detail, " (",
                                   model::ReasonName(reason), ")"));
  }
  if (phase_ == Phase::kCheckingNodes && !AllExist(reply)) {
    CreatePredefinedNodes();
  } else if (phase_ == Phase::kCheckingNodes || phase_ == Phase::kCreating) {
    ctx_.port->prepared = !no_room;
    RequestSession();
  } else if (request_.last_zxid_seen > static_cast<int64_t>(reply.revision.value())) {
    // Checked before the session is resumed, because another ensemble does not know the session
    // either.
    ctx_.Abort(
        absl::StrCat("the client has seen zxid ", request_.last_zxid_seen,
                     ", which this ensemble has not reached: it belongs to another ensemble; "
                     "restart the client"));
  } else if (phase_ == Phase::kSyncing) {
    OnSynced();
  } else if (phase_ == Phase::kCheckingSession) {
    Accept(resumed_);
  } else {
    Open(reply);
  }
  ctx_.lane.Flush();
}

bool Handshake::HasSeenLostWrites() const {
  if (request_.last_zxid_seen <= 0) return false;
  const model::Revision seen(static_cast<uint64_t>(request_.last_zxid_seen));
  const std::optional<model::Move> move = ctx_.port->status().move;
  if (!move || !move->Lacks(seen)) return false;
  if (ctx_.port->on_lost_writes) ctx_.port->on_lost_writes(*move, seen);
  return true;
}

// A client that has seen lost writes may believe that it holds a lock which another can take. Like
// ZooKeeper, the port closes its connections. Once its session has expired, it is told so, and can
// begin again. The look at the session is anonymous, so that it does not renew it.
void Handshake::OnSynced() {
  if (HasSeenLostWrites()) {
    return Ask(Phase::kLostWrites,
               {.body = model::Query{.body = model::InspectSessions{.only = resumed_}}});
  }
  model::Command command;
  command.session = resumed_;
  command.identities = ctx_.identities;
  command.body = model::ReattachSession{resumed_, grant_.timeout_ms};
  Ask(Phase::kAttaching, {.token_hash = grant_.token_hash, .body = std::move(command)});
}

void Handshake::Open(const model::Reply& reply) {
  const auto& result = std::get<model::SessionResult>(reply.result);
  grant_.attachment = result.attachment;
  if (result.derived_token) {
    password_ = acl::SessionPassword(result.session.value());
    grant_.token_hash = acl::Sha256(password_);
  }
  if (resumed_) ++ctx_.port->traffic.resumed_sessions;
  grant_.timeout_ms = result.timeout_ms;
  ctx_.zxid = reply.revision;
  // Opening a session starts its timeout, which counts as a renewal unless that is long ago. A
  // session that was resumed may be expiring already.
  const std::chrono::milliseconds timeout(result.timeout_ms);
  const base::Instant now = ctx_.port->now();
  grant_.lease.emplace(timeout, asked_at_);
  if (resumed_ || now >= grant_.lease->renewal_due()) {
    grant_.lease.emplace(timeout, now);
    grant_.lease->Demand(now);
  }
  Accept(result.session);
}

// A new session exists on this connection only. Other servers report it as expired, as in
// ZooKeeper. An existing session continues unless this server knows that it has ended. A session
// that this server does not know may have been opened by the majority, so the connection is closed
// without calling the session expired.
void Handshake::StartReadOnly() {
  if (!request_.read_only.value_or(false)) {
    return ctx_.Abort(
        "this server has no majority, and serves only clients that accept read-only mode");
  }
  if (request_.last_zxid_seen > static_cast<int64_t>(ctx_.port->delivered_revision.value())) {
    return ctx_.Abort(
        "it has seen newer data than this server, which has no majority to catch up with");
  }
  if (HasSeenLostWrites()) return ctx_.Abort(kLostWrites);
  grant_.local = !resumed_;
  if (grant_.local) return Accept(LocalSessionOf(password_));
  if (resumed_ == LocalSessionOf(password_)) return RefuseSession();
  Ask(Phase::kCheckingSession,
      {.token_hash = grant_.token_hash,
       .body = model::Query{.session = resumed_, .body = model::GetRevision{}}});
}

void Handshake::Accept(model::SessionId session) {
  grant_.id = session;
  Respond({.timeout_ms = static_cast<int32_t>(grant_.timeout_ms),
           .session_id = static_cast<int64_t>(session.value()),
           .password = password_});
  ctx_.stats.CountReply(Opcode::kCreateSession, 0, ctx_.Zxid({}), ctx_.port->now());
}

void Handshake::RefuseSession() {
  Respond({.password = std::string(jute::kPasswordBytes, '\0')});
  ctx_.CloseAfterFlush({});
}

void Handshake::Respond(jute::ConnectResponse response) {
  if (request_.read_only) response.read_only = grant_.read_only;
  jute::AppendConnectResponse(response, ctx_.output.text());
}

}  // namespace pando::zookeeper
