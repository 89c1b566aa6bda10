#include "cli/doctor/http_get.h"

#include <fcntl.h>
#include <openssl/err.h>
#include <poll.h>

#include <array>
#include <csignal>
#include <functional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/host_port.h"
#include "base/status.h"
#include "cli/connection/probe_socket.h"
#include "tls/certificate.h"
#include "tls/openssl.h"

namespace pando::cli::doctor {
namespace {

using SteadyClock = std::chrono::steady_clock;

// Returns a BIO that speaks TLS to `host`, with the BIO that is pushed below it.
absl::StatusOr<tls::Bio> MakeTlsBio(const TlsOptions& options, const std::string& host) {
  const absl::StatusOr<tls::Material> material = LoadTlsFiles(options);
  if (!material.ok()) return material.status();
  const tls::Context context(SSL_CTX_new(TLS_client_method()));
  CHECK(context != nullptr);
  SSL_CTX_set_min_proto_version(context.get(), TLS1_2_VERSION);
  if (options.files.ca.empty()) SSL_CTX_set_default_verify_paths(context.get());
  tls::Bio bio(BIO_new_ssl(context.get(), /*client=*/1));
  CHECK(bio != nullptr);
  SSL* ssl = nullptr;
  BIO_get_ssl(bio.get(), &ssl);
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
  ERR_clear_error();
  return bio;
}

// Repeats `step`, an operation on `bio`, until it does not have to wait. Returns its result.
absl::StatusOr<long> Complete(BIO* bio, int fd, SteadyClock::time_point deadline,
                              const std::function<long()>& step) {
  for (;;) {
    const auto left = std::chrono::ceil<std::chrono::milliseconds>(deadline - SteadyClock::now());
    if (left.count() <= 0) return absl::UnavailableError("it does not answer in time");
    const long result = step();
    if (result > 0 || !BIO_should_retry(bio)) return result;
    pollfd wanted{.fd = fd, .events = POLLIN, .revents = 0};
    if (BIO_should_write(bio)) wanted.events = POLLOUT;
    ::poll(&wanted, 1, static_cast<int>(left.count()));
  }
}

absl::Status WhyClosed(BIO* bio) {
  SSL* ssl = nullptr;
  if (BIO_method_type(bio) == BIO_TYPE_SSL) BIO_get_ssl(bio, &ssl);
  const std::string error = tls::TakeError();
  if (ssl == nullptr) return absl::UnavailableError("it closes the connection: does it use TLS?");
  if (const long verified = SSL_get_verify_result(ssl); verified != X509_V_OK) {
    return absl::UnavailableError(
        absl::StrCat("its certificate is not valid: ", X509_verify_cert_error_string(verified)));
  }
  return absl::UnavailableError(
      absl::StrCat("TLS fails: ", error.empty() ? "it closes the connection" : error));
}

// OpenSSL writes to sockets without MSG_NOSIGNAL.
void BlockPipeSignal() {
  sigset_t pipe;
  sigemptyset(&pipe);
  sigaddset(&pipe, SIGPIPE);
  pthread_sigmask(SIG_BLOCK, &pipe, nullptr);
}

}  // namespace

absl::StatusOr<HttpAnswer> HttpGet(const std::string& address, const std::string& path,
                                   const TlsOptions& tls, std::chrono::milliseconds timeout) {
  BlockPipeSignal();
  const SteadyClock::time_point deadline = SteadyClock::now() + timeout;
  const absl::StatusOr<ProbeSocket> socket = ProbeSocket::Connect(address, deadline);
  if (!socket.ok()) return socket.status();
  const int fd = socket->fd();
  ::fcntl(fd, F_SETFL, O_NONBLOCK);
  tls::Bio bio(BIO_new_socket(fd, BIO_NOCLOSE));
  CHECK(bio != nullptr);
  const auto complete = [&](const std::function<long()>& step) -> absl::Status {
    const absl::StatusOr<long> result = Complete(bio.get(), fd, deadline, step);
    return result.ok() && *result <= 0 ? WhyClosed(bio.get()) : result.status();
  };
  if (tls.on()) {
    absl::StatusOr<tls::Bio> secure = MakeTlsBio(tls, base::SplitHostPort(address).host);
    if (!secure.ok()) return secure.status();
    BIO_push(secure->get(), bio.release());
    bio = *std::move(secure);
    PANDO_RETURN_IF_ERROR(complete([&] { return BIO_do_handshake(bio.get()); }));
  }

  // HTTP/1.0, so that a proxy in between does not answer in chunks.
  const std::string request =
      absl::StrCat("GET ", path, " HTTP/1.0\r\nHost: ", address, "\r\n\r\n");
  HttpAnswer answer;
  answer.sent = std::chrono::system_clock::now();
  const SteadyClock::time_point sent = SteadyClock::now();
  PANDO_RETURN_IF_ERROR(complete(
      [&] { return BIO_write(bio.get(), request.data(), static_cast<int>(request.size())); }));
  std::array<char, 4096> part{};
  while (answer.bytes.size() <= kHttpAnswerBytesMax) {
    const absl::StatusOr<long> count = Complete(bio.get(), fd, deadline, [&] {
      return BIO_read(bio.get(), part.data(), static_cast<int>(part.size()));
    });
    if (!count.ok()) return count.status();
    if (*count <= 0 && answer.bytes.empty()) return WhyClosed(bio.get());
    if (*count <= 0) return answer;
    if (answer.bytes.empty()) answer.round_trip = SteadyClock::now() - sent;
    answer.bytes.append(part.data(), static_cast<size_t>(*count));
  }
  return absl::UnavailableError("its answer is larger than 1 MiB, so it is not a server of Pando");
}

}  // namespace pando::cli::doctor
