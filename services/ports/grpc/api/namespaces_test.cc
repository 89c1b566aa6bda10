// What the port itself does about namespaces: the shares of its limits.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <list>
#include <memory>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "acl/scheme.h"
#include "api/inspection_service.h"
#include "api/testing/loopback.h"
#include "io/shared_namespaces.h"

namespace pando::api {
namespace {

constexpr model::NamespaceId kSpaceA(1);
constexpr model::NamespaceId kSpaceB(2);

// Anyone is a member of /a and /b, and nobody of /closed.
void PublishThree(io::SharedNamespaces* shared) {
  const std::vector<model::NamespaceMember> all = {{acl::kAnyone, model::NamespaceRole::kWrite}};
  shared->Publish(std::make_shared<model::Namespaces>(
      model::Namespaces()
          .With({.id = kSpaceA, .path = "/a", .members = all})
          .With({.id = kSpaceB, .path = "/b", .members = all})
          .With({.id = model::NamespaceId(3), .path = "/closed"})));
}

class SharedServer : public Loopback {
 protected:
  SharedServer() {
    namespaces_ = std::make_unique<io::SharedNamespaces>();
    PublishThree(namespaces_.get());
    server_->Shutdown(std::chrono::seconds(0));
    Restart("127.0.0.1:0");
    // Each paused walk is charged 2 MiB.
    memory_->SetLimits({.buffer = 14 * model::kMiB});
    grpc::ChannelArguments small_window;
    small_window.SetInt(GRPC_ARG_HTTP2_BDP_PROBE, 0);
    tree_ = v1::TreeService::NewStub(
        grpc::CreateCustomChannel(address_, grpc::InsecureChannelCredentials(), small_window));
  }

  std::unique_ptr<grpc::ClientReader<v1::WatchResponse>> StartWatch(const std::string& path) {
    v1::WatchRequest request;
    request.add_targets()->set_path(path);
    request.mutable_targets(0)->set_kind(v1::WATCH_KIND_NODE);
    return tree_->Watch(&contexts_.emplace_back(), request);
  }

  std::unique_ptr<grpc::ClientReader<v1::WalkResponse>> PausedWalk(const std::string& path) {
    v1::WalkRequest request;
    request.set_path(path);
    auto reader = tree_->Walk(&contexts_.emplace_back(), request);
    model::Reply reply;
    reply.result = model::WalkResult{{{.path = path, .data = std::string(model::kMiB, 'x')}}};
    Answer(NextRequests(), {reply});
    reader->WaitForInitialMetadata();
    return reader;
  }

  static grpc::StatusCode EndOf(grpc::ClientReader<v1::WalkResponse>* reader) {
    for (v1::WalkResponse response; reader->Read(&response);) {
    }
    return reader->Finish().error_code();
  }

