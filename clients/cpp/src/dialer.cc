#include "pando/client/internal/dialer.h"

#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "errors.h"
#include "pando/client/internal/root.h"
#include "pando/v1/tree.grpc.pb.h"
#include "pem.h"

namespace pando::client::internal {

Dialer::Dialer(const Options& options, bool has_session)
    : options_(options),
      fixed_identities_(options.identities),
      root_(SplitRoot(options.endpoints)->root),
      has_session_(has_session),
      resolver_(options),
      loader_(options) {}

absl::Status Dialer::LoadCredentials(std::chrono::milliseconds timeout,
                                     const std::stop_token& stop) {
  absl::StatusOr<CredentialsLoader::Loaded> loaded = loader_.Load(timeout, stop);
  if (!loaded.ok()) return loaded.status();
  if (loaded->tls) options_.tls = std::move(loaded->tls);
  options_.identities = std::move(loaded->identities);
  options_.identities.insert(options_.identities.begin(), fixed_identities_.begin(),
                             fixed_identities_.end());
  return absl::OkStatus();
}

void Dialer::Finish() {
  resolver_.Finish();
  loader_.Finish();
}

void Dialer::Sign(grpc::ClientContext* context) const {
  AddIdentities(options_.identities, context);
  if (!root_.empty()) context->AddMetadata(kRootKey, root_);
}

Dialer::Dialed Dialer::Connect(const Address& address, Deadline deadline) {
  Dialed channel = Open(address, options_.attempt_timeout);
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

Dialer::Dialed Dialer::Dial(const Address& address, std::chrono::milliseconds timeout) {
  // gRPC's own connect timeout is set longer than the attempt's, so that a silent server always
  // causes the same error.
  return Open(address, 2 * timeout);
}

bool Dialer::Probe(const Address& address, const v1::RequestHeader& header,
                   const std::stop_token& stop) {
  const Dialed channel = Dial(address, options_.attempt_timeout);
  if (!channel.ok()) return false;
  grpc::ClientContext context;
  Sign(&context);
  context.set_deadline(WallDeadline(Deadline::clock::now() + options_.attempt_timeout));
  const std::stop_callback cancel(stop, [&context] { context.TryCancel(); });
  v1::SyncRequest request;
  *request.mutable_header() = header;
  v1::SyncResponse response;
  return v1::TreeService::Stub(*channel).Sync(&context, request, &response).ok();
}

absl::Status Dialer::CheckIdentitiesOn(const std::shared_ptr<grpc::Channel>& channel,
                                       const std::stop_token& stop) const {
  grpc::ClientContext context;
  Sign(&context);
  context.set_deadline(WallDeadline(Deadline::clock::now() + options_.connect_timeout));
  const std::stop_callback cancel(stop, [&context] { context.TryCancel(); });
  v1::WhoAmIResponse response;
  const grpc::Status status =
      v1::TreeService::Stub(channel).WhoAmI(&context, v1::WhoAmIRequest(), &response);
  if (status.ok() || ReasonOf(CallFailure(status)) != Reason::kUnauthenticated) {
    return absl::OkStatus();
  }
  return MakeError(Reason::kUnauthenticated, absl::StatusCode::kUnauthenticated,
                   absl::StrCat("the server refuses the new identities: ", status.error_message()));
}

Dialer::Dialed Dialer::Open(const Address& address, std::chrono::milliseconds timeout) {
  if (!address.problem.empty()) return NoServer(address.problem);
  if (options_.tls && options_.reload_tls) {
    std::optional<Tls> renewed = options_.reload_tls();
    if (renewed && PrepareTls(&*renewed).empty()) options_.tls = std::move(renewed);
  }
  return OpenChannel(address, options_.tls, timeout, has_session_, options_.interceptors);
}

}  // namespace pando::client::internal
