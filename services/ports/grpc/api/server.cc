#include "api/server.h"

#include <google/protobuf/descriptor.h>
#include <grpcpp/generic/async_generic_service.h>
#include <grpcpp/resource_quota.h>
#include <grpcpp/server.h>
#include <grpcpp/server_builder.h>

#include <chrono>
#include <utility>

#include "absl/strings/str_cat.h"
#include "api/decompress.h"
#include "api/library_limit.h"
#include "api/raw.h"
#include "api/server_state.h"
#include "api/service.h"
#include "base/check.h"
#include "base/status.h"
#include "model/limits.h"
#include "transport/acceptor.h"
#include "transport/message_splitter.h"
#include "transport/split_hooks.h"

namespace pando::api {
namespace {

// Clients ping every 10 s, even without calls. gRPC's default minimum is 5 min.
constexpr int kMinPingIntervalMs = 5'000;
// Detects clients that have vanished without closing their connection.
constexpr int kServerPingIntervalMs = 30'000;
constexpr int kServerPingTimeoutMs = 10'000;

// Limits for clients that have not authenticated: the time from the first byte
// until the handshake and the HTTP/2 preface are complete. Connections without a call are closed; a
// client reconnects when it needs one.
constexpr int kHandshakeTimeoutMs = 10'000;
constexpr int kConnectionIdleMs = 60'000;
constexpr int kStreamsPerConnection = 1'000;
static_assert(kStreamsPerConnection < transport::MessageSplitter::kIncompleteMessagesMax);
// Limit for all headers of a call, with room for several credentials.
constexpr size_t kMetadataBytesMax = 16 * model::kKiB;
// Calls that gRPC can hand over without queueing them first.
constexpr int kAwaitedCalls = 32;
constexpr std::chrono::seconds kCancelledCallsWaitMax(10);

}  // namespace

class Server::Parts {
 public:
  Parts(Options options, io::Inbox* inbox) : state(std::move(options), inbox) {
    for (const auto add :
         {AddTreeService, AddSessionService, AddClusterService, AddLockService, AddElectionService,
          AddHoldService, AddHistoryService, AddNamespaceService, AddInspectionService,
          AddHealthService, AddReflectionService}) {
      add(&state);
    }
  }

