#include "pipeline.h"

#include <utility>

#include "absl/strings/str_cat.h"

namespace pando::client {
namespace {

// Returns true if the same operation can succeed later, on this or another server.
bool ShouldResend(const absl::Status& error) {
  switch (ReasonOf(error)) {
    case Reason::kNoLeader:
    case Reason::kBehind:
    case Reason::kOverloaded:
    case Reason::kTimeout:
      return true;
    default:
      return false;
  }
}

}  // namespace

Pipeline::Pipeline(const std::shared_ptr<grpc::Channel>& channel, Loop* loop, Lease* lease,
                   Backlog* backlog, SilenceLimit* silence, Handlers handlers)
    : loop_(loop),
      lease_(lease),
      backlog_(backlog),
      silence_limit_(silence),
      handlers_(std::move(handlers)) {
  // Without a session there is nothing to attach.
  greeted_ = attached_ = lease_->id() == 0;
  using Call = grpc::ClientAsyncReaderWriter<v1::PipelineRequest, v1::PipelineResponse>;
  using PipelineStream = Stream<Call, v1::PipelineResponse>;
  stream_ = std::make_shared<PipelineStream>(
      loop, PipelineStream::Handlers{
                .message = [this](v1::PipelineResponse response) { Receive(std::move(response)); },
                .end = [this](absl::Status why) { handlers_.end(std::move(why)); },
                .writable = [this] { Send(); }});
  lease_->Sign(stream_->context());
  stream_->Start(
      v1::TreeService::Stub(channel).PrepareAsyncPipeline(stream_->context(), loop->queue()));
}

void Pipeline::Serve() {
  serving_ = true;
  Send();
}

void Pipeline::Send() {
  if (!stream_->is_writable()) return;
  v1::PipelineRequest request;
  if (!std::exchange(greeted_, true)) {
    *request.mutable_header() = lease_->Header();
    stream_->Write(request);
    return;
  }
  if (!serving_) return;
  if (!unsent_probes_.empty()) return SendProbe();
  const Backlog::Operations operations = backlog_->Take();
  if (operations.empty()) return;
  *request.mutable_header() = lease_->Header();
  if (lease_->id() != 0) {
    request.mutable_header()->set_first_outstanding_request_id(backlog_->first_outstanding());
  } else if (std::exchange(has_sent_, true)) {
    // The cluster may be learnt from this very stream, but only its first message can name it.
    request.mutable_header()->clear_cluster_id();
  }
  request.mutable_header()->set_consistency(operations.front()->consistency);
  // Lent to the request without a copy: Write serialises at once, and the operations may have to be
  // sent again.
  for (const auto& operation : operations) {
    request.mutable_operations()->UnsafeArenaAddAllocated(&operation->message);
  }
  stream_->Write(request);
  while (request.operations_size() > 0) request.mutable_operations()->UnsafeArenaReleaseLast();
  Await(std::ssize(operations));
}

void Pipeline::Probe(v1::PipelineOperation operation, OnProbed done) {
  unsent_probes_.push_back(std::move(operation));
  probe_callers_.push_back(std::move(done));
  Send();
}

void Pipeline::SendProbe() {
  v1::PipelineRequest request;
  *request.mutable_header() = lease_->Header();
  *request.add_operations() = std::move(unsent_probes_.front());
  unsent_probes_.pop_front();
  stream_->Write(request);
  Await(1);
}

void Pipeline::AnswerProbes(v1::PipelineResponse* response) {
  auto& results = *response->mutable_results();
  for (auto result = results.begin(); result != results.end() && awaits_probe();) {
    if (result->request_id() != 0) {
      ++result;
      continue;
    }
    OnProbed done = std::move(probe_callers_.front());
    probe_callers_.pop_front();
    done(*result);
    result = results.erase(result);
  }
}

void Pipeline::Await(int64_t count) {
  if (std::exchange(awaited_count_, awaited_count_ + count) == 0) LimitSilence();
}

void Pipeline::LimitSilence() {
  if (!serving_ || awaited_count_ <= 0) return silence_.Cancel();
  const std::chrono::milliseconds limit = silence_limit_->Of(lease_->timeout() / 2);
  AwaitAnswer(loop_, &silence_, limit, [this, limit] {
    silence_limit_->Double();
    handlers_.end(FellSilent(limit));
  });
}

void Pipeline::Receive(v1::PipelineResponse response) {
  if (std::exchange(attached_, true)) {
    awaited_count_ -= response.results_size();
    silence_limit_->Reset();
    AnswerProbes(&response);
    if (!response.results().empty()) {
      backlog_->Arrived(response.results().rbegin()->request_id());
      handlers_.response(std::move(response));
      Send();
    }
    // The handler may block, and that time must not count as the server's silence.
    LimitSilence();
  } else {
    lease_->OnResponseHeader(response.header());
    handlers_.attached();
  }
}

absl::Status Pipeline::Answer(v1::PipelineResponse response) {
  lease_->OnResponseHeader(response.header());
  absl::Status again;
  for (v1::PipelineResult& result : *response.mutable_results()) {
    const std::shared_ptr<Operation> operation = backlog_->Answered(result.request_id());
    if (operation == nullptr) {
      return NoServer(absl::StrCat("answer ", result.request_id(), " is out of order"));
    }
    if (result.has_error()) {
      if (absl::Status error = OperationFailure(result.error()); ShouldResend(error)) {
        backlog_->Keep(operation);
        // Without a session, operations are idempotent. So those behind it are repeated, too.
        if (lease_->id() == 0) return error;
        again = std::move(error);
        continue;
      }
    }
    const bool has_expired = result.error().reason() == v1::REASON_SESSION_EXPIRED;
    has_answered_ = true;
    v1::ResponseHeader header = response.header();
    header.set_revision(result.revision());
    operation->Finish(&result, header);
    if (has_expired && lease_->id() != 0) return Lost("the session is over");
  }
  return again;
}

void Pipeline::Cancel() {
  serving_ = false;
  silence_.Cancel();
  stream_->Cancel();
}

}  // namespace pando::client
