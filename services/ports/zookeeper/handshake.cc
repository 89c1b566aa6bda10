// The handshake: how a connection gets its session.
#include <algorithm>
#include <chrono>
#include <iterator>
#include <utility>

#include "absl/strings/str_cat.h"
#include "acl/digest.h"
#include "acl/permission.h"
#include "acl/scheme.h"
#include "acl/session_password.h"
#include "jute/decode.h"
#include "jute/encode.h"
#include "model/zookeeper.h"
#include "zookeeper/connection.h"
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

void Connection::Handshake(std::string_view payload) {
  if (!jute::DecodeConnectRequest(payload, &connect_request_))
    return Abort("its first bytes are neither a ZooKeeper handshake nor a four-letter word");
  wants_session_ = true;
  if (!OnNewIdentities()) return;
  timeout_ms_ = std::clamp<int64_t>(connect_request_.timeout_ms, options_.timeout_ms_min,
                                    options_.timeout_ms_max);
  if (state_->read_only()) return HandshakeReadOnly();
  if (!state_->prepared) return FindPredefinedNodes();
  RequestSession();
}

// Looks for them before it writes any: a server whose disk is full refuses writes, and must still
// serve reads.
void Connection::FindPredefinedNodes() {
  phase_ = Phase::kCheckingNodes;
  model::GetStats probe;
  probe.paths.assign(std::begin(kPredefinedNodes), std::end(kPredefinedNodes));
  io::Request request;
  request.body = model::Query{.identities = {}, .session = {}, .body = std::move(probe)};
  SubmitInternal(std::move(request));
}

void Connection::CreatePredefinedNodes() {
  phase_ = Phase::kCreating;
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
  io::Request request;
  request.body = std::move(command);
  SubmitInternal(std::move(request));
}

// Before an existing session is resumed, this server has to be up to date: the client may have
// opened the session at another server a moment ago.
void Connection::RequestSession() {
  io::Request request;
  if (connect_request_.session_id == 0) {
    if (HasSeenLostWrites()) return Abort(kLostWrites);
    password_ = state_->random_bytes(jute::kPasswordBytes);
    token_hash_ = acl::Sha256(password_);
    request = OpenRequest();
    phase_ = Phase::kAttaching;
  } else {
    password_ = connect_request_.password;
    token_hash_ = acl::Sha256(password_);
    request.consistency = io::Consistency::kLinearizable;
    request.body = model::Query{.identities = {}, .session = {}, .body = model::GetRevision{}};
    phase_ = Phase::kSyncing;
  }
  SubmitInternal(std::move(request));
}

void Connection::SubmitInternal(io::Request request) {
  ++unanswered_;
  request.tag = id_.value();
  last_internal_request_ = state_->now();
  request.deadline = last_internal_request_ + kRequestTimeout;
  batch_.requests.push_back(std::move(request));
}

void Connection::OnHandshakeReply(const model::Reply& reply) {
  const model::Reason reason = reply.error.reason;
  if (phase_ == Phase::kLostWrites) {
    return reason == model::Reason::kSessionExpired ? RefuseSession() : Abort(kLostWrites);
  }
  const bool refused = EndsConnection(reason) || reason == model::Reason::kBehind;
  if ((phase_ == Phase::kAttaching && refused) ||
      (phase_ == Phase::kCheckingSession && EndsConnection(reason))) {
    if (reason == model::Reason::kUnauthenticated) Deny(Opcode::kCreateSession, {}, reason);
    return RefuseSession();
  }
  if (phase_ == Phase::kAttaching && reason == model::Reason::kQuotaExceeded &&
      connect_request_.session_id == 0) {
    return OnSessionOverLimit(reply.error);
  }
  // Without room for the nodes, the session is opened all the same. The next client tries again.
  const bool no_room = phase_ == Phase::kCreating && CodeOf(reason) == ErrorCode::kQuotaExceeded;
  const bool no_queue = phase_ == Phase::kCheckingContenders && reason == model::Reason::kNoNode;
  if (!reply.ok() && !no_room && !no_queue) {
    return Abort(absl::StrCat("its session cannot be opened: ", reply.error.detail, " (",
                              model::ReasonName(reason), ")"));
  }
  if (phase_ == Phase::kCheckingNodes && !AllExist(reply)) {
    CreatePredefinedNodes();
  } else if (phase_ == Phase::kCheckingNodes || phase_ == Phase::kCreating) {
    state_->prepared = !no_room;
    RequestSession();
  } else if (connect_request_.last_zxid_seen > static_cast<int64_t>(reply.revision.value())) {
    // Checked before the session is resumed, because another ensemble does not know the session
    // either.
    Abort(absl::StrCat("the client has seen zxid ", connect_request_.last_zxid_seen,
                       ", which this ensemble has not reached: it belongs to another ensemble; "
                       "restart the client"));
  } else if (phase_ == Phase::kSyncing) {
    OnSynced();
  } else if (phase_ == Phase::kCheckingSession) {
    OpenReadOnly();
  } else if (phase_ == Phase::kCheckingContenders) {
    resumption_->check.Take(reply);
    CheckContenders();
  } else if (connect_request_.session_id != 0) {
    const model::SessionId session = std::get<model::SessionResult>(reply.result).session;
    resumption_ = std::make_unique<Resumption>(Resumption{reply, {session, kOutstandingMax}});
    CheckContenders();
  } else {
    Open(reply);
  }
  Flush();
}

