#include "cli/certs/certs.h"

#include "absl/strings/str_cat.h"
#include "base/status.h"
#include "cli/certs/authority.h"
#include "cli/files/files.h"
#include "cli/files/new_file.h"
#include "cli/files/text_file.h"

namespace pando::cli {
namespace {

constexpr size_t kPemBytesMax = 1 << 20;
constexpr size_t kNameBytesMax = 63;  // X.520 has 64 for a common name
constexpr int kDaysMax = 36'500;

// Always included, for clients on the same machine or in the same pod.
const char* const kOwnHosts[] = {"localhost", "127.0.0.1", "::1"};

std::string PathOf(const CertsOptions& options, const std::string& name) {
  return absl::StrCat(options.dir, "/", name);
}

absl::Status WritePair(const CertsOptions& options, const std::string& name, const PemPair& pair) {
  PANDO_RETURN_IF_ERROR(ReplaceText(PathOf(options, absl::StrCat(name, ".key")), pair.key));
  return WriteRegularFile(PathOf(options, absl::StrCat(name, ".crt")), pair.certificate);
}

absl::StatusOr<Authority> MakeOrReadAuthority(const CertsOptions& options) {
  const std::string path = PathOf(options, "ca.crt");
  if (!IsPresent(path)) {
    Authority made = Authority::Make(options.days);
    PANDO_RETURN_IF_ERROR(WritePair(options, "ca", made.Pem()));
    return made;
  }
  const absl::StatusOr<std::string> certificate = ReadUserText(path, kPemBytesMax);
  if (!certificate.ok()) return certificate.status();
  const absl::StatusOr<std::string> key = ReadUserText(PathOf(options, "ca.key"), kPemBytesMax);
  if (!key.ok()) return key.status();
  absl::StatusOr<Authority> read = Authority::Read({*certificate, *key});
  if (!read.ok()) return base::Annotate(read.status(), path);
  return read;
}

// Names are used in file names and in comma-separated lists.
bool IsName(const std::string& text) {
  return !text.empty() && text.size() <= kNameBytesMax && text.front() != '.' &&
         HasOnly(text, ".-_");
}

bool IsHost(const std::string& text) {
  return !text.empty() && text.size() <= 253 && HasOnly(text, ".-_:*");
}

absl::Status CheckCertsOptions(const CertsOptions& options) {
  if (options.dir.empty()) return absl::InvalidArgumentError("DIR must name a folder");
  if (options.days < 1 || options.days > kDaysMax) {
    return absl::InvalidArgumentError(absl::StrCat("--days must be from 1 to ", kDaysMax));
  }
  for (const std::string& host : options.hosts) {
    if (IsHost(host)) continue;
    return absl::InvalidArgumentError(
        absl::StrCat("'", host, "' is neither a DNS name nor an IP address"));
  }
  for (const std::string& client : options.clients) {
    if (IsName(client) && client != "ca" && client != "server") continue;
    return absl::InvalidArgumentError(
        absl::StrCat("--client '", client, "': a name has letters, digits, '.', '-' and '_', at ",
                     "most ", kNameBytesMax, ", and is neither ca nor server"));
  }
  return absl::OkStatus();
}

}  // namespace

absl::Status MakeCerts(const CertsOptions& options) {
  PANDO_RETURN_IF_ERROR(CheckCertsOptions(options));
  PANDO_RETURN_IF_ERROR(MakeFolders(options.dir));
  absl::StatusOr<Authority> authority = MakeOrReadAuthority(options);
  if (!authority.ok()) return authority.status();

  std::vector<std::string> hosts = options.hosts;
  hosts.insert(hosts.end(), std::begin(kOwnHosts), std::end(kOwnHosts));
  PANDO_RETURN_IF_ERROR(
      WritePair(options, "server", authority->SignServer("server", hosts, options.days)));
  std::vector<std::string> clients = options.clients;
  if (clients.empty()) clients = {"client"};
  for (const std::string& client : clients) {
    PANDO_RETURN_IF_ERROR(WritePair(options, client, authority->SignClient(client, options.days)));
  }
  return absl::OkStatus();
}

}  // namespace pando::cli
