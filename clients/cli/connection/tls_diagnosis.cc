#include "cli/connection/tls_diagnosis.h"

#include <openssl/err.h>

#include <array>
#include <csignal>
#include <ctime>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/time/clock.h"
#include "base/check.h"
#include "base/host_name.h"
#include "tls/certificate.h"
#include "tls/openssl.h"

namespace pando::cli {
namespace {

constexpr unsigned char kAlpn[] = {2, 'h', '2'};

// Blocks SIGPIPE: if the server closes the connection, SSL_write must return an error and not end
// the program.
class NoPipeSignal {
 public:
  NoPipeSignal() {
    sigemptyset(&pipe_);
    sigaddset(&pipe_, SIGPIPE);
    pthread_sigmask(SIG_BLOCK, &pipe_, &before_);
  }
  ~NoPipeSignal() {
    const timespec now{};
    while (sigtimedwait(&pipe_, nullptr, &now) > 0) {
    }
    pthread_sigmask(SIG_SETMASK, &before_, nullptr);
  }
  NoPipeSignal(const NoPipeSignal&) = delete;
  NoPipeSignal& operator=(const NoPipeSignal&) = delete;

 private:
  sigset_t pipe_{};
  sigset_t before_{};
};

class Diagnosis {
 public:
  Diagnosis(const std::string& endpoint, const TlsOptions& options, const tls::Material& material)
      : endpoint_(endpoint),
        options_(options),
        material_(material),
        // The handshake ends even with an invalid certificate, so that this can say what is wrong.
        ssl_(MakeTlsClient(options, material, endpoint, /*verifies=*/false)) {
    SSL_set_cert_cb(
        ssl_.get(),
        [](SSL*, void* asked) {
          *static_cast<bool*>(asked) = true;
          return 1;
        },
        &asked_for_certificate_);
    CHECK(SSL_set_alpn_protos(ssl_.get(), kAlpn, sizeof kAlpn) == 0);
  }

  std::optional<Obstacle> Run(int fd) {
    SSL_set_fd(ssl_.get(), fd);
    return options_.on() ? WithTls() : WithoutTls();
  }

 private:
  static Obstacle OfTls(std::string text) { return {Obstacle::Kind::kTls, std::move(text)}; }

  // The client does not use TLS. Checks whether the server does.
  std::optional<Obstacle> WithoutTls() {
    const bool shaken = SSL_connect(ssl_.get()) == 1;
    ERR_clear_error();
    if (!shaken) return std::nullopt;
    return OfTls(absl::StrCat(endpoint_, " speaks TLS: name its CA with --tls-ca"));
  }

  std::optional<Obstacle> WithTls() {
    ERR_clear_error();
    const int shaken = SSL_connect(ssl_.get());
    if (shaken != 1) return WhyNoHandshake(shaken);
    const long verified = SSL_get_verify_result(ssl_.get());
    return verified == X509_V_OK ? WhyTurnedAway() : OfTls(WhyNotTrusted(verified));
  }

  std::optional<Obstacle> WhyNoHandshake(int result) {
    const int kind = SSL_get_error(ssl_.get(), result);
    const int reason = ERR_GET_REASON(ERR_peek_error());
    const std::string error = tls::TakeError();
    const bool said_nothing = BIO_number_read(SSL_get_rbio(ssl_.get())) == 0;
    if (said_nothing || reason == SSL_R_WRONG_VERSION_NUMBER) return std::nullopt;
    const bool slow = kind == SSL_ERROR_WANT_READ || kind == SSL_ERROR_WANT_WRITE;
    if (slow) return Obstacle();
    // TLS has no alert of its own for that.
    if (reason == SSL_R_TLSV1_ALERT_INTERNAL_ERROR) return ServerIsFull(endpoint_);
    return OfTls(absl::StrCat(endpoint_, ": the TLS handshake has failed: ", error));
  }

