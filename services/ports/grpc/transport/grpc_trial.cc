#include "transport/grpc_trial.h"

#include <grpcpp/completion_queue.h>
#include <grpcpp/generic/async_generic_service.h>
#include <grpcpp/security/server_credentials.h>
#include <grpcpp/security/tls_certificate_provider.h>
#include <grpcpp/security/tls_credentials_options.h>
#include <grpcpp/server.h>
#include <grpcpp/server_builder.h>
#include <openssl/err.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <chrono>
#include <memory>
#include <vector>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "tls/http2.h"

namespace pando::transport {
namespace {

constexpr std::chrono::milliseconds kTurn{1};
constexpr int kTurnsMax = 30'000;

std::shared_ptr<grpc::ServerCredentials> TrialCredentials(const tls::Material& material) {
  const std::vector<grpc::experimental::IdentityKeyCertPair> pairs = {
      {.private_key = material.key_pem, .certificate_chain = material.certificate_pem}};
  grpc::experimental::TlsServerCredentialsOptions options(
      std::make_shared<grpc::experimental::StaticDataCertificateProvider>(pairs));
  options.watch_identity_key_cert_pairs();
  return grpc::experimental::TlsServerCredentials(options);
}

// Lets gRPC work for one turn. Returns false once the queue has been shut down.
bool Poll(grpc::CompletionQueue* queue) {
  void* tag = nullptr;
  bool ok = false;
  return queue->AsyncNext(&tag, &ok, std::chrono::system_clock::now() + kTurn) !=
         grpc::CompletionQueue::SHUTDOWN;
}

// The client and the server take turns on the calling thread.
absl::Status ConnectAsClient(int socket, grpc::CompletionQueue* server_queue) {
  const tls::Context context(SSL_CTX_new(TLS_client_method()));
  CHECK(context != nullptr);
  const tls::Connection client(SSL_new(context.get()));
  CHECK(client != nullptr);
  CHECK(SSL_set_fd(client.get(), socket) == 1);
  CHECK(SSL_set_alpn_protos(client.get(), tls::kHttp2, sizeof tls::kHttp2) == 0);
  // The first byte of HTTP/2 shows that gRPC has finished its side, too. It logs an error if it is
  // shut down before that.
  SSL_set_connect_state(client.get());
  char byte = 0;
  // Turns are counted instead of time, so that a pause of the process does not fail the trial.
  for (int turn = 0; turn < kTurnsMax; ++turn) {
    ERR_clear_error();  // gRPC shares this thread's errors.
    const int result = SSL_read(client.get(), &byte, 1);
    if (result == 1) return absl::OkStatus();
    const int error = SSL_get_error(client.get(), result);
    if (error != SSL_ERROR_WANT_READ && error != SSL_ERROR_WANT_WRITE) break;
    Poll(server_queue);
  }
  return absl::InvalidArgumentError(absl::StrCat(
      "gRPC cannot use this certificate, and its handshake fails (", tls::TakeError(), ")"));
}

}  // namespace

absl::Status TryGrpcHandshake(const tls::Material& material) {
  grpc::ServerBuilder builder;
  const std::unique_ptr<grpc::experimental::ExternalConnectionAcceptor> acceptor =
      builder.experimental().AddExternalConnectionAcceptor(
          grpc::ServerBuilder::experimental_type::ExternalConnectionType::FROM_FD,
          TrialCredentials(material));
  // Without a service, gRPC would queue requests of its own, to refuse calls.
  grpc::AsyncGenericService service;
  builder.RegisterAsyncGenericService(&service);
  const std::unique_ptr<grpc::ServerCompletionQueue> queue = builder.AddCompletionQueue();
  const std::unique_ptr<grpc::Server> server = builder.BuildAndStart();
  if (server == nullptr) return absl::InvalidArgumentError("gRPC cannot use this certificate");
  std::array<int, 2> sockets{};
  if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0, sockets.data()) != 0) {
    return absl::ErrnoToStatus(errno, "cannot open sockets to try the certificate");
  }
  grpc::experimental::ExternalConnectionAcceptor::NewConnectionParameters connection;
  connection.listener_fd = sockets[1];  // newer versions of gRPC insist on one
  connection.fd = sockets[1];           // gRPC closes it
  acceptor->HandleNewConnection(&connection);
  absl::Status shaken = ConnectAsClient(sockets[0], queue.get());
  close(sockets[0]);
  server->Shutdown(std::chrono::system_clock::now());
  queue->Shutdown();
  while (Poll(queue.get())) {
  }
  return shaken;
}

}  // namespace pando::transport
