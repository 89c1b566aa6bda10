#include "api/pipeline.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "absl/strings/str_cat.h"
#include "api/identity.h"
#include "api/pipeline_outline.h"
#include "api/raw.h"
#include "base/check.h"
#include "base/in_place.h"
#include "model/limits.h"

namespace pando::api {
namespace {

using model::Error;
using model::Reason;

// Space in a message for its header.
constexpr size_t kResponseHeaderBytesMax = 256;

// Limit of unread responses. Above it, no more requests are read.
constexpr size_t kUnreadBytesMax = model::kWatchMessageBytesMax;
// Limit of the size of unanswered requests. Above it, no more requests are read, so that one stream
// cannot take all the memory.
constexpr size_t kUnansweredBytesMax = 8 * model::kMiB;
// While the stream has a backlog, a message may be old. It then renews the session only if the
// client's connection has received some input within this time.
constexpr base::Duration kRecentInputMax = std::chrono::milliseconds(250);

Error MessageTooLarge(size_t bytes_max) {
  return {.reason = Reason::kTooLarge,
          .detail = absl::StrCat("a message of a Pipeline may have at most ",
                                 model::kPipelineOperationsPerMessageMax, " operations and ",
                                 bytes_max, " bytes")};
}

size_t IdentityBytes(const std::vector<model::Identity>& identities) {
  size_t bytes = 0;
  for (const model::Identity& identity : identities) bytes += identity.id.size();
  return bytes;
}

}  // namespace

// --- From the client --------------------------------------------------------------------------

bool PipelineCall::WantsRequest() {
  // Once a message is read, the server has to keep it in memory. While that memory is short, a
  // client's next message is not read until its earlier large requests are answered.
  if (charged_request_bytes() > io::kLightLoadBytesMax &&
      server_->options().memory->IsShort(io::MemoryUse::kFrames, tenant_)) {
    return false;
  }
  return !holds_message() && !input_end_ && phase_ != Phase::kAttaching &&
         response_bytes_ <= kUnreadBytesMax &&
         charged_request_bytes() <
             kUnansweredBytesMax + operations_.size() * io::MemoryLimits::kRequestBytes;
}

Error PipelineCall::OnRequest(Buffer bytes) {
  if (input_end_) return {};
  message_ = std::make_unique<ArenaMessage<v1::PipelineRequest>>();
  if (const Error error = ReadMessage(std::move(bytes)); !error.ok()) EndInput(error);
  return {};
}

void PipelineCall::EndInput(const Error& error) {
  server_->options().on_limit(error, caller_.identities);
  input_end_ = ToStatus(error);
  DropHeldMessage();
}

void PipelineCall::DropHeldMessage() {
  message_.reset();
  std::string().swap(unparsed_);
  translated_.reset();
  large_parts_.reset();
}

size_t PipelineCall::MessageBytesMax() const {
  return PipelineMessageBytesMax(server_->options().value_bytes_max);
}

// A client cannot know this server's limit. So if a single operation exceeds it, only that
// operation is refused, and the others of the Pipeline go on.
Error PipelineCall::ReadMessage(Buffer bytes) {
  const size_t request_bytes_max = RequestBytesMax(server_->options().value_bytes_max);
  ReceivedMessage received;
  PANDO_RETURN_IF_INVALID(received.Read(std::move(bytes), request_bytes_max));
  message_bytes_ = received.size();
  too_large_.reset();
  Error error = message_bytes_ > MessageBytesMax()
                    ? OversizedMessage(message_bytes_, MessageBytesMax())
                    : server_->message_parts()->Measure(v1::PipelineRequest::descriptor(),
                                                        received.text(), &parts_bytes_);
  if (error.ok()) {
    if (parts_bytes_ <= io::kSmallPartsBytesMax) {
      return ParseMeasured(received.text(), message_->get());
    }
    unparsed_ = received.text();
    return {};
  }
  if (error.reason != Reason::kTooLarge) return error;
  if (message_bytes_ <= RequestBytesMax(model::kValueBytesHardMax) &&
      ParseOutline({received.text(), received.tail(), message_bytes_}, message_->get())) {
    too_large_ = std::make_unique<Error>(std::move(error));
    message_bytes_ = parts_bytes_ = 0;
    return {};
  }
  if (message_bytes_ <= MessageBytesMax()) return error;
  return message_bytes_ > request_bytes_max ? OversizedMessage(message_bytes_, request_bytes_max)
                                            : MessageTooLarge(MessageBytesMax());
}

bool PipelineCall::ParseHeldMessage() {
  if (unparsed_.empty()) return true;
  if (!server_->call_memory()->MayParse(this)) return false;
  const Error error = ParseMeasured(std::exchange(unparsed_, {}), message_->get());
  if (!error.ok()) EndInput(error);
  return error.ok();
}

size_t PipelineCall::HeldBytes() const {
  if (translated_) return translated_->batch.bytes;
  if (!unparsed_.empty()) return unparsed_.size();
  const auto count = static_cast<size_t>((*message_)->operations_size());
  const size_t covered = std::min(parts_bytes_, count * io::MemoryLimits::kRequestBytes);
  return (root() == nullptr ? message_bytes_ : (*message_)->ByteSizeLong()) +
         std::min(parts_bytes_ - covered, io::kSmallPartsBytesMax);
}

// The operations of a held message were not started, so they can be dropped.
void PipelineCall::OnShutdown() {
  DropHeldMessage();
  if (!input_end_) input_end_ = GoingAway();
}

void PipelineCall::Advance() {
  if (phase_ == Phase::kOpen && newest_attachment_ > attachment_ && !input_end_) {
    input_end_ = ToStatus(Error{.reason = Reason::kSessionMoved,
                                .detail = "the session has moved to a newer connection"});
  }
  if (holds_message() && phase_ != Phase::kAttaching) PostHeldMessage();
  if (holds_message() && !ending()) KeepHeldMessage();
  if (!holds_message()) {
    held_memory_.reset();
    has_waited_ = false;
  }
  has_backlog_ =
      phase_ == Phase::kOpen && (!WantsRequest() || (has_backlog_ && !operations_.empty()));
  if (input_end_ && operations_.empty() && !holds_message() && phase_ != Phase::kAttaching) {
    EndWithStatus(*input_end_);
  }
  if (lane_full_ && response_bytes_ <= kUnreadBytesMax &&
      (response_bytes_ == 0 ||
       !server_->options().memory->IsShort(io::MemoryUse::kReplies, tenant_))) {
    lane_full_ = false;
    server_->inbox()->Post(io::LaneDrained{lane_});
  }
}

void PipelineCall::Release() {
  DropHeldMessage();
  if (caller_.header.session) server_->attachments()->Forget(caller_.header.session, lane_);
  ReleaseRequests();
  server_->inbox()->Post(io::LaneClosed{lane_});
}

// --- To the core ------------------------------------------------------------------------------

void PipelineCall::PostHeldMessage() {
  if (!translated_) {
    if (!ParseHeldMessage()) return;
    if (const Error error = CheckHeader(); !error.ok()) return EndWith(error);
    if (phase_ == Phase::kFirst) {
      if (caller_.header.session) return Attach();
      phase_ = Phase::kOpen;
    }
    const auto count = static_cast<size_t>((*message_)->operations_size());
    if (operations_.size() + count > model::kLaneOutstandingMax) return;
    // Each part gets a result, which may be far larger than it was on the wire.
    if (parts_bytes_ > io::kLightLoadBytesMax &&
        server_->options().memory->IsOverdrawn(io::MemoryUse::kReplies, tenant_) &&
        !server_->call_memory()->MayTakeEvents(this, tenant_)) {
      return;
    }
    translated_ = Translate();
    if (!std::exchange(has_operations_, true)) {
      translated_->batch.from_new_connection = IsFirstOfItsConnection();
    }
    message_.reset();
  }
  translated_->batch.may_be_old = has_waited_ || MayBeOld();
  if (!translated_->batch.requests.empty() && !PostWithBackpressure(&translated_->batch)) return;
  std::move(translated_->operations.begin(), translated_->operations.end(),
            std::back_inserter(operations_));
  translated_.reset();
  KeepPartsUntilAnswered();
  AnswerRefused();
}

// Once a read has been started, gRPC delivers a message of any size. So back-pressure can come too
// late, and the server may have to drop the message. That is safe, because none of its operations
// was started.
void PipelineCall::KeepHeldMessage() {
  if (std::exchange(has_waited_, true)) return;
  if (phase_ == Phase::kOpen && caller_.header.session && !MayBeOld()) RenewSession();
  const size_t count = translated_ ? translated_->operations.size()
                                   : static_cast<size_t>((*message_)->operations_size());
  const size_t bytes = HeldBytes() + count * io::MemoryLimits::kRequestBytes;
  if (bytes < io::kChargedBytesMin) return;
  const std::shared_ptr<io::MemoryAccount>& memory = server_->options().memory;
  // One tenant may exceed its share until it is overdrawn, but all tenants together must stay
  // within the reserve.
  if (!memory->IsOverdrawn(io::MemoryUse::kFrames, tenant_) &&
      memory->HasReserve(io::MemoryUse::kFrames, {})) {
    held_memory_.emplace(memory, io::MemoryUse::kFrames, tenant_, bytes);
    return;
  }
  DropHeldMessage();
  input_end_ = ToStatus(Error{
      .reason = Reason::kOverloaded,
      .detail = "so many large messages wait that the server has no memory to keep this one: open "
                "the Pipeline again, and send the unanswered operations once more"});
}

bool PipelineCall::MayBeOld() const {
  return has_backlog_ && caller_.header.session &&
         server_->connections()->ProgressOf(HostPortOfPeer(context_->peer())).silence >
             kRecentInputMax;
}

PipelineCall::Translated PipelineCall::Translate() {
  const auto count = static_cast<size_t>((*message_)->operations_size());
  Translated out;
  out.batch.lane = lane_;
  out.batch.waits_when_overloaded = true;
  out.batch.commit_timeout = kWriteDeadline;
  // Each request has a copy of the caller's identities.
  out.batch.bytes = HeldBytes() + count * IdentityBytes(caller_.identities);
  out.batch.requests.reserve(count);
  out.operations.reserve(count);
  const base::Instant now = server_->options().now();
  for (v1::PipelineOperation& in : *(*message_)->mutable_operations()) {
    Operation& operation =
        out.operations.emplace_back(base::InPlace([&] { return Operation{ShapeOf(in), now}; }));
    caller_.header.request = model::RequestId(static_cast<uint64_t>(in.request_id()));
    io::Request& request = out.batch.requests.emplace_back();
    Error error = too_large_ != nullptr
                      ? *too_large_
                      : FromProto(std::move(in), server_->options().value_bytes_max, &request);
    if (!error.ok()) {
      operation.refused = std::make_unique<Error>(std::move(error));
      out.batch.requests.pop_back();
      continue;
    }
    auto* const command = std::get_if<model::Command>(&request.body);
    // A write has no deadline here, because it may have to wait for any length of time. Its timeout
    // begins only when the core numbers it.
    FillIn(caller_, base::kNever, &request);
    if (command != nullptr) command->attachment = attachment_;
    if (operation.shape.operation == v1::PipelineOperation::kSync) {
      request.consistency = io::Consistency::kLinearizable;
    }
  }
  return out;
}

// Checks the header of the held message, and stores it in caller_ if it is valid.
Error PipelineCall::CheckHeader() {
  const v1::RequestHeader& in = (*message_)->header();
  if (static_cast<size_t>((*message_)->operations_size()) >
      model::kPipelineOperationsPerMessageMax) {
    return MessageTooLarge(MessageBytesMax());
  }
  if (in.request_id() != 0) {
    return InvalidArgument(
        "header.request_id must be 0 in a Pipeline: set each operation's request_id");
  }
  return AuthorizeInStream(in);
}

// The call must listen before it sends its own AttachSession. Otherwise it could miss a later
// attachment of the session, which the core may report before it delivers the reply.
void PipelineCall::FollowAttachments() {
  const auto listener = [this, weak = weak_from_this()](model::Attachment attachment) {
    if (const std::shared_ptr<Call> call = weak.lock()) {
      call->RunOnLoop([this, attachment] { newest_attachment_ = attachment; });
    }
  };
  server_->attachments()->Listen(caller_.header.session, lane_, listener);
}

void PipelineCall::Attach() {
  FollowAttachments();
  io::RequestBatch batch = BatchOf(
      MakeCommand(*server_, caller_, base::kNever, model::AttachSession{caller_.header.session}));
  batch.lane = lane_;
  if (PostWithBackpressure(&batch)) phase_ = Phase::kAttaching;
}

// --- From the core ----------------------------------------------------------------------------

Error PipelineCall::OnReply(io::Completion& completion) {
  lane_full_ |= completion.lane_full;
  // A Pipeline may serve several tenants. If it stalls, its memory is attributed to the tenant of
  // its latest charged reply.
  if (completion.memory != nullptr) tenant_ = completion.memory->tenant();
  if (phase_ == Phase::kAttaching) {
    if (!completion.reply.ok()) return completion.reply.error;
    phase_ = Phase::kOpen;
    attachment_ = std::get<model::SessionResult>(completion.reply.result).attachment;
    last_revision_ = completion.reply.revision;
    AddResponse({last_revision_, completion.stream_revision});
    return {};
  }
  CHECK(!operations_.empty());
  CHECK(!operations_.front().refused);
  Answer(operations_.front(), completion);
  operations_.pop_front();
  AnswerRefused();
  return {};
}

// Answers the operations at the front that were refused here. They keep their place in the order,
// too.
void PipelineCall::AnswerRefused() {
  while (!ending() && !operations_.empty() && operations_.front().refused) {
    const Operation operation = std::move(operations_.front());
    operations_.pop_front();
    io::Completion completion;
    completion.reply = model::Reply::Failure(*operation.refused);
    completion.reply.revision = last_revision_;
    Answer(operation, completion);
  }
}

void PipelineCall::Answer(const Operation& operation, const io::Completion& completion) {
  const Reason reason = completion.reply.error.reason;
  CountOperation(operation.began, completion.reply.error);
  const bool session_over = reason == Reason::kSessionMoved || reason == Reason::kSessionExpired;
  if (caller_.header.session && session_over) return EndWithStatus(ToStatus(completion.reply));

  last_revision_ = std::max(last_revision_, completion.reply.revision);
  // The first message of a Pipeline with a session has no results.
  if (responses_.empty() || responses_.back().results.empty()) {
    AddResponse({});
    responses_.back().results.text()->reserve(UsualResultBytes(operations_.size()));
  }
  base::Rope& results = responses_.back().results;
  const base::Rope::Mark start = results.end();
  const size_t before = results.size();
  AppendResult(completion.reply, operation.shape, root(), &results);
  response_bytes_ += results.size() - before;
  if (before > 0 && kResponseHeaderBytesMax + results.size() > model::kWatchMessageBytesMax) {
    AddResponse({.results = results.Split(start)});
  }
  Response& last = responses_.back();
  if (completion.memory != nullptr) last.results.KeepUntilSent(completion.memory);
  last.revision = last_revision_;
  last.stream_revision = std::max(last.stream_revision, completion.stream_revision);
}

void PipelineCall::AddResponse(Response response) {
  responses_.push_back(std::move(response));
  response_bytes_ += kResponseHeaderBytesMax;
}

Buffer PipelineCall::NextResponse() {
  if (responses_.empty()) return nullptr;
  Response& response = responses_.front();
  v1::ResponseHeader header;
  WriteHeader(response.revision, response.stream_revision, &header);
  base::Rope head;
  AppendHeader(header, &head);
  Buffer bytes = RopeToBuffer(*head.text(), &response.results);
  written_bytes_ = kResponseHeaderBytesMax + response.results.size();
  responses_.pop_front();
  return bytes;
}

}  // namespace pando::api