  std::string WhyNotTrusted(long verified) {
    const tls::X509Certificate shown(SSL_get1_peer_certificate(ssl_.get()));
    CHECK(shown != nullptr);
    const tls::Certificate certificate = tls::Describe(shown.get());
    const std::string whose = absl::StrCat(endpoint_, ": the server's certificate ");
    if (tls::IsOfUnknownIssuer(verified)) {
      return absl::StrCat(
          whose, "is signed by \"", certificate.issuer, "\", which is no CA of ",
          options_.files.ca.empty() ? "this system: name its CA with --tls-ca" : options_.files.ca);
    }
    switch (verified) {
      case X509_V_ERR_CERT_HAS_EXPIRED:
        return absl::StrCat(whose, "has expired at ", tls::TimeText(certificate.not_after));
      case X509_V_ERR_CERT_NOT_YET_VALID:
        return absl::StrCat(whose, "is not valid before ", tls::TimeText(certificate.not_before));
      case X509_V_ERR_HOSTNAME_MISMATCH:
      case X509_V_ERR_IP_ADDRESS_MISMATCH:
        return absl::StrCat(whose, "is for ", absl::StrJoin(certificate.names, ", "), ", not for ",
                            ExpectedName(options_, endpoint_),
                            ": connect to one of those names, or give one as --tls-server-name");
      default:
        return absl::StrCat(whose, "is not valid: ", X509_verify_cert_error_string(verified));
    }
  }

  // The server's certificate is valid. If the server rejects the client's, it closes the connection
  // now.
  Obstacle WhyTurnedAway() {
    const unsigned char* protocol = nullptr;
    unsigned int protocol_bytes = 0;
    SSL_get0_alpn_selected(ssl_.get(), &protocol, &protocol_bytes);
    std::array<char, 16> answer{};
    SSL_write(ssl_.get(), kHttp2Preface.data(), static_cast<int>(kHttp2Preface.size()));
    const int got = SSL_read(ssl_.get(), answer.data(), answer.size());
    const int kind = SSL_get_error(ssl_.get(), got);
    const std::string error = tls::TakeError();
    if (std::string_view(answer.data(), answer.size()).starts_with("HTTP/")) {
      return WrongPort(endpoint_, "an HTTP port");
    }
    // gRPC's servers agree on h2 in the handshake.
    if (protocol_bytes == 0)
      return WrongPort(endpoint_, "not a gRPC port, but perhaps ZooKeeper's");
    if (got > 0 || kind == SSL_ERROR_WANT_READ || !asked_for_certificate_) return {};
    return OfTls(WhyCertificateIsRefused());
  }

  std::string WhyCertificateIsRefused() const {
    if (material_.certificate_pem.empty()) {
      return absl::StrCat(endpoint_,
                          " demands a client certificate: give --tls-cert and --tls-key");
    }
    const base::WallTime now{absl::ToUnixMillis(absl::Now())};
    const tls::Certificate& own = material_.own;
    const tls::Certificate& first = material_.first_to_end;
    const std::string until = absl::StrCat(
        first.not_after < now ? "has expired at " : "valid until ", tls::TimeText(first.not_after),
        material_.CaEndsFirst() ? absl::StrCat(" with the CA \"", first.subject, "\"") : "");
    return absl::StrCat(endpoint_, " does not take the client certificate ",
                        options_.files.certificate, " (of \"", own.subject, "\", signed by \"",
                        own.issuer, "\", ", until, "): see the server's log");
  }

  const std::string& endpoint_;
  const TlsOptions& options_;
  const tls::Material& material_;
  bool asked_for_certificate_ = false;
  const tls::Connection ssl_;
};

}  // namespace

std::optional<Obstacle> DiagnoseTls(int fd, const std::string& endpoint, const TlsOptions& options,
                                    const tls::Material& material) {
  const NoPipeSignal no_signal;
  return Diagnosis(endpoint, options, material).Run(fd);
}

}  // namespace pando::cli
