#include "api/pipeline.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "api/errors.h"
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

size_t IdentityBytes(const std::vector<model::Identity>& identities) {
  size_t bytes = 0;
  for (const model::Identity& identity : identities) bytes += identity.id.size();
  return bytes;
}

}  // namespace

std::shared_ptr<Reactor> PipelineCall::Start(ServerState* server, CallContext* context) {
  const auto call = std::make_shared<PipelineCall>(
      Call(server, MethodOf("TreeService/Pipeline"), *context, nullptr));
  call->Proceed();
  server->AddStream(call);
  return call;
}

PipelineCall::PipelineCall(const Call& call)
    : server_(call.server()), call_(call), lane_(server_->NextId()) {}

// --- Reactions --------------------------------------------------------------------------------

void PipelineCall::OnReadDone(bool ok) {
  CHECK(reading_);
  reading_ = false;
  message_ = std::make_unique<ArenaMessage<v1::PipelineRequest>>();
  if (!ok) {
    input_end_ = grpc::Status::OK;
  } else if (const Error error = ParseMessage(&input_, message_->get()); !error.ok()) {
    input_end_ = ToStatus(error);
  }
  message_bytes_ = input_end_ ? 0 : (*message_)->ByteSizeLong();
  if (!input_end_ && call_.root() != nullptr) {
    if (const Error error = call_.ResolveRoot(message_->get()); !error.ok())
      input_end_ = ToStatus(error);
  }
  held_ = !input_end_;
  Proceed();
}

void PipelineCall::OnWriteDone(bool ok) {
  CHECK(writing_);
  writing_ = false;
  response_bytes_ -= kResponseHeaderBytesMax + responses_.front().results.size();
  responses_.pop_front();
  if (!ok) broken_ = true;
  Proceed();
}

void PipelineCall::OnCancel() {
  broken_ = true;
  EndWith(grpc::Status::CANCELLED);
  Proceed();
}

void PipelineCall::GoAway() {
  going_away_ = true;
  Proceed();
}

// Does not wait for the operations in flight, which this server may never answer.
void PipelineCall::OnNotServing() {
  EndWith(NotServing());
  Proceed();
}

void PipelineCall::OnDone() {
  server_->RemoveStream(this);
  server_->loop()->Abandon(this);
  server_->inbox()->Post(io::LaneClosed{lane_});
}

void PipelineCall::Pump() {
  inbox_full_ = false;
  Proceed();
}

void PipelineCall::EndWith(grpc::Status status) {
  if (!final_status_) final_status_ = std::move(status);
}

void PipelineCall::Proceed() {
  if (finished()) return;
  if (going_away_) held_ = false;  // the operations were not started, so they can be dropped
  if (held_ && !final_status_) PostHeldMessage();
  if (!final_status_ && operations_.empty() && !held_ && phase_ != Phase::kAttaching) {
    if (input_end_) EndWith(*input_end_);
    if (going_away_) EndWith(GoingAway());
  }
  if (!writing_ && !broken_ && !responses_.empty()) WriteFirstResponse();
  if (broken_) EndWith(grpc::Status::CANCELLED);
  if (final_status_ && !writing_ && (responses_.empty() || broken_)) {
    Finish(*final_status_);
    return;
  }
  if (lane_full_ && response_bytes_ <= kUnreadBytesMax) {
    lane_full_ = false;
    server_->inbox()->Post(io::LaneDrained{lane_});
  }
  if (!final_status_ && !held_ && !reading_ && !input_end_ && !going_away_ &&
      phase_ != Phase::kAttaching && response_bytes_ <= kUnreadBytesMax) {
    reading_ = true;
    StartRead(&input_);
  }
}

// --- To the core ------------------------------------------------------------------------------

void PipelineCall::PostHeldMessage() {
  if (inbox_full_ || phase_ == Phase::kAttaching) return;
  if (!translated_) {
    if (Error error = CheckHeader(); !error.ok()) return EndWith(ToStatus(error));
    if (phase_ == Phase::kFirst) {
      if (caller_.header.session) return Attach();
      phase_ = Phase::kOpen;
    }
    const auto count = static_cast<size_t>((*message_)->operations_size());
    if (operations_.size() + count > model::kLaneOutstandingMax) return;
    translated_ = Translate();
    if (!std::exchange(has_operations_, true)) {
      translated_->batch.from_new_connection = call_.IsFirstOfItsConnection();
    }
    message_.reset();
  } else {
    // The time for a write begins when the inbox takes it.
    const base::Instant deadline = server_->options().now() + kWriteDeadline;
    for (io::Request& request : translated_->batch.requests) {
      if (request.deadline != base::kNever) request.deadline = deadline;
    }
  }
  if (!translated_->batch.requests.empty() && !Post(&translated_->batch)) return;
  held_ = false;
  std::move(translated_->operations.begin(), translated_->operations.end(),
            std::back_inserter(operations_));
  translated_.reset();
  AnswerRefused();
}

