// Dialer: the steps from endpoints to a usable channel, which may block. Not thread-safe. Internal:
// shared with the command line.
#ifndef PANDO_CLIENTS_CPP_INCLUDE_PANDO_CLIENT_INTERNAL_DIALER_H_
#define PANDO_CLIENTS_CPP_INCLUDE_PANDO_CLIENT_INTERNAL_DIALER_H_

#include <grpcpp/channel.h>
#include <grpcpp/client_context.h>

#include <chrono>
#include <memory>
#include <stop_token>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "pando/client/internal/channel.h"
#include "pando/client/internal/credentials_loader.h"
#include "pando/client/internal/resolver.h"
#include "pando/client/options.h"
#include "pando/v1/common.pb.h"

namespace pando::client::internal {

class Dialer final {
 public:
  using Deadline = std::chrono::steady_clock::time_point;
  using Dialed = absl::StatusOr<std::shared_ptr<grpc::Channel>>;

  // `has_session`: see OpenChannel. REQUIRES: `options` are valid.
  Dialer(const Options& options, bool has_session);

  Resolver& resolver() { return resolver_; }
  // The options, with the `tls` and `identities` that were last loaded.
  const Options& options() const { return options_; }
  // Asks the program for its credentials, which later channels and calls then use. The errors are
  // those of CredentialsLoader::Load.
  absl::Status LoadCredentials(std::chrono::milliseconds timeout, const std::stop_token& stop);
  // Waits for the program's callbacks that are still running.
  void Finish();
  // Adds the credentials and the root to a call.
  void Sign(grpc::ClientContext* context) const;

  // Returns a channel whose server has accepted the connection. kNoServer: the deadline has passed.
  Dialed Connect(const Address& address, Deadline deadline);
  // Returns a channel, which its first call connects. `timeout` is that of the caller's attempt.
  Dialed Dial(const Address& address, std::chrono::milliseconds timeout);
  // Returns true if the server accepts `header`, and has caught up with its leader.
  bool Probe(const Address& address, const v1::RequestHeader& header, const std::stop_token& stop);
  // Returns kUnauthenticated if the server of `channel` refuses the identities that were loaded
  // last. Any other outcome is OK.
  absl::Status CheckIdentitiesOn(const std::shared_ptr<grpc::Channel>& channel,
                                 const std::stop_token& stop) const;

 private:
  Dialed Open(const Address& address, std::chrono::milliseconds timeout);

  Options options_;
  const std::vector<std::string> fixed_identities_;  // those that the program gave as a list
  const std::string root_;
  const bool has_session_;
  Resolver resolver_;
  CredentialsLoader loader_;
};

}  // namespace pando::client::internal

#endif  // PANDO_CLIENTS_CPP_INCLUDE_PANDO_CLIENT_INTERNAL_DIALER_H_
