#include "pando/client/internal/dialer.h"

#include <optional>
#include <utility>

#include "errors.h"
#include "pando/client/internal/root.h"
#include "pando/v1/namespace.grpc.pb.h"
#include "pando/v1/tree.grpc.pb.h"
#include "pem.h"

namespace pando::client::internal {

Dialer::Dialer(const Options& options, bool has_session)
    : options_(options),
      root_(SplitRoot(options.endpoints)->root),
      has_session_(has_session),
      resolver_(options) {}

void Dialer::Sign(grpc::ClientContext* context) const {
  AddIdentities(options_.identities, context);
  if (!root_.empty()) context->AddMetadata(kRootKey, root_);
}

Dialer::Dialed Dialer::Connect(const Address& address, Deadline deadline) {
  Dialed channel = Open(address);
  while (channel.ok()) {
    const grpc_connectivity_state state = (*channel)->GetState(/*try_to_connect=*/true);
    if (state == GRPC_CHANNEL_READY) break;
    if (state == GRPC_CHANNEL_TRANSIENT_FAILURE ||
        !(*channel)->WaitForStateChange(state, WallDeadline(deadline))) {
      return NoServer("cannot connect");
    }
  }
  return channel;
}

grpc::Status Dialer::CheckRoot(const std::shared_ptr<grpc::Channel>& channel, Deadline deadline,
                               const std::stop_token& stop) const {
  if (root_.empty()) return grpc::Status::OK;
  grpc::ClientContext context;
  Sign(&context);
  context.set_deadline(WallDeadline(deadline));
  const std::stop_callback cancel(stop, [&context] { context.TryCancel(); });
  v1::GetRootResponse response;
  return v1::NamespaceService::Stub(channel).GetRoot(&context, v1::GetRootRequest(), &response);
}

Dialer::Dialed Dialer::Dial(const Address& address, const std::stop_token& stop) {
  Dialed channel = Open(address);
  if (!channel.ok()) return channel;
  const grpc::Status status = CheckRoot(*channel, AttemptDeadline(), stop);
  switch (status.error_code()) {
    case grpc::StatusCode::OK:
      return channel;
    case grpc::StatusCode::DEADLINE_EXCEEDED:
      return Silent(options_.attempt_timeout);
    case grpc::StatusCode::UNIMPLEMENTED:
      return MakeError(Reason::kUnimplemented, absl::StatusCode::kUnimplemented,
                       "this server is too old for a root: upgrade the servers first");
    default:
      return CallFailure(status);
  }
}

bool Dialer::Probe(const Address& address, const v1::RequestHeader& header,
                   const std::stop_token& stop) {
  const Dialed channel = Dial(address, stop);
  if (!channel.ok()) return false;
  grpc::ClientContext context;
  Sign(&context);
  context.set_deadline(WallDeadline(AttemptDeadline()));
  const std::stop_callback cancel(stop, [&context] { context.TryCancel(); });
  v1::SyncRequest request;
  *request.mutable_header() = header;
  v1::SyncResponse response;
  return v1::TreeService::Stub(*channel).Sync(&context, request, &response).ok();
}

Dialer::Dialed Dialer::Open(const Address& address) {
  if (!address.problem.empty()) return NoServer(address.problem);
  if (options_.tls && options_.reload_tls) {
    std::optional<Tls> renewed = options_.reload_tls();
    if (renewed && PrepareTls(&*renewed).empty()) options_.tls = std::move(renewed);
  }
  return OpenChannel(address, options_.tls, options_.attempt_timeout, has_session_,
                     options_.interceptors);
}

}  // namespace pando::client::internal
