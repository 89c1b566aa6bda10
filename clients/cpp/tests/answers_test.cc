// A call returns what has happened, or an error.
#include <grpcpp/support/client_interceptor.h>

#include <functional>
#include <future>
#include <string_view>

#include "pando/client/lock.h"
#include "pando/client/transaction.h"
#include "pando/v1/tree.grpc.pb.h"
#include "world.h"

namespace pando::client {
namespace {

using Answers = World;

// Returns an interceptor that calls `see` before each List of a Pipeline is sent.
Interceptors BeforeEachList(std::function<void(const v1::ListRequest&)> see) {
  namespace hooks = grpc::experimental;
  using See = decltype(see);
  struct Interceptor : hooks::Interceptor {
    explicit Interceptor(const See& see) : see(see) {}
    void Intercept(hooks::InterceptorBatchMethods* batch) override {
      if (batch->QueryInterceptionHookPoint(hooks::InterceptionHookPoints::PRE_SEND_MESSAGE)) {
        grpc::ByteBuffer bytes = *batch->GetSerializedSendMessage();
        v1::PipelineRequest request;
        EXPECT_TRUE(
            grpc::SerializationTraits<v1::PipelineRequest>::Deserialize(&bytes, &request).ok());
        for (const v1::PipelineOperation& operation : request.operations()) {
          if (operation.has_list()) see(operation.list());
        }
      }
      batch->Proceed();
    }
    const See see;
  };
  struct Factory : hooks::ClientInterceptorFactoryInterface {
    hooks::Interceptor* CreateClientInterceptor(hooks::ClientRpcInfo* rpc) override {
      return std::string_view(rpc->method()).ends_with("/Pipeline") ? new Interceptor(see)
                                                                    : nullptr;
    }
    See see;
  };
  const auto factory = std::make_shared<Factory>();
  factory->see = std::move(see);
  return {factory};
}

TEST_F(Answers, ResponseLost) {
  const std::string front = Front(1), job = root_ + "/job";
  const auto session = Connect({.endpoints = {front}, .session_timeout = seconds(60)});
  const auto other = Connect();
  const auto take = [&](const std::string& data) {
    Must(session->Create(job, data));
    Ask("mute " + front);
    auto taken = std::async(std::launch::async, [&] {
      return session->Transact(Transaction().Get(job).Delete(job), {.timeout = 2 * kPatience});
    });
    EXPECT_TRUE(Eventually([&] { return !Exists(other.get(), job); }));
    Ask("cut " + front);
    return taken.get();
  };
  const v1::TransactResponse small = Must(take("work"));
  ASSERT_EQ(small.results_size(), 2);
  EXPECT_EQ(small.results(0).get().data(), "work");

  const auto large = take(std::string(300 << 10, 'x'));
  EXPECT_THAT(large, FailedWith(Reason::kResponseLost));
  EXPECT_THAT(large.status().ToString(), testing::HasSubstr("was applied"));
  EXPECT_TRUE(MaybeApplied(large.status()));
  EXPECT_FALSE(IsRetriable(large.status()));
}

TEST_F(Answers, ListOfOneRevision) {
  const nlohmann::json server = Ask("forgetful");
  const Options direct{.endpoints = {server.at("direct")}, .session_timeout = seconds(120)};
  const auto writer = Connect(direct);
  Must(writer->Transact(Transaction().Create("/t").Create("/t/a").Create("/t/b").Create("/t/c")));
  std::vector<v1::ListRequest> requests;
  Options options = direct;
  options.interceptors = BeforeEachList([&](const v1::ListRequest& request) {
    requests.push_back(request);
    if (requests.size() != 2) return;
    Must(writer->Transact(Transaction().Delete("/t/a").Create("/t/z")));
    Ask("compact " + server.at("endpoint").get<std::string>());
  });
  const auto session = Connect(options);
  v1::ListRequest request;
  request.set_path("/t");
  request.set_page_size(2);
  std::vector<std::string> names;
  for (const auto& entry : Must(session->Children(request, {.timeout = seconds(120)}))) {
    names.push_back(entry.name());
  }
  EXPECT_THAT(names, testing::ElementsAre("b", "c", "z"));
  EXPECT_EQ(requests.size(), 4U);
  Must(session->Children("/t"));
  EXPECT_EQ(requests.back().page_size(), 10'000);
}

TEST_F(Answers, ReadWithoutLeader) {
  const auto session = Connect({.endpoints = {endpoints()[0]}, .session_timeout = seconds(120)});
  Kill(2);
  Kill(3);
  const CallOptions briefly{.timeout = seconds(1)};
  ASSERT_TRUE(Eventually([&] { return !session->Get(root_, briefly).ok(); }));
  EXPECT_THAT(session->Leader(root_, briefly), FailedWith(Reason::kTimeout));
  v1::WalkRequest walk;
  walk.set_path(root_);
  EXPECT_THAT(session->Walk(walk, briefly), FailedWith(Reason::kTimeout));
  Heal();
  Must(session->Get(root_, {.timeout = kPatience}));
}

TEST_F(Answers, FalseGuard) {
  const auto session = Connect();
  const auto lock = Must(session->Lock(root_ + "/lock"));
  const auto write = [&](int64_t version) {
    return Transaction().If(VersionIs(root_, version)).If(lock->Guard()).Set(root_, "x");
  };
  EXPECT_FALSE(Must(session->Transact(write(7))).compared_true());
  EXPECT_TRUE(Must(session->Transact(write(0))).compared_true());
  EXPECT_TRUE(lock->Release().ok());
  EXPECT_THAT(session->Transact(write(1)), FailedWith(Reason::kCompareFailed));
  EXPECT_THAT(session->Transact(write(7)), FailedWith(Reason::kCompareFailed));
  EXPECT_FALSE(Must(session->Transact(write(1).Else().Get(root_))).compared_true());
}

}  // namespace
}  // namespace pando::client
