#include "cli/pipeline.h"

#include <condition_variable>
#include <cstdint>
#include <deque>
#include <memory>
#include <mutex>
#include <thread>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "cli/server_error.h"

namespace pando::cli {
namespace {

constexpr size_t kOutstandingMax = 2'048;
constexpr size_t kOutstandingBytesMax = 16 << 20;
// Maximum size of a message. Smaller messages are sent if there are no more operations.
constexpr int kBatchOperations = 256;
constexpr size_t kBatchBytes = 256 << 10;

using Rpc = grpc::ClientReaderWriter<v1::PipelineRequest, v1::PipelineResponse>;

// Reads the responses of a stream on a separate thread, so that flow control cannot cause a
// deadlock. Its memory is limited by the number of unanswered operations.
class ResponseReader {
 public:
  explicit ResponseReader(Rpc* rpc) : thread_([this, rpc] { Run(rpc); }) {}
  ~ResponseReader() { thread_.join(); }

  // Returns the responses received so far, and waits for one if `wait`. Returns false if the stream
  // has ended, and these are the last.
  bool Take(bool wait, std::vector<v1::PipelineResponse>* responses) {
    std::unique_lock lock(mutex_);
    if (wait) changed_.wait(lock, [this] { return ended_ || !responses_.empty(); });
    responses->clear();
    responses->swap(responses_);
    return !ended_;
  }

 private:
  void Run(Rpc* rpc) {
    v1::PipelineResponse response;
    while (rpc->Read(&response)) {
      const std::lock_guard lock(mutex_);
      responses_.push_back(std::move(response));
      changed_.notify_one();
    }
    const std::lock_guard lock(mutex_);
    ended_ = true;
    changed_.notify_one();
  }

  std::mutex mutex_;
  std::condition_variable changed_;
  std::vector<v1::PipelineResponse> responses_;  // guarded by mutex_
  bool ended_ = false;                           // guarded by mutex_
  std::thread thread_;
};

// Keeps unanswered operations, to send them again on the next stream.
class Pipeline {
 public:
  Pipeline(Connection* connection, const PipelineTraffic& traffic)
      : connection_(*connection), traffic_(traffic) {}

  absl::Status Run() {
    const absl::Status called = connection_.Call(
        CallKind::kStream, [this](const Server& server, grpc::ClientContext* context) {
          return RunStream(server, context);
        });
    return failure_.ok() ? called : failure_;
  }

 private:
  // Whether to continue on the current stream.
  enum class Step { kGoOn, kStreamBroken, kFailed };

  struct Outstanding {
    v1::PipelineOperation operation;
    size_t bytes;
  };

  // Returns OK if all operations are done or `failure_` is set, else the error of the stream.
  grpc::Status RunStream(const Server& server, grpc::ClientContext* context) {
    sent_ = 0;
    first_message_ = true;
    trouble_ = grpc::Status::OK;
    const std::unique_ptr<Rpc> rpc = server.tree->Pipeline(context);
    Step step = Step::kGoOn;
    {
      ResponseReader reader(rpc.get());
      bool done = false;
      while (step == Step::kGoOn && !done) {
        Fill();
        if (!Send(rpc.get())) {
          step = Step::kStreamBroken;
        } else if (outstanding_.empty()) {
          done = true;
        } else {
          step = TakeResults(&reader);
        }
      }
      if (done) {
        rpc->WritesDone();
      } else if (step == Step::kFailed || !trouble_.ok()) {
        // Not a stream that has ended by itself: CANCELLED would hide the server's reason.
        context->TryCancel();
      }
    }
    const grpc::Status finished = rpc->Finish();
    if (step != Step::kStreamBroken) return grpc::Status::OK;
    if (!trouble_.ok()) return trouble_;
    if (!finished.ok()) return finished;
    return {grpc::StatusCode::UNAVAILABLE, "the server ended the stream"};
  }

  // Gets new operations, up to the limit.
  void Fill() {
    while (outstanding_.size() < kOutstandingMax && outstanding_bytes_ < kOutstandingBytesMax) {
      std::optional<v1::PipelineOperation> operation = traffic_.next();
      if (!operation) return;
      operation->set_request_id(++last_id_);
      const size_t bytes = operation->ByteSizeLong();
      outstanding_bytes_ += bytes;
      outstanding_.push_back({*std::move(operation), bytes});
    }
  }

  // Sends all operations that were not sent on this stream yet. Returns false if the stream is
  // broken.
  bool Send(Rpc* rpc) {
    while (sent_ < outstanding_.size()) {
      v1::PipelineRequest request;
      if (traffic_.reads) {
        connection_.PrepareRead(request.mutable_header());
      } else {
        connection_.Prepare(request.mutable_header());
      }
      // The cluster may be learnt from this very stream, but only its first message can name it.
      if (!std::exchange(first_message_, false)) request.mutable_header()->clear_cluster_id();
      size_t bytes = 0;
      while (sent_ < outstanding_.size() && request.operations_size() < kBatchOperations) {
        const Outstanding& next = outstanding_[sent_];
        if (request.operations_size() > 0 && bytes + next.bytes > kBatchBytes) break;
        *request.add_operations() = next.operation;
        bytes += next.bytes;
        ++sent_;
      }
      if (!rpc->Write(request)) return false;
    }
    return true;
  }

  // Waits for results and passes them on.
  Step TakeResults(ResponseReader* reader) {
    std::vector<v1::PipelineResponse> responses;
    const bool more = reader->Take(/*wait=*/true, &responses);
    for (const v1::PipelineResponse& response : responses) {
      connection_.OnResponseHeader(response.header());
      for (const v1::PipelineResult& result : response.results()) {
        const Step step = TakeResult(result);
        if (step != Step::kGoOn) return step;
      }
    }
    return more || outstanding_.empty() ? Step::kGoOn : Step::kStreamBroken;
  }

  Step TakeResult(const v1::PipelineResult& result) {
    if (sent_ == 0 || result.request_id() != outstanding_.front().operation.request_id()) {
      failure_ = absl::InternalError(
          absl::StrCat("the server answered operation ", result.request_id(), " out of order"));
      return Step::kFailed;
    }
    if (result.has_error()) {
      const ServerError error = ErrorOf(result.error());
      if (Classify(error) != ErrorClass::kRefused) {
        trouble_ = {grpc::StatusCode::UNAVAILABLE, Describe(error)};
        return Step::kStreamBroken;
      }
    }
    // Only now, because a server that returns nothing but temporary errors must run into the
    // timeout.
    connection_.ResetTimeout();
    const Outstanding answered = std::move(outstanding_.front());
    outstanding_.pop_front();
    outstanding_bytes_ -= answered.bytes;
    --sent_;
    failure_ = traffic_.on_result(answered.operation, result);
    return failure_.ok() ? Step::kGoOn : Step::kFailed;
  }

  Connection& connection_;
  const PipelineTraffic& traffic_;
  std::deque<Outstanding> outstanding_;
  size_t outstanding_bytes_ = 0;
  size_t sent_ = 0;  // number of operations at the front of outstanding_ sent on this stream
  bool first_message_ = true;  // nothing was sent on this stream
  int64_t last_id_ = 0;
  grpc::Status trouble_;  // temporary error of an operation
  absl::Status failure_;
};

}  // namespace

absl::Status RunPipeline(Connection* connection, const PipelineTraffic& traffic) {
  return Pipeline(connection, traffic).Run();
}

}  // namespace pando::cli
