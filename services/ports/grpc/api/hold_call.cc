#include "api/hold_call.h"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <optional>
#include <utility>
#include <variant>

#include "absl/strings/str_cat.h"
#include "api/session_service.h"
#include "base/hash.h"
#include "model/limits.h"

namespace pando::api {
namespace {

constexpr int kCallsPerTimeout = 3;
constexpr int kResponsesPerTimeout = 5;
// The clocks of the client and the server may drift apart by one part in so many.
constexpr int kClockDriftParts = 10'000;
// A call of Hold ends after this time at the latest. Only a new call proves that
// the client is alive. An open connection does not, because a proxy answers the pings for a client
// that has stopped.
constexpr base::Duration kHoldCallAgeMax = std::chrono::seconds(30);

}  // namespace

model::Error CheckHolder(const Caller& caller) {
  if (!caller.header.session) return {};
  return InvalidArgument("header.session_id must be 0: a hold has a session of its own");
}

model::Error HoldCall::Serve(const v1::HoldRequest& request) {
  request_ = &request;
  client_has_token_ = !request.resume_token().empty();
  PANDO_RETURN_IF_INVALID(CheckHolder(caller_));
  PANDO_RETURN_IF_INVALID(ReadRequest());
  PANDO_RETURN_IF_INVALID(CheckWriteRole(*server_, caller_, request_->path()));
  SetTenant(request_->path());
  // A call that resumes a hold also serves as its client's heartbeat. So it is never refused for
  // memory, however many streams other clients have.
  if (client_has_token_) {
    ChargeStream();
  } else {
    PANDO_RETURN_IF_INVALID(CountStream());
  }
  const uint64_t subject = base::Hash64(recipe::PlacePath(request_->path(), claim_),
                                        request_->kind() == v1::HOLD_KIND_NODE ? 1 : 0);
  if (!client_has_token_) {
    token_ = {.secret = server_->options().random_bytes(model::kTokenBytes), .subject = subject};
    io::Request open;
    PANDO_RETURN_IF_INVALID(MakeOpenSession(this, request_->timeout_ms(), token_.secret, &open));
    open.tag = kOpen;
    return TryPost(std::move(open));
  }
  PANDO_RETURN_IF_INVALID(token_.Decode(request_->resume_token(), server_->options().cluster()));
  if (token_.subject != subject) {
    return InvalidArgument("resume_token is from a hold with another path, kind or mode");
  }
  token_.ApplyTo(&caller_);
  Renew();
  return {};
}

model::Error HoldCall::ReadRequest() {
  const v1::HoldKind kind = request_->kind();
  if (!v1::HoldKind_IsValid(kind)) {
    return InvalidArgument(absl::StrCat("there is no kind of hold ", static_cast<int>(kind)));
  }
  PANDO_RETURN_IF_INVALID(CheckPath(request_->path()));
  PANDO_RETURN_IF_INVALID(FromProto(request_->mode(), request_->permits(), &claim_.mode));
  PANDO_RETURN_IF_INVALID(recipe::CheckClaim(claim_));
  const bool is_lock = kind == v1::HOLD_KIND_UNSPECIFIED || kind == v1::HOLD_KIND_LOCK;
  if (!is_lock && claim_.mode != recipe::Mode()) return InvalidArgument("only a lock has a mode");
  PANDO_RETURN_IF_INVALID(CheckClaimData(*server_, request_->path(), request_->data()));
  if (kind != v1::HOLD_KIND_NODE) {
    if (!request_->acl().empty()) return InvalidArgument("only the kind NODE takes an ACL");
    return {};
  }
  v1::CreateRequest create;
  create.set_path(request_->path());
  create.set_data(request_->data());
  create.set_kind(v1::NODE_KIND_EPHEMERAL);
  create.set_create_parents(true);
  *create.mutable_acl() = request_->acl();
  return FromProto(create, server_->options().value_bytes_max, &node_);
}

model::Error HoldCall::OnReply(io::Completion& completion) {
  const model::Reply& reply = completion.reply;
  revision_ = std::max(revision_, reply.revision);
  if (completion.tag == kRenew) {
    if (reply.ok()) {
      renewal_revision_ = reply.revision;
      renewal_stream_revision_ = completion.stream_revision;
    }
    OnRenewed(reply);
  } else if (completion.tag == kStep) {
    PANDO_RETURN_IF_INVALID(CountPage(reply));
    Execute(holder_->OnReply(reply));
  } else {
    PANDO_RETURN_IF_INVALID(reply.error);
    token_.session = std::get<model::SessionResult>(reply.result).session;
    token_.ApplyTo(&caller_);
    Renew();
  }
  return {};
}

// Posts the request without the inbox's limit, so that a full inbox does not refuse it. The limit
// on streams bounds the number of these requests.
void HoldCall::Ask(Purpose purpose, recipe::Waiter::Step step) {
  io::Request request = RequestOf(*server_, caller_, std::move(step));
  request.tag = purpose;
  server_->inbox()->Post(BatchOf(std::move(request)));
}

void HoldCall::Renew() {
  age_at_renewal_ = server_->options().now() - began_;
  Ask(kRenew, recipe::Waiter::Renew());
}

// After an error, the client tries another server.
void HoldCall::OnRenewed(const model::Reply& reply) {
  if (!reply.ok()) return EndWith(reply.error);
  const auto& session = std::get<model::SessionResult>(reply.result);
  const base::Duration timeout = std::chrono::milliseconds(session.timeout_ms);
  const base::Duration end = age_at_renewal_ + std::chrono::milliseconds(session.time_left_ms);
  certain_ = end - end / kClockDriftParts;
  response_due_ = true;
  const base::Duration lifetime = std::min(timeout / kCallsPerTimeout, kHoldCallAgeMax);
  const base::Duration pause = std::min(timeout / kResponsesPerTimeout, lifetime);
  SetAlarm(pause, [this, rest = lifetime - pause] {
    response_due_ = true;
    SetAlarm(rest, [this] {
      EndWithStatus({grpc::StatusCode::UNAVAILABLE,
                     "only a new call renews a hold: repeat this one with the resume_token"});
    });
  });
  StopRenewing();
  StartHolder();
}

void HoldCall::StartHolder() {
  std::optional<recipe::Waiter> waiter;
  if (request_->kind() != v1::HOLD_KIND_NODE) {
    claim_.session = token_.session;
    node_.path = recipe::PlacePath(request_->path(), claim_);
    waiter.emplace(NewWaiter(server_, caller_, request_->path(), claim_, request_->data()));
  }
  holder_.emplace(token_.session, std::move(node_), std::move(waiter), token_.fencing_token);
  Execute(request_->resume_token().empty() ? holder_->Start() : holder_->Resume());
}

void HoldCall::Execute(recipe::Waiter::Step step) {
  if (const auto* done = std::get_if<recipe::Waiter::Done>(&step)) return EndWith(done->error);
  auto* const watch = std::get_if<recipe::Waiter::Watch>(&step);
  if (watch == nullptr) return Ask(kStep, std::move(step));
  watch_.Open(std::move(*watch));
  if (std::exchange(token_.fencing_token, holder_->token()) != holder_->token())
    response_due_ = true;
}

void HoldCall::OnWatchFired(model::Error error) {
  if (error.ok()) error = CheckWriteRole(*server_, caller_, request_->path());
  if (!error.ok()) return EndWith(error);
  Execute(holder_->OnDeleted());
}

// Makes a response only while the watch is open, because the state of the hold is known only then.
Buffer HoldCall::NextResponse() {
  if (ending() || !watch_.is_open() || !response_due_) return nullptr;
  v1::HoldResponse response;
  // The header is taken from the last renewal if possible. TryWriteHeader sends a query, which has
  // to wait while a long command runs, whereas a renewal is answered even then.
  if (revision_ == renewal_revision_) {
    WriteHeader(revision_, renewal_stream_revision_, response.mutable_header());
  } else if (!TryWriteHeader(revision_, response.mutable_header())) {
    return nullptr;
  }
  response_due_ = false;
  response.set_resume_token(token_.Encode(server_->options().cluster()));
  if (token_.fencing_token) {
    response.set_held(true);
    response.set_certain_ms(std::chrono::floor<std::chrono::milliseconds>(certain_).count());
    response.set_ownership_path(holder_->path());
    response.set_fencing_token(static_cast<int64_t>(token_.fencing_token.value()));
  }
  client_has_token_ = true;
  return Encode(&response);
}

// Closes the session only if the client never got its token. A client that has the token may have
// resumed the hold on another server, so its session is left to expire.
void HoldCall::Release() {
  watch_.Close();
  if (client_has_token_ || !token_.session) return;
  server_->inbox()->Post(
      BatchOf(MakeCommand(*server_, caller_, base::kNever, model::CloseSession{token_.session})));
}

}  // namespace pando::api
