#include "server/config_check.h"

#include <csignal>
#include <cstdio>
#include <string>

#include "absl/strings/str_cat.h"
#include "base/read_file.h"
#include "base/text.h"
#include "posix/clock.h"
#include "sasl/authenticator.h"
#include "tls/trial.h"
#include "transport/grpc_trial.h"

namespace pando::server {
namespace {

absl::Status UnusableFile(const std::string& path, const std::string& why) {
  return absl::InvalidArgumentError(absl::StrCat(base::FileDisplayName(path), ": ", why));
}

absl::Status TryClientTls(const Config& config) {
  if (config.client_tls.certificate.empty()) return absl::OkStatus();
  PANDO_RETURN_IF_ERROR(tls::Load(config.http_tls()).status());
  const absl::StatusOr<tls::Material> material = tls::Load(config.client_tls);
  if (!material.ok()) return material.status();
  std::string why = tls::FindRejection(*material, posix::WallNow(), /*mutual=*/false);
  if (why.empty()) why = std::string(transport::TryGrpcHandshake(*material).message());
  return why.empty() ? absl::OkStatus() : UnusableFile(config.client_tls.certificate, why);
}

absl::Status TryPeerTls(const Config& config) {
  const tls::Files& files = config.peer_tls;
  if (files.certificate.empty()) return absl::OkStatus();
  const absl::StatusOr<tls::Material> material = tls::Load(files);
  if (!material.ok()) return material.status();
  const std::string why = tls::FindRejection(*material, posix::WallNow(), /*mutual=*/true);
  if (!why.empty()) return UnusableFile(files.certificate, why);
  const std::string& host = config.peer.advertise.host;
  const auto chain = tls::ReadCertificates(material->certificate_pem);
  if (!files.verify_hosts || tls::IsValidForHost(chain->front().get(), host)) {
    return absl::OkStatus();
  }
  return UnusableFile(files.certificate,
                      absl::StrCat("the other servers will reject the certificate, because ", host,
                                   " is not among its subject alternative names"));
}

absl::Status TryFiles(const Config& config) {
  PANDO_RETURN_IF_ERROR(TryClientTls(config));
  PANDO_RETURN_IF_ERROR(TryPeerTls(config));
  if (!config.sasl.enabled()) return absl::OkStatus();
  return sasl::Authenticator::Start(config.sasl).status();
}

}  // namespace

int CheckConfig(const Config& config) {
  std::signal(SIGPIPE, SIG_IGN);  // for the trial of gRPC
  base::ConfigureLog(config.log_format, base::Severity::kWarning);
  for (const std::string& warning : config.warnings) {
    std::printf("warning: %s\n", base::Printable(warning).c_str());
  }
  if (const absl::Status tried = TryFiles(config); !tried.ok()) {
    std::fprintf(stderr, "pandod: %s\n", base::Printable(std::string(tried.message())).c_str());
    return 1;
  }
  std::printf("the configuration is usable\n");
  return 0;
}

}  // namespace pando::server
