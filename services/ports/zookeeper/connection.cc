#include "zookeeper/connection.h"

#include <algorithm>
#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <variant>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "frontend/tenant.h"
#include "jute/decode.h"
#include "jute/encode.h"
#include "jute/frame.h"
#include "jute/part_counts.h"
#include "zookeeper/errors.h"

namespace pando::zookeeper {
namespace {

// A ping is only a header. So are a few other requests, which may pass a full window as well.
constexpr size_t kPingBytes = 8;

// The memory of each kind of part from its decoding to its reply, without the bytes of its strings.
constexpr size_t kOperationPartBytes =
    sizeof(jute::Multi::Part) + sizeof(model::Operation) + sizeof(model::OperationResult);
constexpr size_t kReadPartBytes =
    2 * sizeof(jute::Read) + sizeof(model::ManyResult::Part) + sizeof(model::Reply);
constexpr size_t kPathPartBytes = 2 * sizeof(std::string) + sizeof(std::optional<model::Stat>);
constexpr size_t kAclEntryPartBytes = 2 * sizeof(model::AclEntry);

// Returns the memory of the parts whose number only the size of the frame limits.
size_t BytesOfLists(const jute::PartCounts& counts) {
  return counts.paths * kPathPartBytes + counts.acl_entries * kAclEntryPartBytes;
}

// Returns the memory of all parts, without what each request is charged for anyway.
size_t BytesOfParts(const jute::PartCounts& counts) {
  const size_t bytes = counts.operations * kOperationPartBytes + counts.reads * kReadPartBytes +
                       BytesOfLists(counts);
  return bytes - std::min(bytes, io::MemoryLimits::kRequestBytes);
}

}  // namespace

Connection::Connection(WatcherId id, Options options, PortState* state, Host* host,
                       frontend::Permit permit)
    : ctx_{id, std::move(options), state, host, Lane(id, this, host)},
      permit_(std::move(permit)),
      began_(state->now()) {}

void Connection::AddIdentity(model::Identity identity) {
  CHECK(awaiting_handshake());
  const bool super = ctx_.options.access->IsSuperCertificate(identity);
  CHECK(authenticator_.Grant(std::move(identity), super));
}

void Connection::OnFourLetterWord() {
  CHECK(awaiting_handshake());
  sent_word_ = true;
  ctx_.stats.CountReceived(0);
}

void Connection::AnswerWord(std::string answer) {
  if (!sent_word_ || ended()) return;
  *ctx_.output.text() = std::move(answer);
  ctx_.CloseAfterFlush({});
}

ConnectionRow Connection::Row() const {
  ConnectionRow row;
  row.id = id();
  row.session = session();
  row.timeout_ms = session_.grant().timeout_ms;
  row.outstanding = outstanding();
  ctx_.stats.FillIn(&row);
  return row;
}

// --- From the client --------------------------------------------------------------------------

// Writes can wait for minutes, for example for the rate limit of their namespace. Pings that follow
// them are read even if the window is full, because the client would otherwise give up the
// connection.
bool Connection::wants_input() const {
  return !ended() && !sent_word_ && !waits_for_room() && !waits_for_parts() &&
         handshake_ == nullptr && !authenticator_.awaits_sasl_step() && requests_.accepts() &&
         !ctx_.lane.blocked() && !(request_waits_ && ctx_.window.full()) &&
         ctx_.output.size() < kUnreadBytesMax;
}

io::Tenant Connection::TenantOf(std::string_view frame) const {
  const model::Namespaces& namespaces = ctx_.port->namespaces.namespaces();
  if (namespaces.empty()) return std::nullopt;
  const std::string path = jute::FirstPathOf(frame.substr(jute::kLengthBytes));
  return frontend::TenantOf(namespaces, path.empty() ? "/" : path, ctx_.identities);
}

bool Connection::TakeRoomFor(std::string_view frame) {
  const size_t bytes = jute::LengthOfFrame(frame).value_or(0);
  const io::Charge* const charge = ctx_.window.charge();
  const io::Tenant tenant = charge != nullptr ? charge->tenant() : TenantOf(frame);
  auto& queue = ctx_.port->waiting_for_room;
  if (HasRoomFor(bytes) || !queue.MustWait(tenant, ctx_.window.MemoryWith(bytes))) {
    ctx_.window.Reserve(bytes, tenant);
    wanted_bytes_ = 0;
    return true;
  }
  if (!is_queued_ || tenant != wanted_tenant_) queue.Add(tenant, {id(), tenant});
  is_queued_ = true;
  wanted_bytes_ = bytes;
  wanted_tenant_ = tenant;
  return false;
}

void Connection::OnRoom(io::Tenant tenant) {
  if (tenant != wanted_tenant_) return;
  is_queued_ = false;
  if (waits_for_room() && !ended()) ctx_.window.Reserve(std::exchange(wanted_bytes_, 0), tenant);
}

// The frame has room for its own bytes already. Such frames take at most the 75 % at which requests
// begin to wait, so they cannot keep each other from the reserve.
bool Connection::HasRoomForParts(size_t parts_bytes, io::Tenant tenant) const {
  const io::MemoryAccount& account = *ctx_.port->memory;
  // Each part gets a result, which may be far larger than it was on the wire.
  if (parts_bytes > io::kLightLoadBytesMax &&
      account.IsOverdrawn(io::MemoryUse::kReplies, tenant)) {
    return false;
  }
  return account.HasReserve(io::MemoryUse::kRequests, tenant) &&
         (parts_bytes <= io::kSmallPartsBytesMax || account.HasRoom(io::MemoryUse::kParts, {}));
}

bool Connection::TakeRoomForParts(std::string_view frame, size_t parts_bytes) {
  const size_t bytes =
      frame.size() - jute::kLengthBytes + std::min(parts_bytes, io::kSmallPartsBytesMax);
  if (HasRoomFor(bytes) && parts_bytes <= io::kLightLoadBytesMax) return true;
  const io::Charge* const charge = ctx_.window.charge();
  const io::Tenant tenant = charge != nullptr ? charge->tenant() : TenantOf(frame);
  if (HasRoomForParts(parts_bytes, tenant)) {
    ctx_.window.Reserve(bytes, tenant);
    return true;
  }
  wanted_parts_bytes_ = parts_bytes;
  wanted_parts_tenant_ = tenant;
  ctx_.port->waiting_for_parts.push_back(id());
  return false;
}

bool Connection::EndWaitForParts() {
  if (!HasRoomForParts(wanted_parts_bytes_, wanted_parts_tenant_)) return false;
  wanted_parts_bytes_ = 0;
  return true;
}

bool Connection::HoldsScarceRoom() const {
  const io::Charge* const charge = ctx_.window.charge();
  return lane_full_ && ((charge != nullptr && charge->IsShort()) || requests_.HoldsScarceParts());
}

size_t Connection::Consume(std::string_view bytes) {
  if (waits_for_room() && (ended() || !TakeRoomFor(bytes))) return 0;
  size_t taken = 0;
  while (wants_input()) {
    const std::string_view rest = bytes.substr(taken);
    const std::optional<uint32_t> length = jute::LengthOfFrame(rest);
    if (!length) break;
    const size_t length_max =
        awaiting_handshake() ? kHandshakeBytesMax : ctx_.options.frame_bytes_max;
    if (*length > length_max) {
      if (awaiting_handshake()) {
        Abort("its first bytes are neither a ZooKeeper handshake nor a four-letter word");
      } else {
        ctx_.AbortAtLimit(
            model::LimitKind::kRequestSize,
            absl::StrCat("it sent a request of ", *length, " bytes, over the limit of ", length_max,
                         "; split the request or raise --max-value-bytes"));
      }
      break;
    }
    request_waits_ = ctx_.window.full() && *length > kPingBytes;
    if (request_waits_ || rest.size() < jute::kLengthBytes + *length) break;
    if (*length > kPingBytes && !HasRoomFor(*length) && !TakeRoomFor(rest)) break;
    const std::string_view frame = rest.substr(0, jute::kLengthBytes + *length);
    if (awaiting_handshake()) {
      ctx_.stats.CountReceived(frame.size());
      OnFirstFrame(frame.substr(jute::kLengthBytes));
    } else if (!OnFrame(frame)) {
      break;
    }
    taken += frame.size();
    ctx_.window.EndReservation();
  }
  ctx_.lane.Flush();
  return taken;
}

void Connection::OnFirstFrame(std::string_view payload) {
  jute::ConnectRequest request;
  if (!jute::DecodeConnectRequest(payload, &request)) {
    return Abort("its first bytes are neither a ZooKeeper handshake nor a four-letter word");
  }
  CheckIdentities();
  if (ended()) return;
  handshake_ = std::make_unique<Handshake>(ctx_, std::move(request), exempt_);
  handshake_->Start();
  TakeSessionIfGranted();
}

bool Connection::OnFrame(std::string_view frame) {
  std::string_view payload = frame.substr(jute::kLengthBytes);
  const jute::PartCounts counts = jute::CountParts(payload);
  size_t parts_bytes = BytesOfParts(counts);
  if (BytesOfLists(counts) > io::kPartsBytesMax) {
    // Only the header is decoded, so the request is refused as malformed.
    payload = payload.substr(0, kPingBytes);
    parts_bytes = 0;
  }
  if (parts_bytes > 0 && !TakeRoomForParts(frame, parts_bytes)) return false;
  std::unique_ptr<io::Charge> large_parts;
  if (parts_bytes > io::kSmallPartsBytesMax) {
    large_parts = std::make_unique<io::Charge>(ctx_.port->memory, io::MemoryUse::kParts,
                                               io::Tenant(), parts_bytes);
  }
  ctx_.stats.CountReceived(frame.size());
  // The Inbox counts all parts, because the charges end if the client closes its connection.
  ctx_.lane.CountFrame(payload.size() + parts_bytes);
  jute::RequestHeader header;
  jute::Request request;
  const jute::Decoded decoded = jute::DecodeRequest(payload, &header, &request);
  OnRequest(header, decoded, std::move(request),
            payload.size() + std::min(parts_bytes, io::kSmallPartsBytesMax),
            std::move(large_parts));
  return true;
}

void Connection::OnRequest(const jute::RequestHeader& header, jute::Decoded decoded,
                           jute::Request&& request, size_t bytes,
                           std::unique_ptr<io::Charge> large_parts) {
  if (decoded == jute::Decoded::kNoHeader)
    return Abort("it sent a frame that is too short for a request");
  if (decoded == jute::Decoded::kOk) {
    if (const auto* auth = std::get_if<jute::Auth>(&request)) {
      authenticator_.OnAuth(header.xid, *auth);
      return CheckIdentities();
    }
    if (auto* sasl = std::get_if<jute::Sasl>(&request))
      return authenticator_.OnSaslToken(header.xid, std::move(sasl->token));
  }
  if (must_authenticate()) return authenticator_.RefuseUnauthenticated(header);
  if (provisional() && header.type != jute::Opcode::kPing &&
      header.type != jute::Opcode::kCloseSession) {
    if (std::string why = WhyProvisional(); !why.empty()) return EndAtLimit(std::move(why));
  }
  requests_.Add(header, decoded, std::move(request), bytes, std::move(large_parts));
}

void Connection::OnSaslStep(sasl::Step step) {
  authenticator_.OnSaslStep(std::move(step));
  CheckIdentities();
}

// --- From the core ----------------------------------------------------------------------------

void Connection::OnCompletion(io::Completion&& completion) {
  if (ended()) return;
  ctx_.lane.OnAnswer();
  if (!completion.reply.ok()) ctx_.port->on_limit(completion.reply.error, ctx_.identities);
  lane_full_ |= completion.lane_full;
  if (handshake_ != nullptr) return OnHandshakeReply(completion.reply);
  std::shared_ptr<const io::Charge> charge = std::move(completion.memory);
  requests_.OnCompletion(std::move(completion));
  if (charge != nullptr) KeepUntilSent(std::move(charge));
}

void Connection::KeepUntilSent(std::shared_ptr<const io::Charge> charge) {
  last_charge_ = charge;
  ctx_.output.KeepUntilSent(std::move(charge));
}

bool Connection::HoldsScarceMemory() const {
  const std::shared_ptr<const io::Charge> charge = last_charge_.lock();
  return charge != nullptr && charge->IsShort();
}

void Connection::OnHandshakeReply(const model::Reply& reply) {
  if (!handshake_->IsOverLimit(reply)) {
    handshake_->OnReply(reply);
    return TakeSessionIfGranted();
  }
  std::string why = "its session cannot be opened: " + reply.error.detail;
  if (exempt_ || !session_refusal_.empty() || !permit_.port_has_reserve())
    return EndAtLimit(std::move(why));
  session_refusal_ = std::move(why);
  provisional_open_wanted_ = true;
}

void Connection::TakeSessionIfGranted() {
  if (!handshake_->done()) return;
  session_ = Session(std::exchange(handshake_, nullptr)->grant());
  if (!read_only()) ctx_.host->Attached(this);
}

bool Connection::TakeDrained() {
  if (!lane_full_) return false;
  // While memory is scarce, the client must read all output before the lane goes on. That does not
  // apply to output that may not be written yet, which can itself be waiting for a later answer in
  // this lane.
  const bool must_be_empty = HoldsScarceMemory() && MayWrite(ctx_.port->now());
  if (ctx_.output.size() >= (must_be_empty ? 1 : kUnreadBytesMax)) return false;
  lane_full_ = false;
  return true;
}

void Connection::SendEvent(const model::Acl* acl, model::Revision revision, std::string_view frame,
                           size_t count) {
  if (ended()) return;
  if (acl != nullptr && !acl::Allows(*acl, model::kRead, ctx_.identities)) return;
  (void)ctx_.Zxid(revision);
  ctx_.output.text()->append(frame);
  ctx_.stats.CountSent(count);
  unread_event_bytes_ += frame.size();
  if (unread_event_bytes_ >= charged_event_bytes_ + io::kChargedBytesMin) ChargeEvents();
}

[[gnu::noinline]] void Connection::ChargeEvents() {
  if (unread_event_bytes_ > kUnreadEventBytesMax)
    return AbortStalled("the client does not read its events");
  const size_t bytes =
      unread_event_bytes_ - std::exchange(charged_event_bytes_, unread_event_bytes_);
  const std::shared_ptr<const io::Charge> last = last_charge_.lock();
  KeepUntilSent(std::make_shared<io::Charge>(ctx_.port->memory, io::MemoryUse::kReplies,
                                             last != nullptr ? last->tenant() : io::Tenant(),
                                             bytes));
}

// --- Limits on connections and sessions -------------------------------------------------------

void Connection::EndAtLimit(std::string why) {
  over_limit_ = true;
  Abort(std::move(why));
}

void Connection::CheckIdentities() {
  if (ended() ||
      std::exchange(checked_identities_, ctx_.identities.size()) == ctx_.identities.size())
    return;
  session_.OnNewIdentities();
  exempt_ = ctx_.options.access->IsExempt(ctx_.identities);
  std::optional<std::string> why =
      exempt_ ? permit_.RequireSlot(exempt_) : permit_.CountIdentities(ctx_.identities);
  if (why) return EndAtLimit(*std::move(why));
  if (!exempt_) return;
  permit_.ReleaseIdentities();
  session_refusal_.clear();
}

std::string Connection::WhyProvisional() {
  return session_refusal_.empty() ? permit_.RequireSlot().value_or("") : session_refusal_;
}

// This travels outside of the lane, so that the reply arrives even if the connection ends first.
std::optional<io::Request> Connection::TakeProvisionalOpen(base::Instant now) {
  if (!std::exchange(provisional_open_wanted_, false) || ended()) return std::nullopt;
  io::Request request = handshake_->OpenBeyondLimit();
  request.deadline = now + kOwnRequestTimeout;
  return request;
}

std::optional<io::Request> Connection::TakeIdentification(base::Instant now) {
  std::optional<io::Request> request = session_.TakeIdentification(ctx_.identities);
  if (!request || ended()) return std::nullopt;
  request->deadline = now + kOwnRequestTimeout;
  request->by_administrator = exempt_;
  return request;
}

void Connection::OnIdentified(const model::Reply& reply) {
  if (session_.OnIdentified(reply) || ended()) return;
  session_refusal_ = "its session is closed: " + reply.error.detail;
  EndAtLimit(session_refusal_);
}

// --- Time -------------------------------------------------------------------------------------

void Connection::OnActivity(base::Instant now) {
  if (session_.lease() != nullptr) session_.lease()->OnActivity(now);
}

void Connection::CheckDeadlines(base::Instant now) {
  if (session_.lease() == nullptr || ended()) return;
  if (now >= session_.lease()->deadline()) {
    return Abort(session_.lease()->renewing()
                     ? "no leader has renewed its session in time, so it must use another server"
                     : "it has sent nothing for the timeout of its session");
  }
  if (now >= requests_.pings_overtake_at()) requests_.AnswerWaitingPings();
}

base::Instant Connection::NextCheck() const {
  if (session_.lease() == nullptr || ended()) return base::kNever;
  return std::min(session_.lease()->NextCheck(), requests_.pings_overtake_at());
}

bool Connection::MayWrite(base::Instant now) const { return ended() || requests_.MayWrite(now); }

std::optional<io::Request> Connection::TakeRenewal(base::Instant now) {
  return ended() ? std::nullopt : session_.TakeRenewal(now);
}

void Connection::OnRenewal(const model::Reply& reply, base::Instant now) {
  CheckDeadlines(now);
  if (ended()) return;
  const model::Reason reason = session_.OnRenewal(reply, now);
  // A client that has closed its session itself still gets the reply to that.
  if (EndsConnection(reason) && (reply.ok() || !requests_.closing()))
    Abort(WhySessionEnded(reason));
}

}  // namespace pando::zookeeper
