#include "config/config_check.h"

#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <cstring>
#include <filesystem>
#include <string>
#include <system_error>

#include "absl/strings/str_cat.h"
#include "base/read_file.h"
#include "base/text.h"
#include "config/withdrawal_files.h"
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
  if (config.action == Config::Action::kRehearse)
    PANDO_RETURN_IF_ERROR(tls::CheckServesAllClientsOfJava(config.client_tls));
  std::string why = tls::FindRejection(*material, posix::WallNow(), /*mutual=*/false);
  if (why.empty()) why = absl::StrCat(transport::TryGrpcHandshake(*material).message());
  return why.empty() ? absl::OkStatus() : UnusableFile(config.client_tls.certificate, why);
}

absl::Status TryPeerTls(const Config& config) {
  const tls::Files& files = config.peer_tls;
  if (files.certificate.empty()) return absl::OkStatus();
  const absl::StatusOr<tls::Material> material = tls::Load(files);
  if (!material.ok()) return material.status();
  const std::string why = tls::FindRejection(*material, posix::WallNow(), /*mutual=*/true);
  if (!why.empty()) return UnusableFile(files.certificate, why);
  const std::string& host = config.ports.peer.advertise.host;
  const auto chain = tls::ReadCertificates(material->certificate_pem);
  // If this server's line in zoo.cfg has a wildcard address, it learns its host from the other
  // servers during the takeover. That host may be `host` with a domain added, so a certificate for
  // such a name is not refused here.
  const migration::ZooServer* const own = config.replaced ? config.replaced->own() : nullptr;
  const bool may_have_domain =
      own != nullptr && own->peer.is_wildcard() &&
      std::ranges::any_of(material->own.names, [&](const std::string& name) {
        return name.starts_with(host + ".") || name.starts_with("*.");
      });
  if (!files.verify_hosts || may_have_domain || tls::IsValidForHost(chain->front().get(), host)) {
    return absl::OkStatus();
  }
  return UnusableFile(files.certificate,
                      absl::StrCat("the other servers will reject the certificate, because ", host,
                                   " is not among its subject alternative names; see "
                                   "--advertise-peer and --peer-tls-verify-hosts"));
}

// Returns the same path for all ways to name a folder, whether or not the folder exists. The result
// is empty if the folder cannot be looked up.
std::filesystem::path CanonicalFolder(std::filesystem::path folder) {
  std::error_code error;
  // weakly_canonical does not follow a link whose target does not exist.
  const std::filesystem::path target = std::filesystem::read_symlink(folder, error);
  if (!error) folder = folder.parent_path() / target;
  return std::filesystem::weakly_canonical(std::filesystem::absolute(folder, error), error) / "";
}

// Returns true if one of the folders in the path `file` is `folder`.
bool LeadsThrough(const std::filesystem::path& file, const std::filesystem::path& folder) {
  const std::filesystem::path wanted = CanonicalFolder(folder);
  if (wanted.empty()) return false;
  std::filesystem::path reached;
  for (const std::filesystem::path& name : file.parent_path()) {
    reached /= name;
    if (CanonicalFolder(reached) == wanted) return true;
  }
  return false;
}

absl::Status TryAuditLog(const std::string& path) {
  if (path.empty() || path == "-" || ::access(path.c_str(), W_OK) == 0) return absl::OkStatus();
  if (errno != ENOENT) return UnusableFile(path, std::strerror(errno));
  const std::filesystem::path folder = std::filesystem::path(path).parent_path() / ".";
  return ::access(folder.c_str(), W_OK) == 0 ? absl::OkStatus()
                                             : UnusableFile(path, std::strerror(errno));
}

}  // namespace

absl::Status CheckDifferences(const std::vector<migration::Difference>& differences) {
  if (differences.empty()) return absl::OkStatus();
  std::string reasons;
  std::string names;
  for (const migration::Difference& one : differences) {
    absl::StrAppend(&reasons, "\n  ", base::Printable(one.name + ": " + one.why));
    absl::StrAppend(&names, names.empty() ? "" : ",", base::Printable(one.name));
  }
  return absl::FailedPreconditionError(
      absl::StrCat("Pando would differ from this ZooKeeper:", reasons,
                   "\nTo start all the same, add --accept-differences ", names));
}

absl::Status TryConfig(const Config& config) {
  if (config.replaced) PANDO_RETURN_IF_ERROR(CheckDifferences(config.replaced->differences));
  PANDO_RETURN_IF_ERROR(TryClientTls(config));
  PANDO_RETURN_IF_ERROR(TryPeerTls(config));
  PANDO_RETURN_IF_ERROR(WithdrawalFiles(config).Read());
  // An audit log inside the data directory is not tried. That directory may not exist yet, and the
  // server creates it before it opens the audit log.
  if (!LeadsThrough(config.audit_log, config.data_dir))
    PANDO_RETURN_IF_ERROR(TryAuditLog(config.audit_log));
  if (!config.sasl.enabled()) return absl::OkStatus();
  return sasl::Authenticator::Start(config.sasl).status();
}

int PrintVerdict(const std::vector<std::string>& warnings, const absl::Status& verdict) {
  for (const std::string& warning : warnings) {
    std::printf("warning: %s\n", base::Printable(warning).c_str());
  }
  if (verdict.ok()) std::printf("the configuration is usable\n");
  std::fflush(stdout);
  const std::string message(verdict.message());
  for (const base::Line& line : base::NonBlankLines(message)) {
    std::fprintf(stderr, "%s%s\n", line.number == 1 ? "pandod: " : "",
                 base::Printable(line.text).c_str());
  }
  return verdict.ok() ? 0 : 1;
}

}  // namespace pando::server
