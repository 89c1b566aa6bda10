// A pacer between a real HTTP/2 client and server, without sockets.
#include "peer/pacer.h"

#include <gtest/gtest.h>

#include <chrono>
#include <optional>
#include <string>
#include <vector>

#include "pando/internal/v1/peer.pb.h"
#include "rpc/server.h"

namespace pando::peer {
namespace {

using namespace std::chrono_literals;

class PacerTest : public testing::Test,
                  private rpc::Client::Receiver,
                  private rpc::Server::Service {
 protected:
  void Start(Pacer::Pieces pieces) { pacer_.emplace(&client_, call_, pieces, SendWindow(200ms)); }

  // Sends what the window allows. The answers arrive after `delay`. Returns the bytes sent.
  size_t RoundTrip(base::Duration delay = 1ms) {
    std::string requests, answers;
    do {
      client_.Write(&requests);
    } while (pacer_->Advance(now_));
    EXPECT_TRUE(server_.Read(requests).ok());
    server_.Write(&answers);
    now_ = now_ + delay;
    EXPECT_TRUE(client_.Read(answers).ok());
    return requests.size();
  }

  rpc::Client client_{this};
  rpc::Client::Call* const call_ = client_.StartStream("/p.S/M", 0);
  std::optional<Pacer> pacer_;
  base::Instant now_{1h};
  std::vector<std::string> received_;

 private:
  void OnPingAck(uint64_t id) override { pacer_->OnPingAck(now_, id); }
  void OnMessage(uint64_t, std::string_view) override {}
  void OnEnd(uint64_t, const absl::Status&) override {}

  void OnCall(rpc::CallId, std::string_view) override {}
  void OnMessage(rpc::CallId, std::string_view message) override {
    received_.emplace_back(message);
  }
  void OnUnreadable(rpc::CallId, const absl::Status& why) override { ADD_FAILURE() << why; }
  void OnHalfClose(rpc::CallId) override {}
  void OnClose(rpc::CallId) override {}

  rpc::Server server_{this, {}};
};

TEST_F(PacerTest, SendsAMessageOfASnapshotInWindowsThatDouble) {
  Start(Pacer::Pieces::kBytes);
  const std::string message(60'000, 'm');
  pacer_->Queue(message);
  EXPECT_LT(RoundTrip(), SendWindow::kBytesMin + model::kKiB);
  const size_t first = RoundTrip();
  EXPECT_TRUE(received_.empty());
  SendWindow window = pacer_->window();
  EXPECT_GT(window.Size(now_), 19 * first / 10);
  RoundTrip();
  EXPECT_EQ(received_, std::vector{message});
  EXPECT_EQ(pacer_->queued_bytes(), 0u);
}

TEST_F(PacerTest, CutsAFrameIntoFragments) {
  Start(Pacer::Pieces::kFragments);
  const std::string frame = std::string(5'000, 'a') + std::string(5'000, 'b');
  pacer_->Queue(frame);
  EXPECT_EQ(pacer_->Room(now_), 0u);
  while (pacer_->queued_bytes() > 0) RoundTrip();
  std::string joined;
  for (const std::string& message : received_) {
    internal::v1::ChannelRequest request;
    ASSERT_TRUE(request.ParseFromString(message));
    joined += request.fragment().part();
    EXPECT_EQ(request.fragment().last(), &message == &received_.back());
  }
  EXPECT_EQ(joined, frame);
  EXPECT_GT(pacer_->Room(now_), 0u);
}

// The server never consumes anything. Pings pass although data does not.
TEST_F(PacerTest, KeepsTheDataWhileFlowControlStopsTheCall) {
  Start(Pacer::Pieces::kFragments);
  pacer_->Queue(std::string(model::kMiB, 'f'));
  for (int i = 0; i < 20; ++i) {
    pacer_->Ping(now_);
    RoundTrip();
  }
  EXPECT_LE(pacer_->window().acknowledged(), rpc::Server::kFirstWindowBytes);
  EXPECT_GE(pacer_->queued_bytes(), model::kMiB - 2 * rpc::Server::kFirstWindowBytes);
}

TEST_F(PacerTest, CountsTheTimeInvestedInAMessageUntilItHasArrived) {
  Start(Pacer::Pieces::kFragments);
  pacer_->Queue(std::string(50'000, 'f'));
  const auto invested_after_sending = [this] {
    EXPECT_TRUE(pacer_->Advance(now_));
    return pacer_->invested();
  };
  RoundTrip(3s);
  EXPECT_EQ(invested_after_sending(), 3s);
  RoundTrip(1min);
  EXPECT_EQ(invested_after_sending(), Pacer::kInvestedMax);
  while (pacer_->queued_bytes() > 0) RoundTrip();
  pacer_->Ping(now_);
  RoundTrip();
  EXPECT_EQ(pacer_->invested(), 0s);
}

}  // namespace
}  // namespace pando::peer
