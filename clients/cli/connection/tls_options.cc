#include "cli/connection/tls_options.h"

namespace pando::cli {

absl::StatusOr<tls::Material> LoadTlsFiles(const TlsOptions& options) {
  if (options.files.certificate.empty() != options.files.key.empty()) {
    return absl::InvalidArgumentError("--tls-cert and --tls-key must be used together");
  }
  absl::StatusOr<tls::Material> material = tls::Load(options.files);
  if (!material.ok()) return absl::InvalidArgumentError(material.status().message());
  return material;
}

std::optional<client::Tls> ToClientTls(const TlsOptions& options, const tls::Material& material) {
  if (!options.on()) return std::nullopt;
  return client::Tls{.ca = material.ca_pem,
                     .certificate = material.certificate_pem,
                     .key = material.key_pem,
                     .server_name = options.server_name};
}

}  // namespace pando::cli
