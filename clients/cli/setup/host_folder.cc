#include "cli/setup/host_folder.h"

#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <ctime>

#include "absl/strings/str_cat.h"
#include "base/hash.h"
#include "base/status.h"
#include "cli/connection/tls_options.h"
#include "cli/files/files.h"
#include "cli/files/text_file.h"
#include "cli/setup/profile.h"
#include "tls/trial.h"

namespace pando::cli::setup {

std::string In(const std::string& folder, const std::string& name) {
  return absl::StrCat(folder, folder.ends_with('/') ? "" : "/", name);
}

std::string IssuedKeysLine(const std::string& text) {
  return absl::StrCat(absl::Hex(base::Hash64(text), absl::kZeroPad16), "\n");
}

absl::StatusOr<std::string> ReadText(const std::string& path) {
  return ReadUserText(path, kProfileBytesMax);
}

absl::StatusOr<std::string> ReadOptionalText(const std::string& path) {
  absl::StatusOr<std::string> text = ReadText(path);
  if (absl::IsNotFound(text.status())) return "";
  return text;
}

absl::Status MakePrivateFolder(const std::string& path) {
  if (::mkdir(path.c_str(), S_IRWXU) == 0) return absl::OkStatus();
  if (errno != EEXIST) return LocalError("cannot make the folder", path, errno);
  return absl::AlreadyExistsError(absl::StrCat(path, " exists already, and is never overwritten"));
}

absl::StatusOr<std::string> FileInMemory(std::string_view text) {
  const int fd = ::memfd_create("pando", MFD_CLOEXEC);
  if (fd < 0) return LocalError("cannot make", "a file in memory", errno);
  const std::string path = absl::StrCat("/proc/", ::getpid(), "/fd/", fd);
  PANDO_RETURN_IF_ERROR(WriteAll(fd, path, text));
  return path;
}

absl::StatusOr<tls::Material> LoadHostCertificates(const std::string& folder) {
  absl::StatusOr<tls::Material> material =
      LoadTlsFiles({.files = {.certificate = In(folder, kCertificateFile),
                              .key = In(folder, kKeyFile),
                              .ca = In(folder, kCaFile)}});
  if (!material.ok()) return absl::FailedPreconditionError(material.status().message());
  const base::WallTime now{int64_t{std::time(nullptr)} * 1'000};
  const std::string rejection = tls::FindRejection(*material, now, /*mutual=*/true);
  if (rejection.empty()) return material;
  return absl::FailedPreconditionError(
      absl::StrCat("the other servers would reject this server's certificate: ", rejection));
}

}  // namespace pando::cli::setup
