// What happens to open calls when a server stops serving, and to streams that nobody reads.
#include <google/protobuf/wrappers.pb.h>
#include <gtest/gtest.h>

#include <list>
#include <memory>
#include <string>
#include <thread>
#include <utility>

#include "api/testing/loopback.h"
#include "pando/v1/election.grpc.pb.h"

namespace pando::api {
namespace {

class NotServingServer : public Loopback {
 protected:
  // Returns a Pipeline with one operation, which `*batch` has and the core has not answered.
  auto BusyPipeline(io::RequestBatch* batch) {
    auto stream = tree_->Pipeline(NewContext());
    v1::PipelineRequest request;
    request.add_operations()->mutable_get()->set_path("/a");
    EXPECT_TRUE(stream->Write(request));
    *batch = NextRequests();
    return stream;
  }
  grpc::ClientContext* NewContext() {
    grpc::ClientContext* context = &contexts_.emplace_back();
    context->set_deadline(std::chrono::system_clock::now() + std::chrono::seconds(30));
    return context;
  }

  std::list<grpc::ClientContext> contexts_;
};

TEST_F(NotServingServer, EndsTheStreamsThatKeepAClientAtIt) {
  io::RequestBatch unanswered;
  const auto pipeline = BusyPipeline(&unanswered);

  const auto keep_alive = sessions_->KeepAlive(NewContext());
  v1::KeepAliveRequest beat;
  beat.mutable_header()->set_session_id(1);
  ASSERT_TRUE(keep_alive->Write(beat));
  NextRequests();

  v1::LockRequest lock;
  lock.mutable_header()->set_session_id(1);
  lock.set_name("/lock");
  v1::LockResponse locked;
  auto waiting = Async([&, context = NewContext()] {
    return v1::LockService::NewStub(channel_)->Lock(context, lock, &locked);
  });
  NextRequests();

  v1::ObserveRequest observe;
  observe.set_name("/election");
  const auto observer = v1::ElectionService::NewStub(channel_)->Observe(NewContext(), observe);
  Next<io::MultiplexedOpen>();
  NextRequests();

  server_->SetServing(false);
  EXPECT_EQ(pipeline->Finish().error_code(), grpc::UNAVAILABLE);
  EXPECT_EQ(keep_alive->Finish().error_code(), grpc::UNAVAILABLE);
  EXPECT_EQ(waiting.get().error_code(), grpc::UNAVAILABLE);
  EXPECT_EQ(observer->Finish().error_code(), grpc::UNAVAILABLE);
  Answer(unanswered, {Ok(1)});  // dropped
}

TEST_F(NotServingServer, LeavesNewCallsToTheCore) {
  server_->SetServing(false);
  v1::GetRequest get;
  get.set_path("/a");
  v1::GetResponse got;
  auto status = Async([&, context = NewContext()] { return tree_->Get(context, get, &got); });
  Answer(NextRequests(), {Ok(1)});
  EXPECT_TRUE(status.get().ok());

  io::RequestBatch batch;
  const auto pipeline = BusyPipeline(&batch);
  server_->SetServing(false);  // no change
  Answer(batch, {Ok(1)});
  v1::PipelineResponse response;
  EXPECT_TRUE(pipeline->Read(&response));
  pipeline->WritesDone();
  EXPECT_TRUE(pipeline->Finish().ok());
}

TEST_F(NotServingServer, AnswersWhatIsUnderWayWhenItShutsDown) {
  io::RequestBatch batch;
  const auto pipeline = BusyPipeline(&batch);
  server_->BeginShutdown();
  server_->SetServing(true);
  server_->SetServing(false);
  Answer(batch, {Ok(1)});
  v1::PipelineResponse response;
  EXPECT_TRUE(pipeline->Read(&response));
  pipeline->WritesDone();
  EXPECT_TRUE(pipeline->Finish().ok());
}

TEST_F(NotServingServer, HealthWatchFollowsInBothDirections) {
  // The messages of the health service have one field each, with the number 1, as these have.
  using Status = google::protobuf::Int32Value;
  const std::unique_ptr<grpc::ClientReader<Status>> watch(
      grpc::internal::ClientReaderFactory<Status>::Create(
          channel_.get(),
          {"/grpc.health.v1.Health/Watch", grpc::internal::RpcMethod::SERVER_STREAMING},
          NewContext(), google::protobuf::StringValue()));
  const auto next = [&] {
    Status status;
    EXPECT_TRUE(watch->Read(&status));
    return status.value();
  };
  constexpr int kServing = 1;
  constexpr int kNotServing = 2;
  EXPECT_EQ(next(), kServing);
  server_->SetServing(false);
  EXPECT_EQ(next(), kNotServing);
  server_->SetServing(true);
  EXPECT_EQ(next(), kServing);
  server_->BeginShutdown();
  EXPECT_EQ(next(), kNotServing);
  server_->Shutdown(std::chrono::seconds(30));
  EXPECT_EQ(watch->Finish().error_code(), grpc::UNAVAILABLE);
  server_.reset();
}

}  // namespace
}  // namespace pando::api