PipelineCall::Translated PipelineCall::Translate() {
  const auto count = static_cast<size_t>((*message_)->operations_size());
  Translated out;
  // Each request has a copy of the caller's identities.
  out.batch.bytes = (call_.root() == nullptr ? message_bytes_ : (*message_)->ByteSizeLong()) +
                    count * IdentityBytes(caller_.identities);
  out.batch.requests.reserve(count);
  out.operations.reserve(count);
  const base::Instant now = server_->options().now();
  for (v1::PipelineOperation& in : *(*message_)->mutable_operations()) {
    Operation& operation = out.operations.emplace_back(base::InPlace([&] {
      return Operation{ShapeOf(in), now};
    }));
    caller_.header.request = model::RequestId(static_cast<uint64_t>(in.request_id()));
    io::Request& request = out.batch.requests.emplace_back();
    if (Error error = FromProto(std::move(in), server_->options().value_bytes_max, &request);
        !error.ok()) {
      operation.refused = std::make_unique<Error>(std::move(error));
      out.batch.requests.pop_back();
      continue;
    }
    auto* const command = std::get_if<model::Command>(&request.body);
    FillIn(*server_, caller_, command != nullptr ? now + kWriteDeadline : base::kNever, &request);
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
          model::kPipelineOperationsPerMessageMax ||
      message_bytes_ > model::kCommandBytesMax) {
    return {.reason = Reason::kTooLarge,
            .detail = absl::StrCat("a message of a Pipeline may have at most ",
                                   model::kPipelineOperationsPerMessageMax, " operations and ",
                                   model::kCommandBytesMax, " bytes")};
  }
  if (in.request_id() != 0) {
    return InvalidArgument(
        "header.request_id must be 0 in a Pipeline: set each operation's request_id");
  }
  if (phase_ == Phase::kFirst) {
    caller_ = {};
    first_cluster_ = in.cluster_id();
    return call_.Authorize(in, &caller_);
  }
  return call_.ReadLaterHeader(in, first_cluster_, &caller_.header);
}

void PipelineCall::Attach() {
  io::RequestBatch batch;
  batch.requests.push_back(
      MakeCommand(*server_, caller_, base::kNever, model::AttachSession{caller_.header.session}));
  if (Post(&batch)) phase_ = Phase::kAttaching;
}

bool PipelineCall::Post(io::RequestBatch* batch) {
  batch->sink = shared_from_this();
  batch->lane = lane_;
  const bool posted = server_->loop()->TryPost(std::move(*batch), weak_from_this());
  batch->sink = nullptr;  // a batch that is kept must not keep this call
  inbox_full_ = !posted;
  return posted;
}

// --- From the core ----------------------------------------------------------------------------

void PipelineCall::Deliver(std::vector<io::Completion> completions) {
  for (const io::Completion& completion : completions) {
    if (final_status_) break;
    lane_full_ |= completion.lane_full;
    // The rest waits in the lane for a client that does not read, which must not block others.
    if (completion.lane_full) server_->loop()->Abandon(this);
    if (phase_ == Phase::kAttaching) {
      OnAttached(completion);
      continue;
    }
    CHECK(!operations_.empty());
    CHECK(!operations_.front().refused);
    Answer(operations_.front(), completion);
    operations_.pop_front();
    AnswerRefused();
  }
  Proceed();
}

void PipelineCall::OnAttached(const io::Completion& completion) {
  const auto* result = std::get_if<model::SessionResult>(&completion.reply.result);
  if (!completion.reply.ok()) return EndWith(ToStatus(completion.reply));
  CHECK(result != nullptr);
  phase_ = Phase::kOpen;
  attachment_ = result->attachment;
  last_revision_ = completion.reply.revision;
  AddResponse({last_revision_, completion.stream_revision});
}

// Answers the operations at the front that were refused here. They keep their place in the order,
// too.
void PipelineCall::AnswerRefused() {
  while (!final_status_ && !operations_.empty() && operations_.front().refused) {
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
  call_.RecordResult(operation.began, completion.reply.error);
  const bool session_over = reason == Reason::kSessionMoved || reason == Reason::kSessionExpired;
  if (caller_.header.session && session_over) return EndWith(ToStatus(completion.reply));

  last_revision_ = std::max(last_revision_, completion.reply.revision);
  // The first message of a Pipeline with a session has no results.
  if (responses_.size() == (writing_ ? 1u : 0u) || responses_.back().results.empty()) {
    AddResponse({});
    responses_.back().results.reserve(UsualResultBytes(operations_.size()));
  }
  std::string& results = responses_.back().results;
  const size_t before = results.size();
  AppendResult(completion.reply, operation.shape, call_.root(), &results);
  response_bytes_ += results.size() - before;
  if (before > 0 && kResponseHeaderBytesMax + results.size() > model::kWatchMessageBytesMax) {
    AddResponse({.results = results.substr(before)});
    results.resize(before);
    results.shrink_to_fit();
  }
  Response& last = responses_.back();
  last.revision = last_revision_;
  last.stream_revision = std::max(last.stream_revision, completion.stream_revision);
}

void PipelineCall::AddResponse(Response response) {
  responses_.push_back(std::move(response));
  response_bytes_ += kResponseHeaderBytesMax;
}

void PipelineCall::WriteFirstResponse() {
  const Response& response = responses_.front();
  v1::ResponseHeader header;
  server_->WriteHeader(response.revision, response.stream_revision, &header);
  std::string head;
  AppendHeader(header, &head);
  writing_ = true;
  StartWrite(CopyToBuffer(head, response.results));
}

}  // namespace pando::api
