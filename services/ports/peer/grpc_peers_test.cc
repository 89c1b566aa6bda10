// Servers that communicate over real sockets.
#include "peer/grpc_peers.h"

#include <grpcpp/create_channel.h>
#include <grpcpp/server_builder.h>
#include <gtest/gtest.h>

#include <asio.hpp>
#include <atomic>
#include <chrono>
#include <functional>
#include <future>
#include <memory>
#include <numeric>
#include <string>
#include <thread>
#include <vector>

#include "model/limits.h"
#include "pando/internal/v1/peer.grpc.pb.h"
#include "peer/testing/server.h"
#include "protocol/wire.h"

namespace pando::peer {
namespace {

using internal::v1::ChannelRequest;
using internal::v1::ChannelResponse;
using model::ServerId;

TEST(GrpcPeers, OpensChannelAndDeliversMessagesInOrder) {
  Server a(1), b(2);
  a.Call({b.address()});
  const auto opened = b.Next<io::PeerOpened>();
  EXPECT_EQ(opened.hello, a.hello());
  EXPECT_EQ(a.Next<io::PeerReady>().peer, ServerId(2));

  std::vector<uint64_t> sent(20'000);
  std::iota(sent.begin(), sent.end(), 0);
  for (size_t i = 0; i < sent.size(); i += 2) a.Send(b, {Numbered(i), Numbered(i + 1)});
  EXPECT_EQ(b.NextNumbers(opened.channel, sent.size()), sent);
  EXPECT_EQ(a.peers().counters(ServerId(2))->sent_messages, sent.size());
  EXPECT_EQ(b.peers().counters(ServerId(1))->received_messages, sent.size());
  EXPECT_EQ(a.peers().counters(ServerId(2))->dropped_messages, 0u);
}

TEST(GrpcPeers, DropsMessagesToUnconnectedPeers) {
  Server a(1), b(2);
  a.Send(b, {Numbered(1)});
  a.Call({{ServerId(2), "127.0.0.1:1"}});
  a.Send(b, {Numbered(2)});
  EXPECT_EQ(a.peers().counters(ServerId(2))->dropped_messages, 1u);
}

TEST(GrpcPeers, UsesSeparateChannelPerDirection) {
  Server a(1), b(2);
  b.Call({a.address()});
  const auto to_a = a.Await<io::PeerOpened>();
  b.Await<io::PeerReady>();  // messages sent earlier are dropped
  a.Call({b.address()});
  const auto to_b = b.Await<io::PeerOpened>();
  b.peers().Refuse(to_b.channel, io::Refusal::kNotAMember, "who?");
  EXPECT_EQ(a.Await<io::PeerRefused>().peer, ServerId(2));
  b.Send(a, {Numbered(7)});
  EXPECT_EQ(a.Await<io::PeerMessages>().channel, to_a.channel);
}

TEST(GrpcPeers, ReportsClosedChannelWhenCallerStops) {
  Server b(2);
  Server a(1);
  a.Call({b.address()});
  const auto opened = b.Next<io::PeerOpened>();
  a.Stop();
  EXPECT_EQ(b.Next<io::PeerClosed>().channel, opened.channel);
  EXPECT_TRUE(b.NothingCame());
}

TEST(GrpcPeers, ReconnectsToRestartedPeer) {
  Server a(1);
  auto b = std::make_unique<Server>(2);
  const int port = b->port();
  a.Call({b->address()});
  a.Next<io::PeerReady>();
  const auto first = b->Next<io::PeerOpened>();
  b->Stop();
  b = std::make_unique<Server>(2, port);
  a.Next<io::PeerReady>();
  const auto opened = b->Next<io::PeerOpened>();
  EXPECT_EQ(opened.hello, a.hello());
  a.Send(*b, {Numbered(5)});
  EXPECT_EQ(b->NextNumbers(opened.channel, 1), std::vector<uint64_t>{5});
  EXPECT_EQ(a.peers().counters(ServerId(2))->opened, 2u);
  EXPECT_EQ(a.peers().counters(ServerId(2))->broken, 1u);
}

TEST(GrpcPeers, ConnectsToPeerThatStartsLater) {
  Server a(1);
  auto b = std::make_unique<Server>(2);
  const io::PeerAddress address = b->address();
  const int port = b->port();
  b->Stop();
  a.Call({address});
  b = std::make_unique<Server>(2, port);
  EXPECT_EQ(a.Next<io::PeerReady>().peer, ServerId(2));
}

TEST(GrpcPeers, IncomingChannelSkipsBackoff) {
  Server a(1, 0, std::chrono::hours(1), nullptr, /*backoff_min=*/std::chrono::hours(1));
  Server c(3);
  auto b = std::make_unique<Server>(2);
  const io::PeerAddress address = b->address();
  const int port = b->port();
  b->Stop();
  a.Call({address, c.address()});
  EXPECT_EQ(a.Next<io::PeerReady>().peer, ServerId(3));  // by then b has refused the connection
  b = std::make_unique<Server>(2, port);
  b->Call({a.address()});
  EXPECT_EQ(a.Await<io::PeerReady>().peer, ServerId(2));
}

// The server at the caller's address closes each connection immediately.
TEST(GrpcPeers, LimitsReconnectsTriggeredByHellos) {
  using asio::ip::tcp;
  asio::io_context context;
  tcp::acceptor acceptor(context, tcp::endpoint(asio::ip::address_v4::loopback(), 0));
  std::atomic<int> calls = 0;
  std::function<void()> accept = [&] {
    acceptor.async_accept([&](const asio::error_code& error, const tcp::socket&) {
      if (error) return;
      ++calls;
      accept();
    });
  };
  accept();
  std::thread hangs_up([&] { context.run(); });

  Server a(1, 0, std::chrono::hours(1), nullptr, /*backoff_min=*/std::chrono::hours(1));
  const auto began = std::chrono::steady_clock::now();
  a.Call({{ServerId(2), "127.0.0.1:" + std::to_string(acceptor.local_endpoint().port())}});
  constexpr int kCalls = 5;
  for (int i = 0; calls < kCalls && i < 10'000; ++i) {
    Server caller(2);
    caller.Call({a.address()});
    caller.Next<io::PeerReady>();
  }
  const auto taken = std::chrono::steady_clock::now() - began;
  context.stop();
  hangs_up.join();
  EXPECT_GE(calls, kCalls);
  EXPECT_LE(calls, 2 + taken / std::chrono::milliseconds(20));
}

// Only the clock of b advances, so to b, a appears to hang.
TEST(GrpcPeers, ClosesChannelOfHungPeer) {
  constexpr std::chrono::milliseconds kOverOneSweep(1500);
  Server a(1), b(2);
  a.Call({b.address()});
  a.Next<io::PeerReady>();
  const io::ChannelId channel = b.Next<io::PeerOpened>().channel;
  for (uint64_t i = 0; i < 3; ++i) {
    a.Send(b, {Numbered(i)});
    b.NextNumbers(channel, 1);
    b.PassTime(std::chrono::seconds(15));
  }
  ASSERT_TRUE(b.NothingCame(kOverOneSweep));

  // Repeated, because a ping may arrive before the sweep.
  for (int i = 0; i < 5; ++i) {
    b.PassTime(std::chrono::seconds(30));
    if (!b.NothingCame(kOverOneSweep)) break;
  }
  ASSERT_FALSE(b.NothingCame());
  EXPECT_EQ(b.Next<io::PeerClosed>().channel, channel);
}

TEST(GrpcPeers, ReportsRefusalWithoutImmediateRetry) {
  Server a(1), b(2);
  a.Call({b.address()});
  const auto opened = b.Next<io::PeerOpened>();
  a.Next<io::PeerReady>();
  b.peers().Refuse(opened.channel, io::Refusal::kWrongStorage, "its data is gone");
  EXPECT_EQ(b.Next<io::PeerClosed>().channel, opened.channel);
  const auto refused = a.Next<io::PeerRefused>();
  EXPECT_EQ(refused.peer, ServerId(2));
  EXPECT_EQ(refused.refusal, io::Refusal::kWrongStorage);
  EXPECT_EQ(refused.detail, "its data is gone");
  // Refusing a channel again, or one that never existed, has no effect.
  b.peers().Refuse(opened.channel, io::Refusal::kWrongStorage, "again");
  b.peers().Refuse(io::ChannelId(99), io::Refusal::kWrongStorage, "never");
  EXPECT_TRUE(b.NothingCame());
}

TEST(GrpcPeers, RetriesAfterRefusal) {
  Server a(1, 0, std::chrono::milliseconds(1)), b(2);
  a.Call({b.address()});
  b.peers().Refuse(b.Next<io::PeerOpened>().channel, io::Refusal::kNotAMember, "");
  b.Next<io::PeerClosed>();
  b.Next<io::PeerOpened>();
}

TEST(GrpcPeers, ReconnectsWhenPeerAddressChanges) {
  Server a(1), old_b(2), new_b(2);
  a.Call({old_b.address()});
  const auto opened = old_b.Next<io::PeerOpened>();
  a.Next<io::PeerReady>();
  a.Call({new_b.address()});
  EXPECT_EQ(old_b.Next<io::PeerClosed>().channel, opened.channel);
  a.Next<io::PeerReady>();
  const auto again = new_b.Next<io::PeerOpened>();
  a.Send(new_b, {Numbered(3)});
  EXPECT_EQ(new_b.NextNumbers(again.channel, 1), std::vector<uint64_t>{3});
}

TEST(GrpcPeers, PeerListUpdateKeepsExistingChannels) {
  Server a(1), b(2), c(3);
  a.Call({b.address()});
  const auto opened = b.Next<io::PeerOpened>();
  a.Next<io::PeerReady>();
  a.Call({c.address(), b.address()});
  c.Next<io::PeerOpened>();
  EXPECT_EQ(a.Next<io::PeerReady>().peer, ServerId(3));
  a.Send(b, {Numbered(3)});
  EXPECT_EQ(b.NextNumbers(opened.channel, 1), std::vector<uint64_t>{3});
}

TEST(GrpcPeers, ReportsWrongServerAtPeerAddress) {
  Server a(1), b(2);
  io::PeerAddress address = b.address();
  address.id = ServerId(9);
  a.Call({address});
  const auto refused = a.Next<io::PeerRefused>();
  EXPECT_EQ(refused.refusal, io::Refusal::kWrongServer);
  EXPECT_EQ(
      refused.detail,
      "this is server 2, and the caller wants 9: the caller has a wrong address for that server");
  EXPECT_TRUE(b.NothingCame());
}

TEST(GrpcPeers, JoiningServerNeedsNoPeerId) {
  Server a(1), b(2);
  io::PeerAddress address = b.address();
  address.id = ServerId();
  a.Call({address});
  b.Next<io::PeerOpened>();
  EXPECT_EQ(a.Next<io::PeerReady>().peer, ServerId());
}

TEST(GrpcPeers, DeliversLargestMessage) {
  Server a(1), b(2);
  a.Call({b.address()});
  const auto opened = b.Next<io::PeerOpened>();
  a.Next<io::PeerReady>();
  // The encoding adds a tag, the first number, a flag, a count, and a length of four bytes.
  const std::string command(model::kPeerMessageBytesMax - 8, 'c');
  a.Send(b, {io::Forward{model::SourceNumber(1), false, {command}}, Numbered(1)});
  EXPECT_EQ(b.NextNumbers(opened.channel, 1), std::vector<uint64_t>{1});
  const auto event = b.Next<io::PeerMessages>();
  ASSERT_EQ(event.messages.size(), 1u);
  EXPECT_EQ(std::get<io::Forward>(event.messages[0]).commands[0], command);
  EXPECT_EQ(b.peers().counters(ServerId(1))->received_bytes,
            a.peers().counters(ServerId(2))->sent_bytes +
                protocol::EncodeGreeting({.to = ServerId(2), .hello = a.hello()}).size());
}

// Describes the next `count` messages: a Forward by its first number, as a negative number.
std::vector<int64_t> NextKinds(Server* server, size_t count) {
  std::vector<int64_t> kinds;
  while (kinds.size() < count) {
    for (const io::PeerMessage& message : server->Await<io::PeerMessages>().messages) {
      const auto* forward = std::get_if<io::Forward>(&message);
      kinds.push_back(forward != nullptr
                          ? -static_cast<int64_t>(forward->first.value())
                          : static_cast<int64_t>(
                                std::get<raft::ReadRequest>(std::get<raft::Message>(message)).id));
    }
  }
  return kinds;
}

io::Forward ForwardOf(uint64_t number, size_t bytes) {
  return {model::SourceNumber(number), false, {std::string(bytes, 'c')}};
}

TEST(GrpcPeers, SmallBulkMessagesShareTheFrameOfTheirTurn) {
  Server a(1), b(2);
  a.Call({b.address()});
  a.Next<io::PeerReady>();
  a.Send(b, {Numbered(1), ForwardOf(2, 100), Numbered(3)});
  EXPECT_FALSE(a.peers().IsCongested(ServerId(2)));
  EXPECT_EQ(NextKinds(&b, 1), (std::vector<int64_t>{1, -2, 3}));
}

TEST(GrpcPeers, SmallMessagesOvertakeBulkOnesWhichKeepTheirOrder) {
  Server a(1), b(2);
  a.Call({b.address()});
  a.Next<io::PeerReady>();
  a.Send(b, {ForwardOf(1, 100), ForwardOf(2, model::kMiB), ForwardOf(3, 100), Numbered(4)});
  a.Send(b, {ForwardOf(5, 100)});
  EXPECT_EQ(NextKinds(&b, 5), (std::vector<int64_t>{-1, 4, -2, -3, -5}));
}

TEST(GrpcPeers, StartErrorNamesPortInUse) {
  Server a(1);
  Options options;
  options.id = ServerId(2);
  options.listen_address = "127.0.0.1:" + std::to_string(a.port());
  options.now = SteadyNow;
  net::Refusals refusals("peer", SteadyNow);
  options.connection_refusals = &refusals;
  io::Inbox inbox;
  const auto started = GrpcPeers::Start(std::move(options), &inbox);
  ASSERT_FALSE(started.ok());
  EXPECT_NE(std::string(started.status().message()).find(std::to_string(a.port())),
            std::string::npos);
}

// --- A peer that does not read ----------------------------------------------------------------

class NonReadingService : public internal::v1::PeerService::CallbackService {
 public:
  class Reactor : public grpc::ServerBidiReactor<ChannelRequest, ChannelResponse> {
   public:
    explicit Reactor(grpc::CallbackServerContext* context) {
      context->AddInitialMetadata(protocol::kReadyMetadata, "1");
      StartSendInitialMetadata();
    }
    void OnCancel() override { Finish(grpc::Status::CANCELLED); }
    void OnDone() override { delete this; }
  };
  grpc::ServerBidiReactor<ChannelRequest, ChannelResponse>* Channel(
      grpc::CallbackServerContext* context) override {
    return new Reactor(context);
  }
};

TEST(GrpcPeers, FullSendQueueBreaksTheChannel) {
  NonReadingService service;
  int port = 0;
  grpc::ServerBuilder builder;
  builder.AddListeningPort("127.0.0.1:0", grpc::InsecureServerCredentials(), &port);
  builder.RegisterService(&service);
  const std::unique_ptr<grpc::Server> server = builder.BuildAndStart();
  Server a(1);
  a.Call({{ServerId(2), "127.0.0.1:" + std::to_string(port)}});
  a.Next<io::PeerReady>();
  const io::Forward forward{model::SourceNumber(1), false, {std::string(model::kMiB, 'c')}};
  // gRPC and the kernel buffer some more than the queue holds.
  for (size_t i = 0; i < model::kPeerQueueBytesMax / model::kMiB - 1; ++i) {
    a.peers().Send(ServerId(2), {forward});
  }
  EXPECT_EQ(a.peers().counters(ServerId(2))->broken, 0u);
  for (size_t i = 0; i < 32; ++i) a.peers().Send(ServerId(2), {forward});
  EXPECT_EQ(a.peers().counters(ServerId(2))->broken, 1u);
  a.Next<io::PeerReady>();
  a.Stop();
  server->Shutdown(std::chrono::system_clock::now());
}

// --- An older peer ----------------------------------------------------------------------------

// It does not announce fragments.
class OlderService : public internal::v1::PeerService::Service {
 public:
  grpc::Status Channel(grpc::ServerContext* context,
                       grpc::ServerReaderWriter<ChannelResponse, ChannelRequest>* stream) override {
    ChannelRequest request;
    stream->Read(&request);
    context->AddInitialMetadata(protocol::kReadyMetadata, "1");
    stream->SendInitialMetadata();
    stream->Read(&request);
    first_frame.set_value(request.frame());
    while (stream->Read(&request)) {
    }
    return grpc::Status::OK;
  }
  std::promise<std::string> first_frame;
};

TEST(GrpcPeers, OlderPeerGetsWholeMessagesInOrder) {
  OlderService service;
  int port = 0;
  grpc::ServerBuilder builder;
  builder.AddListeningPort("127.0.0.1:0", grpc::InsecureServerCredentials(), &port);
  builder.RegisterService(&service);
  const std::unique_ptr<grpc::Server> server = builder.BuildAndStart();
  Server a(1);
  a.Call({{ServerId(2), "127.0.0.1:" + std::to_string(port)}});
  a.Next<io::PeerReady>();
  const std::vector<io::PeerMessage> messages = {ForwardOf(1, model::kMiB), Numbered(2)};
  a.peers().Send(ServerId(2), messages);
  std::string frame;
  for (const io::PeerMessage& message : messages) protocol::EncodeMessage(message, &frame);
  EXPECT_TRUE(service.first_frame.get_future().get() == frame);
  a.Stop();
  server->Shutdown(std::chrono::system_clock::now());
}

// --- A slow core ------------------------------------------------------------------------------

TEST(GrpcPeers, StopsReadingWhileCoreIsBehind) {
  Server a(1), b(2);
  b.Call({a.address()});
  a.Call({b.address()});
  b.Await<io::PeerOpened>();
  a.Await<io::PeerReady>();
  constexpr size_t kMessages = 80;
  constexpr size_t kUnhandledMax = 60;  // With more, the sender would close the channel.
  const io::Forward forward{model::SourceNumber(1), false, {std::string(model::kMiB, 'c')}};
  size_t sent = 0;
  const auto counters = b.peers().counters(ServerId(1));
  // A message that has begun to arrive when the limit is reached is still read.
  constexpr size_t kHeldMax = model::kPeerHeldBytesMax + model::kPeerMessageBytesMax;
  size_t handled = 0;
  size_t messages = 0;
  while (messages < kMessages) {
    for (; sent < std::min(kMessages, messages + kUnhandledMax); ++sent) {
      a.peers().Send(ServerId(2), {forward});
    }
    const auto event = b.Await<io::PeerMessages>();
    EXPECT_LE(counters->received_bytes - handled, kHeldMax);
    messages += event.messages.size();
    handled += event.messages.size() * (model::kMiB + 7);
  }
  EXPECT_GT(handled, 2 * kHeldMax);
}

// --- Malformed input --------------------------------------------------------------------------

class Nonsense : public testing::Test {
 protected:
  // Opens a channel, sends `frames`, and returns the status of the call.
  grpc::Status SendFrames(const std::vector<std::string>& frames) {
    std::vector<ChannelRequest> requests;
    for (const std::string& frame : frames) requests.push_back(Whole(frame));
    return SendRequests(requests);
  }
  static ChannelRequest Whole(const std::string& frame) {
    ChannelRequest request;
    request.set_frame(frame);
    return request;
  }
  static ChannelRequest Piece(const std::string& part, bool last) {
    ChannelRequest request;
    request.mutable_fragment()->set_part(part);
    request.mutable_fragment()->set_last(last);
    return request;
  }
  grpc::Status SendRequests(const std::vector<ChannelRequest>& requests) {
    auto stub = internal::v1::PeerService::NewStub(
        grpc::CreateChannel(b_.address().address, grpc::InsecureChannelCredentials()));
    grpc::ClientContext context;
    auto stream = stub->Channel(&context);
    for (const ChannelRequest& request : requests) {
      if (!stream->Write(request)) break;
    }
    response_.Clear();
    while (stream->Read(&response_)) {
    }
    return stream->Finish();
  }
  // A call that sends nothing, on a connection of its own.
  class SilentCall {
   public:
    explicit SilentCall(const Server& server) {
      grpc::ChannelArguments arguments;
      arguments.SetInt(GRPC_ARG_USE_LOCAL_SUBCHANNEL_POOL, 1);
      stub_ = internal::v1::PeerService::NewStub(grpc::CreateCustomChannel(
          server.address().address, grpc::InsecureChannelCredentials(), arguments));
      stream_ = stub_->Channel(&context_);
    }
    // Waits for the end of the call.
    grpc::Status End() { return stream_->Finish(); }
    void Cancel() { context_.TryCancel(); }

   private:
    std::unique_ptr<internal::v1::PeerService::Stub> stub_;
    grpc::ClientContext context_;
    std::unique_ptr<grpc::ClientReaderWriter<ChannelRequest, ChannelResponse>> stream_;
  };
  uint64_t refused(Refusals::Reason reason) { return b_.peers().refusals().count(reason); }

  std::string Hello(uint64_t to = 2) {
    return protocol::EncodeGreeting({.to = ServerId(to), .hello = a_.hello()});
  }

  // Afterwards, a well-behaved server can still connect and send.
  ~Nonsense() override {
    a_.Call({b_.address()});
    a_.Next<io::PeerReady>();
    const auto opened = b_.Next<io::PeerOpened>();
    a_.Send(b_, {Numbered(1)});
    b_.NextNumbers(opened.channel, 1);
  }

  Server a_{1}, b_{2};
  ChannelResponse response_;
};

TEST_F(Nonsense, RejectsInvalidHello) {
  EXPECT_EQ(SendFrames({""}).error_code(), grpc::INVALID_ARGUMENT);
  EXPECT_EQ(SendFrames({Hello().substr(0, 5)}).error_code(), grpc::INVALID_ARGUMENT);
  EXPECT_TRUE(b_.NothingCame());
}

TEST_F(Nonsense, RejectsInvalidFrame) {
  std::string frame;
  protocol::EncodeMessage(Numbered(4), &frame);
  EXPECT_EQ(SendFrames({Hello(), frame, "\xff"}).error_code(), grpc::INVALID_ARGUMENT);
  const auto opened = b_.Next<io::PeerOpened>();
  EXPECT_EQ(b_.NextNumbers(opened.channel, 1), std::vector<uint64_t>{4});
  EXPECT_EQ(b_.Next<io::PeerClosed>().channel, opened.channel);
}

TEST_F(Nonsense, JoinsFragmentsAroundWholeFramesAndRejectsAMixOfBoth) {
  std::string first, second;
  protocol::EncodeMessage(Numbered(1), &first);
  protocol::EncodeMessage(Numbered(2), &second);
  ChannelRequest both = Piece(first, true);
  both.set_frame(first);
  EXPECT_EQ(SendRequests({Whole(Hello()), Piece(second.substr(0, 2), false), Whole(first),
                          Piece(second.substr(2), true), both})
                .error_code(),
            grpc::INVALID_ARGUMENT);
  const auto opened = b_.Next<io::PeerOpened>();
  EXPECT_EQ(b_.NextNumbers(opened.channel, 2), (std::vector<uint64_t>{1, 2}));
  b_.Next<io::PeerClosed>();
}

TEST_F(Nonsense, RejectsFragmentsBeyondTheLargestFrame) {
  const ChannelRequest half = Piece(std::string(model::kPeerMessageBytesMax / 2, 'c'), false);
  EXPECT_EQ(SendRequests({Whole(Hello()), half, half, Piece("c", false)}).error_message(),
            "the fragments of a frame exceed the limit of 20971520 bytes");
  b_.Next<io::PeerOpened>();
  b_.Next<io::PeerClosed>();
}

TEST_F(Nonsense, RejectsUnsupportedProtocolVersion) {
  EXPECT_TRUE(SendFrames({"\x7fwhatever"}).ok());
  EXPECT_EQ(response_.refusal(), static_cast<uint32_t>(io::Refusal::kWrongVersion));
  EXPECT_TRUE(b_.NothingCame());
}

TEST_F(Nonsense, SilentCallTimesOut) {
  SilentCall silent(b_);
  // The deadline is checked while the calls of SendFrames are handled.
  while (refused(Refusals::Reason::kSilent) == 0) {
    b_.PassTime(std::chrono::seconds(5));
    SendFrames({""});
  }
  EXPECT_EQ(silent.End().error_code(), grpc::RESOURCE_EXHAUSTED);
}

TEST_F(Nonsense, SilentCallsDoNotBlockPeers) {
  std::vector<std::unique_ptr<SilentCall>> silent;
  while (refused(Refusals::Reason::kCrowded) == 0) {
    ASSERT_LE(silent.size(), 4 * model::kPeerSilentMax);
    silent.push_back(std::make_unique<SilentCall>(b_));
  }
  EXPECT_GE(silent.size(), model::kPeerSilentMax);
  // A caller that identifies itself immediately gets in. The fixture's destructor checks that, too.
  EXPECT_EQ(SendFrames({Hello(), "\xff"}).error_code(), grpc::INVALID_ARGUMENT);
  b_.Next<io::PeerOpened>();
  b_.Next<io::PeerClosed>();
  for (const auto& one : silent) one->Cancel();
  for (const auto& one : silent) one->End();
}

// No channel is opened by a server here, because it would open another one when its own is closed.
TEST_F(Nonsense, ClosesOldestChannelOverTheLimit) {
  grpc::ChannelArguments own_connection;
  own_connection.SetInt(GRPC_ARG_USE_LOCAL_SUBCHANNEL_POOL, 1);
  std::vector<io::ChannelId> opened;
  std::vector<std::unique_ptr<internal::v1::PeerService::Stub>> stubs;
  std::vector<std::unique_ptr<grpc::ClientContext>> contexts;
  std::vector<std::unique_ptr<grpc::ClientReaderWriter<ChannelRequest, ChannelResponse>>> streams;
  for (size_t i = 0; i <= model::kPeerChannelsMax; ++i) {
    stubs.push_back(internal::v1::PeerService::NewStub(grpc::CreateCustomChannel(
        b_.address().address, grpc::InsecureChannelCredentials(), own_connection)));
    contexts.push_back(std::make_unique<grpc::ClientContext>());
    streams.push_back(stubs.back()->Channel(contexts.back().get()));
    ChannelRequest request;
    request.set_frame(Hello());
    ASSERT_TRUE(streams.back()->Write(request));
    opened.push_back(b_.Next<io::PeerOpened>().channel);
  }
  EXPECT_EQ(b_.Next<io::PeerClosed>().channel, opened.front());
  EXPECT_EQ(refused(Refusals::Reason::kCrowded), 1u);
  for (const auto& context : contexts) context->TryCancel();
  for (const auto& stream : streams) stream->Finish();
  for (size_t i = 0; i < model::kPeerChannelsMax; ++i) b_.Next<io::PeerClosed>();
}

TEST_F(Nonsense, RejectsOversizedFrame) {
  std::string frame;
  const std::string command(model::kPeerMessageBytesMax - 7, 'c');
  protocol::EncodeMessage(io::Forward{model::SourceNumber(1), false, {command}}, &frame);
  ASSERT_EQ(frame.size(), model::kPeerMessageBytesMax + 1);
  EXPECT_EQ(SendFrames({Hello(), frame}).error_code(), grpc::INVALID_ARGUMENT);
  b_.Next<io::PeerOpened>();
  b_.Next<io::PeerClosed>();
  frame.resize(2 * model::kPeerMessageBytesMax);
  EXPECT_EQ(SendFrames({Hello(), frame}).error_code(), grpc::RESOURCE_EXHAUSTED);
  b_.Next<io::PeerOpened>();
  b_.Next<io::PeerClosed>();
}

}  // namespace
}  // namespace pando::peer
