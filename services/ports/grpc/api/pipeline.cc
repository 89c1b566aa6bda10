#include "api/pipeline.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "api/errors.h"
#include "api/raw.h"
#include "base/check.h"
#include "model/limits.h"

namespace pando::api {
namespace {

using model::Error;
using model::Reason;

// Space in a message for its header, and for the encoding of a result in addition to its own size.
constexpr size_t kResponseHeaderBytesMax = 256;
constexpr size_t kResultFramingBytesMax = 8;

// Limit of unread responses. Above it, no more requests are read.
constexpr size_t kUnreadBytesMax = model::kWatchMessageBytesMax;

// A parsed message keeps its memory for the next one, up to this size.
constexpr size_t kSpareMessageBytesMax = 256 * model::kKiB;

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
  if (!ok) {
    input_end_ = grpc::Status::OK;
  } else if (const Error error = ParseMessage(&input_, &message_); !error.ok()) {
    input_end_ = ToStatus(error);
  }
  message_bytes_ = input_end_ ? 0 : message_.ByteSizeLong();
  if (!input_end_ && call_.root() != nullptr) {
    if (const Error error = call_.ResolveRoot(&message_); !error.ok()) input_end_ = ToStatus(error);
  }
  held_ = !input_end_;
  Proceed();
}

void PipelineCall::OnWriteDone(bool ok) {
  CHECK(writing_);
  writing_ = false;
  response_bytes_ -= responses_.front().bytes;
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
  if (!writing_ && !broken_ && !responses_.empty()) {
    writing_ = true;
    call_.StripRoot(&responses_.front().message);
    StartWrite(&responses_.front().message);
  }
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
    const auto count = static_cast<size_t>(message_.operations_size());
    if (operations_.size() + count > model::kLaneOutstandingMax) return;
    translated_ = Translate();
    if (!std::exchange(has_operations_, true)) {
      translated_->batch.from_new_connection = call_.IsFirstOfItsConnection();
    }
    if (translated_->batch.bytes > kSpareMessageBytesMax) v1::PipelineRequest().Swap(&message_);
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
  const auto count = static_cast<size_t>(message_.operations_size());
  Translated out;
  // Each request has a copy of the caller's identities.
  out.batch.bytes = (call_.root() == nullptr ? message_bytes_ : message_.ByteSizeLong()) +
                    count * IdentityBytes(caller_.identities);
  out.batch.requests.reserve(count);
  out.operations.resize(count);
  const base::Instant now = server_->options().now();
  for (size_t i = 0; i < count; ++i) {
    const v1::PipelineOperation& in = message_.operations(static_cast<int>(i));
    std::variant<model::CommandBody, model::QueryBody> body;
    Error error = FromProto(in, server_->options().value_bytes_max, &body);
    out.operations[i].shape = ShapeOf(in);
    out.operations[i].began = now;
    if (!error.ok()) {
      out.operations[i].refused = std::move(error);
      continue;
    }
    caller_.header.request = model::RequestId(static_cast<uint64_t>(in.request_id()));
    out.batch.requests.push_back(MakeRequest(std::move(body), in.has_sync()));
  }
  return out;
}

// Checks the header of the held message, and stores it in caller_ if it is valid.
Error PipelineCall::CheckHeader() {
  const v1::RequestHeader& in = message_.header();
  if (static_cast<size_t>(message_.operations_size()) > model::kPipelineOperationsPerMessageMax ||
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

io::Request PipelineCall::MakeRequest(std::variant<model::CommandBody, model::QueryBody> body,
                                      bool sync) {
  if (auto* query = std::get_if<model::QueryBody>(&body)) {
    io::Request request = MakeQuery(caller_, base::kNever, std::move(*query));
    if (sync) request.consistency = io::Consistency::kLinearizable;
    return request;
  }
  io::Request request =
      MakeCommand(*server_, caller_, base::kNever, std::move(std::get<model::CommandBody>(body)));
  std::get<model::Command>(request.body).attachment = attachment_;
  return request;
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
    const Operation operation = std::move(operations_.front());
    operations_.pop_front();
    CHECK(!operation.refused);
    Answer(operation, completion);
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
  server_->WriteHeader(completion.reply.revision, completion.stream_revision,
                       ResponseFor(0)->mutable_header());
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
  v1::PipelineResult result;
  ToProto(completion.reply, operation.shape, &result);
  v1::PipelineResponse* response = ResponseFor(result.ByteSizeLong() + kResultFramingBytesMax);
  const model::Revision stream_revision(
      static_cast<uint64_t>(response->header().stream_revision()));
  server_->WriteHeader(last_revision_, std::max(stream_revision, completion.stream_revision),
                       response->mutable_header());
  *response->add_results() = std::move(result);
}

// Returns the last response if it has room for `bytes` and is not being written, else a new one.
v1::PipelineResponse* PipelineCall::ResponseFor(size_t bytes) {
  const bool none = responses_.size() == (writing_ ? 1u : 0u);
  // The first message of a Pipeline with a session has no results.
  const bool closed = !none && responses_.back().message.results().empty();
  const bool full = !none && responses_.back().bytes + bytes > model::kWatchMessageBytesMax;
  if (none || closed || full) {
    responses_.emplace_back().bytes = kResponseHeaderBytesMax;
    response_bytes_ += kResponseHeaderBytesMax;
  }
  responses_.back().bytes += bytes;
  response_bytes_ += bytes;
  return &responses_.back().message;
}

}  // namespace pando::api
