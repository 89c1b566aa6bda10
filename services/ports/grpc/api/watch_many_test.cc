// WatchMany: the stream between a client and the core.
#include "api/watch_many.h"

#include <gtest/gtest.h>

#include "api/testing/loopback.h"

namespace pando::api {
namespace {

class WatchMany : public Loopback {
 protected:
  ~WatchMany() override { context_.TryCancel(); }

  // Returns the first update, once the core knows the stream.
  io::WatchUpdate Open(const v1::WatchManyRequest& first = {}) {
    stream_->Write(first);
    Answer(NextRequests(), {Ok(1)});
    outbox_ = Next<io::MultiplexedOpen>().outbox;
    return Next<io::WatchUpdate>();
  }
  static v1::WatchManyRequest Add(int64_t id, const std::string& path) {
    v1::WatchManyRequest request;
    request.add_add()->set_watch_id(id);
    v1::WatchTarget* target = request.mutable_add(0)->add_targets();
    target->set_path(path);
    target->set_kind(v1::WATCH_KIND_NODE);
    return request;
  }
  v1::WatchManyResponse Read() {
    v1::WatchManyResponse response;
    EXPECT_TRUE(stream_->Read(&response));
    return response;
  }

  grpc::ClientContext context_;
  std::unique_ptr<grpc::ClientReaderWriter<v1::WatchManyRequest, v1::WatchManyResponse>> stream_ =
      tree_->WatchMany(&context_);
  std::shared_ptr<io::MultiplexedStream> outbox_;
};

TEST_F(WatchMany, BadWatchIsRefusedAlone) {
  v1::WatchManyRequest request = Add(1, "a");
  request.MergeFrom(Add(2, "/a"));
  request.add_cancel(-1);
  request.add_cancel(2);
  const io::WatchUpdate update = Open(request);
  ASSERT_EQ(update.add.size(), 2u);
  EXPECT_EQ(update.add[1].refused, nullptr);
  EXPECT_EQ(update.cancel, std::vector{model::WatchId(2)});
  outbox_->Write(model::WatchEnded{update.add[0].watch, update.add[0].refused});
  const v1::WatchManyResponse response = Read();
  EXPECT_EQ(response.header().server_id(), 3u);
  EXPECT_EQ(response.ended(0).error().reason(), v1::REASON_INVALID_PATH);
}

TEST_F(WatchMany, IdThatIsNotPositiveEndsTheStream) {
  const io::WatchUpdate first = Open();
  stream_->Write(Add(0, "/a"));
  EXPECT_EQ(ReasonIn(stream_->Finish()), "INVALID_ARGUMENT");
  EXPECT_EQ(Next<io::WatchClose>().stream, first.stream);
}

TEST_F(WatchMany, LaterHeaderMustNotNameAnotherSession) {
  Open();
  v1::WatchManyRequest request;
  request.mutable_header()->set_session_id(5);
  stream_->Write(request);
  EXPECT_EQ(ReasonIn(stream_->Finish()), "INVALID_ARGUMENT");
}

TEST_F(WatchMany, RefusedHeaderOpensNothing) {
  stream_->Write(Add(1, "/a"));
  Answer(NextRequests(), {Refusal(model::Reason::kSessionExpired)});
  EXPECT_EQ(ReasonIn(stream_->Finish()), "SESSION_EXPIRED");
  EXPECT_TRUE(NothingCame());
}

TEST_F(WatchMany, HalfClosedStreamEndsWhenTheCoreSaysSo) {
  Open();
  stream_->WritesDone();
  EXPECT_TRUE(Next<io::WatchUpdate>().is_last);
  outbox_->End({});
  EXPECT_TRUE(stream_->Finish().ok());
}

TEST_F(WatchMany, ServerThatStopsSendsItsClientElsewhere) {
  Open();
  outbox_->End({});
  EXPECT_EQ(stream_->Finish().error_code(), grpc::StatusCode::UNAVAILABLE);
}

TEST_F(WatchMany, NextRequestWaitsForALargeOne) {
  v1::WatchManyRequest large;
  for (size_t bytes = 0; bytes < WatchManyCall::kInFlightBytesMax; bytes += 8) large.add_cancel(1);
  Open(large);
  stream_->Write(Add(7, "/a"));
  outbox_->Write(model::WatchProgress{});
  Read();
  EXPECT_TRUE(NothingCame());
  outbox_->UpdateDone();
  EXPECT_EQ(Next<io::WatchUpdate>().add.at(0).watch, model::WatchId(7));
}

TEST_F(WatchMany, FullOutboxDrainsWhenTheClientReads) {
  const io::WatchUpdate first = Open();
  const model::WatchInitial large{model::WatchId(1),
                                  {{{.path = "/a", .data = std::string(model::kMiB, 'x')}}}};
  EXPECT_FALSE(outbox_->Write(large));
  EXPECT_EQ(Read().initial_size(), 1);
  EXPECT_EQ(Next<io::StreamDrained>().stream, first.stream);
  // gRPC itself buffers some megabytes.
  int taken = 0;
  while (taken < 100 && outbox_->TryWrite(model::WatchOutput(large))) ++taken;
  EXPECT_LT(taken, 100);
}

}  // namespace
}  // namespace pando::api
