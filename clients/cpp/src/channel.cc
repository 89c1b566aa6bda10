#include "pando/client/internal/channel.h"

#include <grpc/event_engine/event_engine.h>
#include <grpc/grpc.h>
#include <grpcpp/create_channel.h>
#include <grpcpp/security/credentials.h>
#include <grpcpp/support/client_interceptor.h>
#include <grpcpp/version_info.h>

#include <algorithm>
#include <chrono>
#include <utility>

#include "absl/strings/str_cat.h"

namespace pando::client::internal {
namespace {

// Larger than any message of the API, which has at most 4 MiB besides a value of up to 16 MiB.
constexpr int kMessageBytesMax = 24 << 20;
// gRPC's default time limit for a server that accepts a connection but does not answer.
constexpr std::chrono::milliseconds kSilenceMax{20'000};
// Pings on idle connections without a session, and the time limit for their answers.
constexpr int kPingIntervalMs = 10'000;
constexpr int kPingTimeoutMs = 5'000;

// Keeps gRPC's threads until the process ends. Otherwise gRPC 1.83 destroys its event engine when
// the last connection closes, on one of those threads, and that sometimes crashes the program.
void KeepEventEngine() {
#if GRPC_CPP_VERSION_MINOR >= 83
  [[maybe_unused]] static const auto* const kEngine = [] {
    grpc_init();
    return new auto(grpc_event_engine::experimental::GetDefaultEventEngine());
  }();
#endif
}

std::shared_ptr<grpc::ChannelCredentials> Credentials(const std::optional<Tls>& tls) {
  if (!tls) return grpc::InsecureChannelCredentials();
  return grpc::SslCredentials(
      {.pem_root_certs = tls->ca, .pem_private_key = tls->key, .pem_cert_chain = tls->certificate});
}

// A channel owns its factories, but a session has many channels.
class SharedFactory final : public grpc::experimental::ClientInterceptorFactoryInterface {
 public:
  explicit SharedFactory(Interceptors::value_type factory) : factory_(std::move(factory)) {}

  grpc::experimental::Interceptor* CreateClientInterceptor(
      grpc::experimental::ClientRpcInfo* rpc) override {
    return factory_->CreateClientInterceptor(rpc);
  }

 private:
  const Interceptors::value_type factory_;
};

}  // namespace

std::shared_ptr<grpc::Channel> OpenChannel(const Address& address, const std::optional<Tls>& tls,
                                           std::chrono::milliseconds connect_timeout,
                                           bool has_session, const Interceptors& interceptors) {
  KeepEventEngine();
  const std::string& endpoint = address.endpoint;
  grpc::ChannelArguments arguments;
  // Each attempt uses a new channel, which must not inherit the backoff of the previous one.
  arguments.SetInt(GRPC_ARG_USE_LOCAL_SUBCHANNEL_POOL, 1);
  // Limits how long a connection to a server that does not answer stays open after the attempt.
  arguments.SetInt(GRPC_ARG_MIN_RECONNECT_BACKOFF_MS,
                   static_cast<int>(std::min(connect_timeout, kSilenceMax).count()));
  if (has_session) {
    arguments.SetInt(GRPC_ARG_ENABLE_RETRIES, 0);
  } else {
    arguments.SetInt(GRPC_ARG_KEEPALIVE_TIME_MS, kPingIntervalMs);
    arguments.SetInt(GRPC_ARG_KEEPALIVE_TIMEOUT_MS, kPingTimeoutMs);
    // gRPC 1.83 waits this long for a ping's answer, whatever the timeout above says.
    arguments.SetInt("grpc.http2.ping_timeout_ms", kPingTimeoutMs);
    arguments.SetInt(GRPC_ARG_HTTP2_MAX_PINGS_WITHOUT_DATA, 0);
  }
  arguments.SetInt(GRPC_ARG_SERVICE_CONFIG_DISABLE_RESOLUTION, 1);
  // http_proxy is meant for web sites.
  arguments.SetInt(GRPC_ARG_ENABLE_HTTP_PROXY, 0);
  arguments.SetMaxReceiveMessageSize(kMessageBytesMax);
  if (tls && !tls->server_name.empty()) {
    arguments.SetSslTargetNameOverride(tls->server_name);
  } else if (!address.ip.empty()) {
    arguments.SetString(GRPC_ARG_DEFAULT_AUTHORITY, endpoint);
    if (tls) arguments.SetSslTargetNameOverride(endpoint.substr(0, endpoint.rfind(':')));
  }
  std::vector<std::unique_ptr<grpc::experimental::ClientInterceptorFactoryInterface>> factories;
  factories.reserve(interceptors.size());
  for (const auto& one : interceptors) factories.push_back(std::make_unique<SharedFactory>(one));
  // Without the scheme, gRPC takes a host named "unix" or "dns" for one.
  return grpc::experimental::CreateCustomChannelWithInterceptors(
      absl::StrCat("dns:///", address.ip.empty() ? endpoint : address.ip), Credentials(tls),
      arguments, std::move(factories));
}

std::chrono::system_clock::time_point WallDeadline(std::chrono::steady_clock::time_point deadline) {
  return std::chrono::system_clock::now() +
         std::chrono::duration_cast<std::chrono::system_clock::duration>(
             deadline - std::chrono::steady_clock::now());
}

void AddIdentities(const std::vector<std::string>& identities, grpc::ClientContext* context) {
  const auto is_printable = [](char c) { return c >= ' ' && c <= '~'; };
  for (const std::string& identity : identities) {
    // gRPC aborts the program if metadata without "-bin" has other characters, and HTTP/2 does not
    // keep a last blank.
    const bool is_plain =
        std::all_of(identity.begin(), identity.end(), is_printable) && !identity.ends_with(' ');
    context->AddMetadata(is_plain ? "pando-auth" : "pando-auth-bin", identity);
  }
}

}  // namespace pando::client::internal
