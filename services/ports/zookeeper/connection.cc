#include "zookeeper/connection.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "acl/membership.h"
#include "acl/names.h"
#include "acl/permission.h"
#include "base/check.h"
#include "base/overloaded.h"
#include "jute/decode.h"
#include "jute/encode.h"
#include "jute/frame.h"
#include "model/limits.h"
#include "model/zookeeper.h"
#include "recipe/contender.h"
#include "zookeeper/answer.h"
#include "zookeeper/errors.h"
#include "zookeeper/keeper.h"
#include "zookeeper/opcode.h"

namespace pando::zookeeper {
namespace {

using jute::ErrorCode;
using jute::Opcode;

// Returns a namespace that a command names, that its caller may write to, and that limits its rate
// of writes, or none.
model::NamespaceId RatedNamespaceOf(const model::Namespaces& namespaces,
                                    const model::Command& command) {
  const model::CommandBody& body = command.body;
  model::NamespaceId rated;
  const auto look_at = [&](const auto& operation) {
    const model::Namespace* space = nullptr;
    if constexpr (requires { operation.path; }) space = namespaces.Of(operation.path);
    if (space != nullptr &&
        (space->limits.writes_per_second != 0 || space->limits.write_bytes_per_second != 0) &&
        acl::RoleIn(*space, command.identities) >= model::NamespaceRole::kWrite) {
      rated = space->id;
    }
  };
  std::visit(look_at, body);
  if (const auto* multi = std::get_if<model::Transaction>(&body)) {
    for (const model::Operation& part : multi->then_operations) std::visit(look_at, part);
  }
  return rated;
}

model::OperationResult OwnNode(std::string data) {
  model::OperationResult result;
  result.stat.data_length = static_cast<int64_t>(data.size());
  result.data = std::move(data);
  return result;
}

}  // namespace

Connection::Connection(WatcherId id, Options options, PortState* state, Host* host,
                       Admission admission)
    : id_(id),
      options_(std::move(options)),
      state_(state),
      host_(host),
      began_(state->now()),
      identities_(options_.identities),
      must_authenticate_(!options_.required_schemes.empty()),
      admission_(std::move(admission)) {
  batch_.lane = model::LaneId(id.value());
  batch_.waits_for_room = true;
}

void Connection::OnFourLetterWord() {
  CHECK(awaiting_handshake());
  phase_ = Phase::kWord;
  CountReceived();
}

void Connection::AnswerWord(std::string answer) {
  if (phase_ != Phase::kWord) return;
  output_ = std::move(answer);
  CloseAfterFlush({});
}

void Connection::Abort(std::string why) {
  aborted_ = true;
  output_.clear();
  CloseAfterFlush(std::move(why));
}

void Connection::CloseAfterFlush(std::string why) {
  if (ended()) return;
  phase_ = Phase::kEnded;
  why_ = std::move(why);
  outstanding_.clear();
  SetBytesInFlight(0);
  batch_.requests.clear();
}

// --- For operators ----------------------------------------------------------------------------

void Connection::CountReceived() {
  ++traffic_.received;
  ++state_->traffic.received;
}

void Connection::CountSent(size_t count) {
  traffic_.sent += count;
  state_->traffic.sent += count;
}

// Negative xids are reserved for pings and the like, and are not shown.
void Connection::CountAnswered(Opcode type, int32_t xid) {
  last_.type = type;
  if (xid >= 0) last_.xid = xid;
  last_.zxid = static_cast<int64_t>(zxid_.value());
  last_.at = state_->now();
}

void Connection::CountReply(const Outstanding& entry, model::Reason reason) {
  CountSent();
  CountAnswered(entry.request.type, entry.request.xid);
  const base::Duration taken = last_.at - entry.began;
  traffic_.latency.Add(taken);
  state_->traffic.latency.Add(taken);
  const bool updates = NeedsMajority(entry.request.type);
  (updates ? state_->traffic.updates : state_->traffic.reads).Add(taken);
  host_->Answered(entry.request.type, taken, reason);
}

ConnectionRow Connection::Row() const {
  ConnectionRow row;
  row.id = id_;
  row.session = session_;
  row.timeout_ms = timeout_ms_;
  row.outstanding = outstanding();
  row.traffic = traffic_;
  if (last_.type) row.last_operation = AbbreviationOf(*last_.type);
  row.last_xid = last_.xid;
  row.last_zxid = last_.zxid;
  row.last_response = last_.at;
  return row;
}

void Connection::ResetStats() {
  traffic_ = {};
  last_ = {};
}

// --- From the client --------------------------------------------------------------------------

bool Connection::wants_input() const {
  return (phase_ == Phase::kHandshake || phase_ == Phase::kOpen) && !post_blocked_ && !paused_ &&
         outstanding_.size() < kOutstandingMax && unanswered_ < kOutstandingMax &&
         bytes_in_flight_ < (rated_ ? kRatedBytesInFlightMax : kBytesInFlightMax) &&
         output_.size() < kUnreadBytesMax;
}

bool Connection::PortHasRoomFor(size_t bytes) const {
  return (has_own_room_ && NamespaceHasRoom()) || state_->bytes_in_flight < kPortBytesInFlightMax ||
         bytes_in_flight_ + bytes <= kReservedBytesInFlight;
}

// The requests of a full lane wait for their own client, which must not hold up the others.
void Connection::SetBytesInFlight(size_t bytes) {
  bytes_in_flight_ = bytes;
  size_t& total = has_own_room_ ? state_->rated_bytes_in_flight[rated_] : state_->bytes_in_flight;
  total -= std::exchange(port_bytes_, lane_full_ ? 0 : bytes);
  total += port_bytes_;
  if (has_own_room_ && total == 0) state_->rated_bytes_in_flight.erase(rated_);
}

bool Connection::NamespaceHasRoom() const {
  const auto used = state_->rated_bytes_in_flight.find(rated_);
  return used == state_->rated_bytes_in_flight.end() || used->second < kNamespaceBytesInFlightMax;
}

// Later writes wait behind a rated one, wherever they go.
void Connection::SetRated(model::NamespaceId space) {
  const size_t bytes = bytes_in_flight_;
  SetBytesInFlight(0);
  if (space || outstanding_.empty()) rated_ = space;
  has_own_room_ = rated_ && NamespaceHasRoom();
  SetBytesInFlight(bytes);
}

size_t Connection::IdentityBytes() const {
  size_t bytes = 0;
  for (const model::Identity& one : identities_) {
    bytes += sizeof one + one.scheme.size() + one.id.size();
  }
  return bytes;
}

size_t Connection::Consume(std::string_view bytes) {
  size_t taken = 0;
  while (wants_input()) {
    const std::string_view rest = bytes.substr(taken);
    const std::optional<uint32_t> length = jute::LengthOfFrame(rest);
    if (!length) break;
    const size_t length_max = awaiting_handshake() ? kHandshakeBytesMax : options_.frame_bytes_max;
    if (*length > length_max) {
      Abort(awaiting_handshake()
                ? "its first bytes are neither a ZooKeeper handshake nor a four-letter word"
                : absl::StrCat("it sent a request of ", *length, " bytes, over the limit of ",
                               length_max, "; split the request or raise --max-value-bytes"));
      break;
    }
    if (rest.size() < jute::kLengthBytes + *length) break;
    paused_ = !PortHasRoomFor(*length);
    if (paused_) break;
    taken += jute::kLengthBytes + *length;
    state_->traffic.received_bytes += jute::kLengthBytes + *length;
    CountReceived();
    const std::string_view payload = rest.substr(jute::kLengthBytes, *length);
    if (phase_ == Phase::kHandshake) {
      Handshake(payload);
    } else {
      batch_.bytes += payload.size();
      OnFrame(payload);
    }
  }
  Flush();
  return taken;
}

void Connection::OnFrame(std::string_view payload) {
  jute::RequestHeader header;
  jute::Request request;
  jute::Decoded decoded = jute::DecodeRequest(payload, &header, &request);
  if (decoded == jute::Decoded::kNoHeader)
    return Abort("it sent a frame that is too short for a request");
  if (decoded == jute::Decoded::kOk) {
    if (auto* auth = std::get_if<jute::Auth>(&request)) return Authenticate(header.xid, *auth);
    if (auto* sasl = std::get_if<jute::Sasl>(&request)) {
      return OnSaslToken(header.xid, std::move(sasl->token));
    }
  }
  if (must_authenticate_) return RefuseUnauthenticated(header);
  if (on_trial() && !PassesTrial(header.type)) return;
  const bool reads_keeper_node = options_.keeper && ReadsKeeperNode(request);
  if (reads_keeper_node || IsKeeperExtension(request)) {
    speaks_keeper_ = options_.keeper;
    const bool part = header.type == Opcode::kMulti || header.type == Opcode::kMultiRead;
    if (!speaks_keeper_) decoded = part ? jute::Decoded::kMalformed : jute::Decoded::kUnknownOpcode;
  }

  Outstanding entry;
  entry.began = state_->now();
  if (header.type == Opcode::kPing) OnPing(entry.began);
  std::vector<CoreRequest> core_requests;
  if (decoded != jute::Decoded::kOk) {
    entry.request.type = header.type;
    const bool unknown = decoded == jute::Decoded::kUnknownOpcode;
    entry.request.refused = unknown ? ErrorCode::kUnimplemented : ErrorCode::kMarshallingError;
    entry.request.ends_connection = unknown;
  } else if (read_only_ && (header.type == Opcode::kCloseSession || NeedsMajority(header.type))) {
    RefuseReadOnly(header.type, &entry.request);
  } else if (reads_keeper_node) {
    entry.request.type = header.type;
    entry.request.own_node = KeeperNode(request, state_->status().machine_version);
    entry.request.answers = 1;
    // Keeps its place in the order of replies.
    core_requests.push_back({model::QueryBody(model::GetRevision{})});
  } else if (auto* reconfig = std::get_if<jute::Reconfig>(&request)) {
    Reconfigure(std::move(*reconfig), &entry.request);
  } else {
    entry.request = Translate(std::move(request),
                              {session_, speaks_keeper_, options_.reply_bytes_max}, &core_requests);
    if (header.type == Opcode::kAddWatch) EnterNamespaceOfWatch(&entry.request, &core_requests);
  }
  entry.request.xid = header.xid;
  entry.request.knows_new_errors = options_.new_errors;
  if (entry.request.ends_connection) phase_ = Phase::kClosing;
  entry.bytes = payload.size() + core_requests.size() * IdentityBytes();
  if (!core_requests.empty() && !std::exchange(has_requests_, true)) {
    batch_.from_new_connection = true;
  }
  if (core_requests.size() == 1) {
    Submit(std::move(core_requests.front()));
    LookAtQueueOfContender(&entry.request);
  } else if (!core_requests.empty()) {
    unsubmitted_parts_ = std::move(core_requests);
    SubmitParts();
  }
  SetBytesInFlight(bytes_in_flight_ + entry.bytes);
  outstanding_.push_back(std::move(entry));
  Advance();
}

void Connection::OnPing(base::Instant now) {
  if (!lease_) return;
  lease_->Demand(now);
  if (!outstanding_.empty())
    pings_overtake_at_ = std::min(pings_overtake_at_, now + PingPatience());
}

void Connection::Deny(Opcode type, std::string_view path, model::Reason reason) {
  const std::string caller = acl::NamesOf(identities_);
  host_->Denied({NameOf(type), caller, path, model::ReasonName(reason)});
}

// --- Changes of the membership ----------------------------------------------------------------

// A reconfig is a series of requests to the core. The client's next request must wait for its end.
void Connection::Reconfigure(jute::Reconfig request, PendingRequest* pending) {
  pending->type = Opcode::kReconfig;
  pending->path = model::kConfigPath;
  if (!options_.reconfig) {
    pending->refused = ErrorCode::kReconfigDisabled;
    return;
  }
  pending->answers = 1;
  reconfiguration_ =
      std::make_unique<Reconfiguration>(std::move(request), identities_, options_.server);
  phase_ = Phase::kReconfiguring;
  SubmitReconfigurationStep();
}

void Connection::SubmitReconfigurationStep() {
  io::Request request;
  request.token_hash = token_hash_;
  request.consistency = io::Consistency::kLinearizable;
  request.body = *reconfiguration_->Next();
  // Keeps the session alive while the client waits.
  if (auto* query = std::get_if<model::Query>(&request.body)) {
    query->session = session_;
    query->attachment = attachment_;
  }
  SubmitInternal(std::move(request));
}

// --- Contenders -------------------------------------------------------------------------------

void Connection::LookAtQueueOfContender(PendingRequest* pending) {
  const auto* command = std::get_if<model::Command>(&batch_.requests.back().body);
  const auto* create = command == nullptr ? nullptr : std::get_if<model::Create>(&command->body);
  std::optional<io::Request> look = create == nullptr ? std::nullopt : LookAtQueue(*create);
  if (!look) return;
  look->tag = id_.value();
  batch_.requests.push_back(*std::move(look));
  ++unanswered_;
  ++pending->answers;
}

void Connection::WithdrawIfBehind(const model::Reply& queue, Opcode type, model::Reply* created) {
  if (!created->ok()) return;
  const auto& node = std::get<model::OperationResult>(created->result);
  if (!recipe::HasOlderPlace(queue, node.stat.create_revision)) return;
  SubmitInternal(Withdraw(node.path, node.stat.create_revision));
  withdrawals_.push_back(completions_ + unanswered_);
  Flush();
  // The protocol has no text for an error, so the audit log has the cause.
  host_->Denied({NameOf(type), acl::NamesOf(identities_), node.path, "PATH_HAS_PANDO_LOCK"});
  created->error = {.reason = model::Reason::kInvalidArgument};
}

void Connection::OnWithdrawn(const model::Reply& reply) {
  withdrawals_.erase(withdrawals_.begin());
  if (!reply.ok()) {
    return Abort(
        absl::StrCat("its node in the queue of a lock cannot be deleted: ", reply.error.detail));
  }
  if (phase_ == Phase::kReadingParts && unanswered_ == 0) {
    SubmitParts();
    Flush();
  }
}

// --- To the core and back ---------------------------------------------------------------------

void Connection::Submit(CoreRequest&& core_request) {
  ++unanswered_;
  io::Request& request = batch_.requests.emplace_back();
  request.tag = id_.value();
  request.token_hash = token_hash_;
  if (auto* query = std::get_if<model::QueryBody>(&core_request.body)) {
    if (core_request.linearizable) request.consistency = io::Consistency::kLinearizable;
    const model::SessionId session = read_only_ ? model::SessionId() : session_;
    request.body = model::Query{core_request.as_super ? std::vector{acl::kSuper} : identities_,
                                session, std::move(*query), attachment_};
    return;
  }
  model::Command command;
  command.identities = identities_;
  command.session = session_;
  command.attachment = attachment_;
  command.body = std::move(std::get<model::CommandBody>(core_request.body));
  const model::Namespaces& namespaces = state_->namespaces.namespaces();
  if (!namespaces.empty() || rated_) SetRated(RatedNamespaceOf(namespaces, command));
  request.body = std::move(command);
  request.short_versions = true;
}

void Connection::SubmitParts() {
  const size_t count = std::min({unsubmitted_parts_.size(), kPartsAtOnceMax,
                                 kIdentityCopiesBytesMax / std::max<size_t>(IdentityBytes(), 1)});
  const auto end = unsubmitted_parts_.begin() + static_cast<std::ptrdiff_t>(count);
  for (auto part = unsubmitted_parts_.begin(); part != end; ++part) Submit(std::move(*part));
  unsubmitted_parts_.erase(unsubmitted_parts_.begin(), end);
  if (unsubmitted_parts_.empty()) unsubmitted_parts_.shrink_to_fit();
  phase_ = unsubmitted_parts_.empty() ? Phase::kOpen : Phase::kReadingParts;
}

void Connection::Flush() {
  if (batch_.requests.empty() || post_blocked_ || ended()) return;
  const model::LaneId lane = batch_.lane;
  post_blocked_ = !host_->Post(this, std::move(batch_));
  if (post_blocked_) return;
  batch_ = {};
  batch_.lane = lane;
  batch_.waits_for_room = true;
}

void Connection::RetryPost() {
  post_blocked_ = false;
  Flush();
}

bool Connection::TakeDrained() {
  if (!lane_full_ || output_.size() >= kUnreadBytesMax) return false;
  lane_full_ = false;
  SetBytesInFlight(bytes_in_flight_);
  return true;
}

void Connection::OnCompletion(io::Completion&& completion) {
  if (ended()) return;
  CHECK(unanswered_ > 0);
  --unanswered_;
  ++completions_;
  if (completion.lane_full) {
    lane_full_ = true;
    SetBytesInFlight(bytes_in_flight_);
  }
  if (phase_ < Phase::kOpen) return OnHandshakeReply(completion.reply);
  if (!withdrawals_.empty() && withdrawals_.front() == completions_) {
    return OnWithdrawn(completion.reply);
  }
  CHECK(!outstanding_.empty());
  if (!completion.reply.ok() && EndsWith(completion.reply.error)) return;
  Outstanding& entry = outstanding_.front();
  CHECK(entry.request.answers > 0);
  if (entry.request.type == Opcode::kReconfig) {
    reconfiguration_->Take(completion.reply);
    if (reconfiguration_->Next()) {
      SubmitReconfigurationStep();
      return Flush();
    }
    entry.request.refused = reconfiguration_->error();
    if (entry.request.refused == ErrorCode::kOperationTimeout) {
      return GiveUp("no leader has confirmed its reconfig in time");
    }
    reconfiguration_ = nullptr;
    phase_ = Phase::kOpen;
  }
  --entry.request.answers;
  if (entry.request.type == Opcode::kMultiRead && !entry.request.parts->of_keeper) {
    TakePart(entry.request, std::move(completion.reply));
    return Advance();
  }
  if (auto* all = std::get_if<model::ManyResult>(&completion.reply.result)) {
    TakeAllParts(entry.request, std::move(*all));
    return Advance();
  }
  if (entry.request.type == Opcode::kAddWatch &&
      completion.reply.error.reason != model::Reason::kQuotaExceeded) {
    return Advance();
  }
  if (entry.request.answers > 0) {
    entry.created = std::make_unique<model::Reply>(std::move(completion.reply));
    return;
  }
  if (entry.created) {
    WithdrawIfBehind(completion.reply, entry.request.type, entry.created.get());
    completion.reply = std::move(*entry.created);
  }
  const Outstanding answered = std::move(entry);
  if (answered.request.own_node && completion.reply.ok()) {
    completion.reply.result = OwnNode(*answered.request.own_node);
  }
  outstanding_.pop_front();
  Finish(answered, &completion.reply);
  Advance();
}

bool Connection::EndsWith(const model::Error& error) {
  if (EndsConnection(error.reason)) {
    Abort(WhySessionEnded(error.reason));
  } else if (outstanding_.front().request.type == Opcode::kReconfig) {
    return false;  // the reconfiguration decides
  } else if (error.reason == model::Reason::kOverloaded) {
    // Only a leader of an older release refuses a write that waits for room. Later writes may still
    // be applied, so the client must not hear that this one has failed.
    Abort("the leader is overloaded, and has refused one of its writes");
  } else if (CodeOf(error.reason) == ErrorCode::kOperationTimeout) {
    GiveUp(absl::StrCat("its request cannot be answered here: ", error.detail));
  }
  return ended();
}

// Applications know how to go on after a lost connection. They still get the earlier replies.
void Connection::GiveUp(std::string why) {
  if (!MayWrite(state_->now())) return Abort(std::move(why));
  CloseAfterFlush(std::move(why));
}

void Connection::TakePart(const PendingRequest& pending, model::Reply reply) {
  const model::Error& error = reply.error;
  if (error.reason == model::Reason::kPermissionDenied) {
    Deny(pending.type, error.path, error.reason);
  }
  pending.parts->bytes += model::BytesOf(reply);
  pending.parts->replies.push_back(std::move(reply));
  // A reply that is too large is not sent, so its parts need not be kept.
  const size_t bytes = pending.parts->bytes;
  const bool kept = !IsTooLarge(pending.type, bytes);
  if (!kept) pending.parts->replies.clear();
  large_parts_bytes_ = kept && pending.answers > 0 && bytes > options_.frame_bytes_max ? bytes : 0;
  if (phase_ == Phase::kReadingParts && unanswered_ == 0) {
    SubmitParts();
    Flush();
  }
}

void Connection::TakeAllParts(const PendingRequest& pending, model::ManyResult all) {
  const PendingRequest::Parts& parts = *pending.parts;
  for (size_t i = 0; i < all.parts.size(); ++i) {
    model::Reply reply =
        std::visit(base::Overloaded{
                       [](model::Error& error) { return model::Reply::Failure(std::move(error)); },
                       [](auto& result) { return model::Reply{.result = std::move(result)}; }},
                   all.parts[i]);
    if (const std::optional<std::string>& path = parts.watched[i]) {
      const model::Reason refusal = SetReadWatch(parts.types[i], *path, reply);
      if (refusal != model::Reason::kOk) reply.error = {.reason = refusal, .path = *path};
    }
    TakePart(pending, std::move(reply));
  }
}

void Connection::Advance() {
  while (!ended() && !outstanding_.empty() && outstanding_.front().request.answers == 0) {
    const Outstanding answered = std::move(outstanding_.front());
    outstanding_.pop_front();
    Finish(answered, nullptr);
  }
}

int64_t Connection::Zxid(model::Revision revision) {
  zxid_ = std::max(zxid_, revision);
  return static_cast<int64_t>(zxid_.value());
}

void Connection::Finish(const Outstanding& entry, const model::Reply* reply) {
  const PendingRequest& pending = entry.request;
  SetBytesInFlight(bytes_in_flight_ - entry.bytes);
  model::Reason reason = model::Reason::kOk;
  const size_t before = output_.size();
  if (reply != nullptr) {
    if (pending.type == Opcode::kSetWatches && !RestoreWatches(pending, *reply)) {
      return Abort("it restored more watches than a connection may have");
    }
    AppendAnswer(pending, *reply, Zxid(reply->revision), &output_);
    reason = reply->error.reason;
    if (pending.refused != ErrorCode::kOk) {
      const bool denied = pending.refused == ErrorCode::kNoAuth;
      reason = denied ? model::Reason::kPermissionDenied : model::Reason::kInvalidArgument;
    }
    if (reason == model::Reason::kPermissionDenied) {
      Deny(pending.type, reply->error.path.empty() ? pending.path : reply->error.path, reason);
    }
  } else if (pending.refused != ErrorCode::kOk) {
    jute::AppendReply({pending.xid, Zxid(state_->delivered_revision), pending.refused}, &output_);
    reason = model::Reason::kInvalidArgument;
  } else {
    reason = FinishLocally(pending);
  }
  const size_t of_parts = pending.parts == nullptr ? 0 : pending.parts->bytes;
  const auto fail_instead = [&](ErrorCode error, model::Reason why) {
    output_.resize(before);
    jute::AppendReply({pending.xid, Zxid(zxid_), ForClient(error, options_.new_errors)}, &output_);
    reason = why;
    if (why == model::Reason::kPermissionDenied) Deny(pending.type, pending.path, why);
  };
  const size_t bytes = std::max(of_parts, output_.size() - before);
  if (IsTooLarge(pending.type, bytes)) {
    fail_instead(ErrorCode::kMarshallingError, model::Reason::kTooLarge);
  } else if (const model::Reason why = pending.watch && reply != nullptr
                                           ? SetReadWatch(pending.type, pending.path, *reply)
                                           : model::Reason::kOk;
             why != model::Reason::kOk) {
    fail_instead(CodeOf(why), why);
  } else if (bytes > options_.frame_bytes_max) {
    large_output_bytes_ += bytes;
  }
  CountReply(entry, reason);
  if (pending.ends_connection) CloseAfterFlush({});
}

// Only reads can fail for the size of their reply: after a write, an error would mean that nothing
// was changed.
bool Connection::IsTooLarge(Opcode type, size_t bytes) const {
  return bytes > jute::kLengthBytes + options_.reply_bytes_max && OnlyReads(type);
}

}  // namespace pando::zookeeper
