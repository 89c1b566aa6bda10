#include "cli/doctor/http_get.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/host_port.h"
#include "base/status.h"
#include "cli/connection/probe_socket.h"
#include "cli/http/reader.h"
#include "cli/http/socket.h"
#include "tls/certificate.h"
#include "tls/openssl.h"

namespace pando::cli::doctor {
namespace {

using SteadyClock = std::chrono::steady_clock;

// Returns null if `options` do not ask for TLS.
absl::StatusOr<tls::Connection> MakeTls(const TlsOptions& options, const std::string& host) {
  if (!options.on()) return tls::Connection();
  const absl::StatusOr<tls::Material> material = LoadTlsFiles(options);
  if (!material.ok()) return material.status();
  const tls::Context context(SSL_CTX_new(TLS_client_method()));
  CHECK(context != nullptr);
  SSL_CTX_set_min_proto_version(context.get(), TLS1_2_VERSION);
  if (options.files.ca.empty()) SSL_CTX_set_default_verify_paths(context.get());
  tls::Connection connection(SSL_new(context.get()));
  SSL* const ssl = connection.get();
  CHECK(ssl != nullptr);
  SSL_set_connect_state(ssl);
  tls::Use(*material, ssl);
  SSL_set_verify(ssl, SSL_VERIFY_PEER, nullptr);
  const std::string name =
      tls::HostInCertificates(options.server_name.empty() ? host : options.server_name);
  X509_VERIFY_PARAM* const expected = SSL_get0_param(ssl);
  X509_VERIFY_PARAM_set_hostflags(expected, X509_CHECK_FLAG_NEVER_CHECK_SUBJECT);
  if (X509_VERIFY_PARAM_set1_ip_asc(expected, name.c_str()) != 1) {
    if (name.empty() || SSL_set1_host(ssl, name.c_str()) != 1) {
      return absl::InvalidArgumentError("no certificate can be valid for this host");
    }
    SSL_set_tlsext_host_name(ssl, name.c_str());
  }
  return connection;
}

absl::Status WhyClosed(const SSL* ssl) {
  const std::string error = tls::TakeError();
  if (ssl == nullptr) return absl::UnavailableError("it closes the connection: does it use TLS?");
  if (const long verified = SSL_get_verify_result(ssl); verified != X509_V_OK) {
    return absl::UnavailableError(
        absl::StrCat("its certificate is not valid: ", X509_verify_cert_error_string(verified)));
  }
  return absl::UnavailableError(
      absl::StrCat("TLS fails: ", error.empty() ? "it closes the connection" : error));
}

absl::Status SendAndReceive(const std::string& request, http::Socket* socket, HttpAnswer* answer) {
  PANDO_RETURN_IF_ERROR(socket->Handshake());
  answer->sent = std::chrono::system_clock::now();
  const SteadyClock::time_point sent = SteadyClock::now();
  PANDO_RETURN_IF_ERROR(socket->Write(request));
  http::Reader reader([socket](std::span<char> buffer) { return socket->ReadSome(buffer); });
  const auto on_head = [&](const http::Head& head) {
    answer->round_trip = SteadyClock::now() - sent;
    answer->status = head.status;
    return absl::OkStatus();
  };
  return reader.ReadResponse(on_head, [answer](std::string_view part) {
    answer->body += part;
    if (answer->body.size() <= kHttpAnswerBytesMax) return absl::OkStatus();
    return absl::OutOfRangeError("its answer is larger than 1 MiB, so it is not a server of Pando");
  });
}

}  // namespace

absl::StatusOr<HttpAnswer> HttpGet(const std::string& address, const std::string& path,
                                   const TlsOptions& tls, std::chrono::milliseconds timeout) {
  const SteadyClock::time_point deadline = SteadyClock::now() + timeout;
  const absl::StatusOr<ProbeSocket> connected = ProbeSocket::Connect(address, deadline);
  if (!connected.ok()) return connected.status();
  absl::StatusOr<tls::Connection> secure = MakeTls(tls, base::SplitHostPort(address).host);
  if (!secure.ok()) return secure.status();
  http::Socket socket(connected->fd(), *std::move(secure));
  socket.set_deadline(deadline);

  HttpAnswer answer;
  const absl::Status status = SendAndReceive(
      absl::StrCat("GET ", path, " HTTP/1.0\r\nHost: ", address, "\r\n\r\n"), &socket, &answer);
  if (status.ok()) return answer;
  if (absl::IsUnavailable(status)) return WhyClosed(socket.tls());
  if (!absl::IsInvalidArgument(status)) return absl::UnavailableError(status.message());
  return absl::DataLossError("its answer is not HTTP: is it another port, or does it use TLS?");
}

}  // namespace pando::cli::doctor