  grpc::ResourceQuota quota{"pando-client"};
  ServerState state;
  grpc::AsyncGenericService all_methods;  // without it, gRPC refuses those that it does not know
  std::unique_ptr<grpc::ServerCompletionQueue> queue;
  std::unique_ptr<grpc::Server> server;
  std::unique_ptr<transport::Acceptor> acceptor;
  base::Mutex serving_mutex;
  bool stopping PANDO_GUARDED_BY(serving_mutex) = false;
  bool shut_down = false;
};

std::vector<std::string> MethodNames() {
  std::vector<std::string> names;
  for (const char* file : {"tree", "session", "lock", "election", "hold", "history", "namespace",
                           "inspection", "cluster"}) {
    const google::protobuf::FileDescriptor* descriptor =
        google::protobuf::DescriptorPool::generated_pool()->FindFileByName(
            absl::StrCat("pando/v1/", file, ".proto"));
    CHECK(descriptor != nullptr);
    for (int i = 0; i < descriptor->service_count(); ++i) {
      const google::protobuf::ServiceDescriptor& service = *descriptor->service(i);
      for (int j = 0; j < service.method_count(); ++j) {
        names.push_back(absl::StrCat(service.name(), "/", service.method(j)->name()));
      }
    }
  }
  return names;
}

absl::StatusOr<std::unique_ptr<Server>> Server::Start(Options options, io::Inbox* inbox) {
  CHECK(options.now && options.random_bytes && options.cluster && options.term);
  CHECK(options.refusals != nullptr);
  auto parts = std::make_unique<Parts>(std::move(options), inbox);
  const Options& o = parts->state.options();
  absl::StatusOr<std::unique_ptr<transport::Acceptor>> acceptor =
      transport::Acceptor::Listen({.address = o.listen_address,
                                   .tls = o.tls,
                                   .tls_is_optional = o.tls_is_optional,
                                   .connections = o.connections,
                                   .now = o.now,
                                   .refusals = o.refusals});
  if (!acceptor.ok()) return base::Annotate(acceptor.status(), "the port for clients");
  parts->acceptor = *std::move(acceptor);
  parts->state.set_connections(parts->acceptor->open_connections());

  grpc::ServerBuilder builder;
  parts->acceptor->AddTo(&builder);
  builder.AddChannelArgument(GRPC_ARG_HTTP2_MIN_RECV_PING_INTERVAL_WITHOUT_DATA_MS,
                             kMinPingIntervalMs);
  builder.AddChannelArgument(GRPC_ARG_KEEPALIVE_PERMIT_WITHOUT_CALLS, 1);
  builder.AddChannelArgument(GRPC_ARG_KEEPALIVE_TIME_MS, kServerPingIntervalMs);
  builder.AddChannelArgument(GRPC_ARG_KEEPALIVE_TIMEOUT_MS, kServerPingTimeoutMs);
  // Newer versions of gRPC ignore the timeout above, and wait for this one, which is a minute by
  // default. No public header defines its name.
  builder.AddChannelArgument("grpc.http2.ping_timeout_ms", kServerPingTimeoutMs);
  builder.AddChannelArgument(GRPC_ARG_SERVER_HANDSHAKE_TIMEOUT_MS, kHandshakeTimeoutMs);
  builder.AddChannelArgument(GRPC_ARG_MAX_CONNECTION_IDLE_MS, kConnectionIdleMs);
  builder.AddChannelArgument(GRPC_ARG_MAX_CONCURRENT_STREAMS, kStreamsPerConnection);
  builder.AddChannelArgument(GRPC_ARG_MAX_METADATA_SIZE, static_cast<int>(kMetadataBytesMax));
#ifdef GRPC_ARG_ABSOLUTE_MAX_METADATA_SIZE  // where it exists, the limit above is a soft one
  builder.AddChannelArgument(GRPC_ARG_ABSOLUTE_MAX_METADATA_SIZE,
                             static_cast<int>(kMetadataBytesMax));
#endif
  const auto limit_library = [quota = &parts->quota, &o] {
    quota->Resize(LibraryLimit(*o.memory, o.value_bytes_max));
  };
  limit_library();
  builder.SetResourceQuota(parts->quota);
  // The calls apply this server's own limit, so that a Pipeline survives an operation beyond it.
  // gRPC's limit is only for a build of the library whose reads the splitter does not see.
  transport::SplitMessagesAbove(RequestBytesMax(o.value_bytes_max));
  builder.SetMaxReceiveMessageSize(static_cast<int>(
      transport::MessageSplitter::SplitBytesMin(RequestBytesMax(model::kValueBytesHardMax))));
  builder.AddChannelArgument(GRPC_ARG_ENABLE_PER_MESSAGE_DECOMPRESSION, 0);
  // What would cost every call time. CallContext keeps the deadlines.
  builder.AddChannelArgument(GRPC_ARG_ENABLE_PER_MESSAGE_COMPRESSION, 0);
#ifdef GRPC_ARG_ENABLE_DEADLINE_CHECKS  // Newer versions of gRPC have no such filter.
  builder.AddChannelArgument(GRPC_ARG_ENABLE_DEADLINE_CHECKS, 0);
#endif
  builder.AddChannelArgument(GRPC_ARG_ENABLE_CHANNELZ, 0);
  builder.RegisterAsyncGenericService(&parts->all_methods);
  parts->queue = builder.AddCompletionQueue();
  parts->server = builder.BuildAndStart();
  if (parts->server == nullptr)
    return absl::InternalError("cannot start the gRPC server of the port for clients");
  parts->state.loop()->Start(parts->queue.get(), limit_library);
  for (int i = 0; i < kAwaitedCalls; ++i) {
    CallContext::Await(parts->server->c_server(), &parts->state);
  }
  parts->acceptor->Start();
  return std::unique_ptr<Server>(new Server(std::move(parts)));
}

Server::Server(std::unique_ptr<Parts> parts) : parts_(std::move(parts)) {}

Server::~Server() {
  CHECK(parts_->shut_down);
  parts_->state.loop()->Stop();
}

io::Egress* Server::egress() { return parts_->state.loop(); }

int Server::port() const { return parts_->acceptor->port(); }

size_t Server::connections() const { return parts_->acceptor->connections(); }

size_t Server::plaintext_connections() const { return parts_->acceptor->plaintext_connections(); }

void Server::SetServing(bool serving) {
  const base::MutexLock lock(&parts_->serving_mutex);
  if (parts_->stopping || serving == parts_->state.serving()) return;
  parts_->state.SetServing(serving);
  if (!serving) parts_->state.NotifyNotServing();
}

void Server::OnWithdrawal() { parts_->state.NotifyWithdrawal(); }

void Server::OnAttached(model::SessionId session, model::Attachment attachment) {
  parts_->state.attachments()->Notify(session, attachment);
}

void Server::BeginShutdown() {
  const base::MutexLock lock(&parts_->serving_mutex);
  if (std::exchange(parts_->stopping, true)) return;
  parts_->state.SetServing(false);
}

void Server::Shutdown(base::Duration grace) {
  CHECK(!parts_->shut_down);
  parts_->shut_down = true;
  BeginShutdown();
  parts_->acceptor->Stop();
  parts_->state.StopStreams();
  // Calls that remain then are cancelled, and their OnClosed finishes them.
  parts_->server->Shutdown(std::chrono::system_clock::now() +
                           std::chrono::duration_cast<std::chrono::system_clock::duration>(grace));
  parts_->server->Wait();
  // gRPC does not wait for that, and a call can start nothing once the loop's queue is shut down.
  parts_->state.loop()->AwaitCalls(kCancelledCallsWaitMax);
}

}  // namespace pando::api