  std::list<grpc::ClientContext> contexts_;
};

TEST_F(SharedServer, OneNamespaceLeavesStreamsForTheOthers) {
  memory_->SetLimits({.lasting = 5 * io::MemoryLimits::kStreamBytes, .buffer = 14 * model::kMiB});
  const auto first = StartWatch("/a/1");
  Answer(NextRequests(), {Ok(1)});
  Next<io::MultiplexedOpen>();
  Next<io::WatchUpdate>();
  const auto second = StartWatch("/a/2");
  NextRequests();
  EXPECT_EQ(ReasonIn(StartWatch("/a/3")->Finish()), "OVERLOADED");

  contexts_.front().TryCancel();
  Next<io::WatchClose>();
  const auto again = StartWatch("/a/3");
  EXPECT_EQ(NextRequests().requests.size(), 1u);
  const auto other = StartWatch("/b");
  EXPECT_EQ(NextRequests().requests.size(), 1u);
}

TEST_F(SharedServer, OnlyThePausedWalksOfANamespaceWithoutMemoryAreCancelled) {
  const auto other = PausedWalk("/b");
  const auto first = PausedWalk("/a/1");
  const auto second = PausedWalk("/a/2");
  const auto third = PausedWalk("/a/3");
  while (memory_->bytes(io::MemoryUse::kReplies) > 3 * model::kMiB) std::this_thread::yield();
  EXPECT_EQ(EndOf(other.get()), grpc::OK);
  EXPECT_EQ(EndOf(first.get()), grpc::CANCELLED);
}

class SharedRequests : public SharedServer {
 protected:
  // Returns the reason for which a Get is refused, or nothing if it has reached the core.
  std::string RefusalOfGet(const std::string& path, bool is_expected) {
    v1::GetRequest request;
    request.set_path(path);
    v1::GetResponse response;
    grpc::ClientContext context;
    auto status = Async([&] { return tree_->Get(&context, request, &response); });
    if (!is_expected) Answer(NextRequests(), {Ok(1)});
    const grpc::Status ended = status.get();
    return ended.ok() ? "" : ReasonIn(ended);
  }
};

TEST_F(SharedRequests, OneTenantLeavesRoomForTheOthers) {
  const io::Charge outside(memory_, io::MemoryUse::kRequests, model::NamespaceId(),
                           7 * model::kMiB);
  EXPECT_EQ(RefusalOfGet("/outside", true), "OVERLOADED");
  EXPECT_EQ(RefusalOfGet("/closed/x", true), "OVERLOADED")
      << "an outsider counts for the tree outside";
  EXPECT_EQ(RefusalOfGet("/a/x", false), "");
}

TEST_F(SharedRequests, AStreamLeavesRoomForCallsAndGivesItsShareBackAtItsEnd) {
  io::Charge others(memory_, io::MemoryUse::kRequests, kSpaceA, 6 * model::kMiB);
  const auto stream = tree_->Pipeline(&contexts_.emplace_back());
  v1::PipelineRequest request;
  request.add_operations()->mutable_get()->set_path("/a/x");
  request.add_operations()->mutable_set()->set_data(std::string(io::kLightLoadBytesMax, 'x'));
  request.mutable_operations(1)->mutable_set()->set_path("/a/x");
  ASSERT_TRUE(stream->Write(request));
  EXPECT_EQ(RefusalOfGet("/a/x", false), "");
  EXPECT_TRUE(NothingCame());
  others.Set(0);
  const io::RequestBatch unanswered = NextRequests();
  EXPECT_TRUE(unanswered.lane);
  contexts_.back().TryCancel();
  Next<io::LaneClosed>();
  EXPECT_EQ(memory_->bytes(io::MemoryUse::kRequests), 0u);
}

TEST(Inspection, WatchesOfOnePortDoNotHideThoseOfTheOther) {
  model::InspectedWatches many{.total = 5'000};
  many.watches.resize(model::kInspectedMax, {.path = "/grpc"});
  v1::ListWatchesResponse response;
  WriteWatches(many, {.watches = {{.path = "/zookeeper"}}, .total = 1}, &response);
  EXPECT_EQ(response.total(), 5'001);
  ASSERT_EQ(static_cast<size_t>(response.watches_size()), model::kInspectedMax);
  EXPECT_EQ(response.watches(1).target().path(), "/zookeeper");
}

TEST(Inspection, ActivityAddsUpBothPortsAndDropsTheLeastActive) {
  model::SessionActivity of_core;
  for (uint64_t id = 2; id < 2 + kActiveSessionsMax; ++id) {
    of_core.sessions.push_back({.session = model::SessionId(id), .requests = 9, .watches = 1});
  }
  const model::SessionActivity of_zookeeper{{{.session = model::SessionId(1), .watches = 1},
                                             {.session = model::SessionId(2), .watches = 4}}};
  v1::GetActivityResponse response;
  WriteActivity(of_core, of_zookeeper, &response);
  ASSERT_EQ(static_cast<size_t>(response.sessions_size()), kActiveSessionsMax);
  EXPECT_EQ(response.sessions(0).session_id(), 2);
  EXPECT_EQ(response.sessions(0).watches(), 5);
}

}  // namespace
}  // namespace pando::api