bool Connection::HasSeenLostWrites() const {
  if (connect_request_.last_zxid_seen <= 0) return false;
  const model::Revision seen(static_cast<uint64_t>(connect_request_.last_zxid_seen));
  const std::optional<model::Move> move = state_->status().move;
  if (!move || !move->Lacks(seen)) return false;
  if (state_->on_lost_writes) state_->on_lost_writes(*move, seen);
  return true;
}

// A client that has seen lost writes may believe that it holds a lock which another can take. Like
// ZooKeeper, the port closes its connections. Once its session has expired, it is told so, and can
// begin again. The look at the session is anonymous, so that it does not renew it.
void Connection::OnSynced() {
  if (!HasSeenLostWrites()) return Attach();
  phase_ = Phase::kLostWrites;
  const model::SessionId session(static_cast<uint64_t>(connect_request_.session_id));
  io::Request request;
  request.body = model::Query{
      .identities = {}, .session = {}, .body = model::InspectSessions{.only = session}};
  SubmitInternal(std::move(request));
}

void Connection::Attach() {
  phase_ = Phase::kAttaching;
  model::Command command;
  command.session = model::SessionId(static_cast<uint64_t>(connect_request_.session_id));
  command.identities = identities_;
  command.body = model::ReattachSession{command.session, timeout_ms_};
  io::Request request;
  request.token_hash = token_hash_;
  request.body = std::move(command);
  SubmitInternal(std::move(request));
}

void Connection::CheckContenders() {
  phase_ = Phase::kCheckingContenders;
  if (std::optional<io::Request> next = resumption_->check.Next()) {
    return SubmitInternal(*std::move(next));
  }
  Open(std::exchange(resumption_, nullptr)->attached);
}

void Connection::Open(const model::Reply& reply) {
  const auto& result = std::get<model::SessionResult>(reply.result);
  session_ = result.session;
  attachment_ = result.attachment;
  if (result.derived_token) {
    password_ = acl::SessionPassword(session_.value());
    token_hash_ = acl::Sha256(password_);
  }
  if (connect_request_.session_id != 0) ++state_->traffic.resumed_sessions;
  timeout_ms_ = result.timeout_ms;
  zxid_ = reply.revision;
  // Opening a session starts its timeout, which counts as a renewal unless that is long ago. A
  // session that was resumed may be expiring already.
  const base::Instant now = state_->now();
  lease_.emplace(session_timeout(), last_internal_request_);
  if (connect_request_.session_id != 0 || now >= lease_->renewal_due()) {
    lease_.emplace(session_timeout(), now);
    lease_->Demand(now);
  }
  SendConnectResponse();
  host_->Attached(this);
}

void Connection::SendConnectResponse() {
  phase_ = Phase::kOpen;
  jute::ConnectResponse response;
  response.timeout_ms = static_cast<int32_t>(timeout_ms_);
  response.session_id = static_cast<int64_t>(session_.value());
  response.password = password_;
  if (connect_request_.read_only) response.read_only = read_only_;
  jute::AppendConnectResponse(response, &output_);
  CountSent();
  CountAnswered(Opcode::kCreateSession, 0);
}

// --- Without a majority -----------------------------------------------------------------------

// A new session exists on this connection only. Other servers report it as expired, as in
// ZooKeeper. An existing session continues unless this server knows that it has ended. A session
// that this server does not know may have been opened by the majority, so the connection is closed
// without calling the session expired.
void Connection::HandshakeReadOnly() {
  if (!connect_request_.read_only.value_or(false)) {
    return Abort("this server has no majority, and serves only clients that accept read-only mode");
  }
  if (connect_request_.last_zxid_seen > static_cast<int64_t>(state_->delivered_revision.value())) {
    return Abort("it has seen newer data than this server, which has no majority to catch up with");
  }
  if (HasSeenLostWrites()) return Abort(kLostWrites);
  read_only_ = true;
  if (connect_request_.session_id == 0) {
    password_ = state_->random_bytes(jute::kPasswordBytes);
    session_ = LocalSessionOf(password_);
    local_session_ = true;
    return SendConnectResponse();
  }
  const model::SessionId session(static_cast<uint64_t>(connect_request_.session_id));
  password_ = connect_request_.password;
  if (session == LocalSessionOf(password_)) return RefuseSession();
  io::Request request;
  request.token_hash = acl::Sha256(password_);
  request.body = model::Query{.identities = {}, .session = session, .body = model::GetRevision{}};
  phase_ = Phase::kCheckingSession;
  SubmitInternal(std::move(request));
}

void Connection::OpenReadOnly() {
  session_ = model::SessionId(static_cast<uint64_t>(connect_request_.session_id));
  SendConnectResponse();
}

// A session that exists on this connection only ends with it. Others cannot be closed without a
// majority.
void Connection::RefuseReadOnly(Opcode type, PendingRequest* pending) const {
  pending->type = type;
  pending->ends_connection = type == Opcode::kCloseSession;
  if (type != Opcode::kCloseSession || !local_session_) pending->refused = ErrorCode::kNotReadOnly;
}

void Connection::RefuseSession() {
  jute::ConnectResponse response;
  response.password = std::string(jute::kPasswordBytes, '\0');
  if (connect_request_.read_only) response.read_only = read_only_;
  jute::AppendConnectResponse(response, &output_);
  CloseAfterFlush({});
}

}  // namespace pando::zookeeper
