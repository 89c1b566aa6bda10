// The workloads for the native API: from the bytes of a Pipeline's request to those of its
// response. Excludes gRPC, which has its own threads.
#include <memory>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "acl/scheme.h"
#include "api/arena_message.h"
#include "api/from_proto.h"
#include "api/message_parts.h"
#include "api/tree_response.h"
#include "base/check.h"
#include "base/rng.h"
#include "io/client.h"
#include "model/path.h"
#include "pando/v1/tree.pb.h"
#include "server.h"
#include "workload.h"

namespace pando::guard {
namespace {

class Pipeline : public io::Egress,
                 public io::ReplySink,
                 public std::enable_shared_from_this<Pipeline> {
 public:
  Pipeline() : server_(this) {}

  void Exchange(const std::string& request) {
    const auto message = std::make_unique<api::ArenaMessage<v1::PipelineRequest>>();
    size_t parts_bytes = 0;
    CHECK(parts_.Measure(v1::PipelineRequest::descriptor(), request, &parts_bytes).ok());
    CHECK((*message)->ParseFromString(request));
    io::RequestBatch batch;
    batch.sink = shared_from_this();
    batch.lane = kLane;
    batch.bytes = request.size();
    batch.requests.reserve(kRequestsInTurn);
    for (v1::PipelineOperation& operation : *(*message)->mutable_operations()) {
      shapes_.push_back(api::ShapeOf(operation));
      io::Request& one = batch.requests.emplace_back();
      CHECK(api::FromProto(std::move(operation), model::kMiB, &one).ok());
      if (auto* query = std::get_if<model::Query>(&one.body)) query->identities = identities_;
      if (auto* command = std::get_if<model::Command>(&one.body)) command->identities = identities_;
    }
    CHECK(server_.inbox()->TryPost(std::move(batch)));
    results_.text()->reserve(api::UsualResultBytes(shapes_.size()));
    server_.Run();
    CHECK(shapes_.size() == std::exchange(answered_, 0));
    shapes_.clear();
    CHECK(!std::exchange(results_, {}).empty());
  }

  // io::Egress
  void Send(std::vector<Batch> batches) override {
    for (Batch& batch : batches) batch.sink->Deliver(std::move(batch.completions));
  }
  // io::ReplySink
  void Deliver(std::vector<io::Completion> completions) override {
    for (const io::Completion& completion : completions) {
      CHECK(completion.reply.ok());
      if (completion.lane_full) server_.inbox()->Post(io::LaneDrained{kLane});
      api::AppendResult(completion.reply, shapes_.at(answered_++), nullptr, &results_);
    }
  }

 private:
  static constexpr model::LaneId kLane{1};

  const model::Identities identities_ = {acl::kAnyone, {acl::kIpScheme, "10.0.0.1"}};
  api::MessageParts parts_;
  std::vector<api::Shape> shapes_;
  size_t answered_ = 0;
  base::Rope results_;
  Server server_;
};

// `fill(path, operation)` sets the operation for a node.
template <class Fill>
Workload MakePipeline(Fill fill) {
  const auto rng = std::make_shared<base::Rng>(1);
  std::vector<std::string> requests(64);
  for (std::string& bytes : requests) {
    v1::PipelineRequest request;
    for (size_t i = 0; i < kRequestsInTurn; ++i) {
      fill(PathOf(rng->Below(kNodes)), request.add_operations());
    }
    bytes = request.SerializeAsString();
  }
  const auto pipeline = std::make_shared<Pipeline>();
  size_t next = 0;
  return {.turn = [pipeline, requests = std::move(requests),
                   next]() mutable { pipeline->Exchange(requests[next++ % requests.size()]); },
          .operations = kRequestsInTurn};
}

}  // namespace

Workload MakeSet() {
  return MakePipeline([](const std::string& path, v1::PipelineOperation* operation) {
    operation->mutable_set()->set_path(path);
    operation->mutable_set()->set_data(std::string(kValueBytes, 'e'));
  });
}

Workload MakeMulti() {
  base::Rng rng(2);
  return MakePipeline([&rng](const std::string&, v1::PipelineOperation* operation) {
    for (int i = 0; i < 10; ++i) {
      auto* const set = operation->mutable_transact()->add_then_operations()->mutable_set();
      set->set_path(PathOf(rng.Below(kNodes)));
      set->set_data(std::string(kValueBytes, 'e'));
    }
  });
}

Workload MakeGet() {
  return MakePipeline([](const std::string& path, v1::PipelineOperation* operation) {
    operation->mutable_get()->set_path(path);
  });
}

Workload MakeList() {
  return MakePipeline([](const std::string& path, v1::PipelineOperation* operation) {
    operation->mutable_list()->set_path(std::string(model::ParentPath(path)));
    operation->mutable_list()->set_page_size(100);
  });
}

}  // namespace pando::guard
