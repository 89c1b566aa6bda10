#include "cli/setup/profile.h"

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "base/read_file.h"
#include "base/remembered.h"
#include "base/status.h"
#include "cli/files/text_file.h"
#include "model/path.h"
#include "pando/client/internal/root.h"

namespace pando::cli {
namespace {

absl::Status CheckProfileRoot(const std::vector<std::string>& endpoints) {
  const auto split = client::internal::SplitRoot(endpoints);
  if (!split.ok() || split->root.empty()) return split.status();
  return base::Annotate(model::ValidatePath(split->root), "the root is not a valid path");
}

TlsOptions TlsOfProfile(const client::Tls& tls, const std::string& path) {
  TlsOptions options{.asked = true, .server_name = tls.server_name};
  if (!tls.ca.empty()) options.files.ca = path;
  if (!tls.key.empty()) options.files.certificate = options.files.key = path;
  return options;
}

}  // namespace

absl::StatusOr<Profile> ReadProfile(const std::string& path) {
  PANDO_RETURN_IF_ERROR(client::internal::CheckProfilePath(path));
  const absl::StatusOr<std::string> bytes = base::ReadFileOrRememberedPipe(path, kProfileBytesMax);
  if (!bytes.ok()) return absl::InvalidArgumentError(bytes.status().message());
  const absl::StatusOr<client::internal::Profile> parsed =
      client::internal::ParseProfile(ConvertUtf16(*bytes));
  const absl::Status form = parsed.ok() ? CheckProfileRoot(parsed->endpoints) : parsed.status();
  if (!form.ok()) {
    return absl::InvalidArgumentError(
        absl::StrCat("the profile ", base::FileDisplayName(path), ": ", form.message()));
  }
  return Profile{.endpoints = parsed->endpoints,
                 .credentials = parsed->identities,
                 .tls = parsed->tls ? TlsOfProfile(*parsed->tls, path) : TlsOptions()};
}

std::string ProfileText(const std::vector<std::string>& endpoints,
                        const std::vector<std::string>& credentials, const std::string& pem) {
  std::string text =
      absl::StrCat("# A profile for the clients of Pando. It has a private key: keep it secret.\n",
                   "endpoints = ", absl::StrJoin(endpoints, ","), "\n");
  for (const std::string& credential : credentials) {
    absl::StrAppend(&text, "auth = ", credential, "\n");
  }
  return text + pem;
}

}  // namespace pando::cli
