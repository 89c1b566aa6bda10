#include "pando/client/credentials.h"

#include <array>
#include <cerrno>
#include <cstdio>
#include <filesystem>
#include <memory>
#include <system_error>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "errors.h"
#include "pando/client/internal/profile.h"
#include "pando/client/internal/root.h"
#include "pem.h"
#include "text.h"

namespace pando::client {
namespace {

// A system's whole list of CAs has about 200 KiB.
constexpr size_t kCredentialsFileBytesMax = 4 << 20;

// Returns a path that stays valid if the program changes its directory, as daemons do.
std::string AbsolutePath(const std::string& path) {
  if (path.empty()) return path;
  std::error_code error;
  const std::filesystem::path absolute = std::filesystem::absolute(path, error);
  return error ? path : absolute.string();
}

absl::StatusOr<std::string> ReadCredentialsFile(const std::string& path) {
  const auto unreadable = [&path] {
    const std::string cause = std::generic_category().message(errno);
    return Invalid(absl::StrCat(path, ": the file cannot be read: ", cause));
  };
  const auto close_file = [](FILE* open) { static_cast<void>(std::fclose(open)); };
  const std::unique_ptr<FILE, decltype(close_file)> file(std::fopen(path.c_str(), "rbe"),
                                                         close_file);
  if (file == nullptr) return unreadable();
  std::string text;
  std::array<char, 4096> block{};
  while (const size_t size = std::fread(block.data(), 1, block.size(), file.get())) {
    text.append(block.data(), size);
    if (text.size() > kCredentialsFileBytesMax) {
      return Invalid(path + ": the file is larger than 4 MiB");
    }
  }
  if (std::ferror(file.get()) != 0) return unreadable();
  if (text.empty()) return Invalid(path + ": the file is empty");
  if (const std::string wrong = CheckFileText(text); !wrong.empty()) {
    return Invalid(absl::StrCat(path, ": ", wrong));
  }
  return text;
}

absl::StatusOr<std::vector<std::string>> ReadIdentities(const std::string& path) {
  const absl::StatusOr<std::string> text = ReadCredentialsFile(path);
  if (!text.ok()) return text.status();
  const std::vector<std::string> lines = TrimmedLines(*text);
  std::vector<std::string> identities;
  for (size_t i = 0; i < lines.size(); ++i) {
    const std::string& line = lines[i];
    if (line.empty() || line.starts_with('#')) continue;
    const std::string wrong = CheckIdentityText(identities.emplace_back(line));
    if (!wrong.empty()) return Invalid(absl::StrCat(path, ": line ", i + 1, ": ", wrong));
  }
  if (!identities.empty()) return identities;
  return Invalid(path +
                 ": there is no credential in it; write one per line, like digest:user:password");
}

absl::StatusOr<Tls> ReadTls(const PemNames& paths, const std::string& server_name) {
  Tls tls{.server_name = server_name};
  for (const auto& [path, text] :
       {std::pair(paths.ca, &tls.ca), std::pair(paths.certificate, &tls.certificate),
        std::pair(paths.key, &tls.key)}) {
    if (path.empty()) continue;
    absl::StatusOr<std::string> read = ReadCredentialsFile(path);
    if (!read.ok()) return read.status();
    *text = *std::move(read);
  }
  if (const std::string wrong = PrepareTls(&tls, paths); !wrong.empty()) return Invalid(wrong);
  return tls;
}

absl::StatusOr<internal::Profile> ReadProfileFile(const std::string& path) {
  const absl::StatusOr<std::string> bytes = ReadCredentialsFile(path);
  if (!bytes.ok()) return bytes.status();
  absl::StatusOr<internal::Profile> profile = internal::ParseProfile(*bytes);
  const absl::Status form =
      profile.ok() ? internal::SplitRoot(profile->endpoints).status() : profile.status();
  std::string wrong(form.message());
  if (form.ok() && profile->tls) wrong = PrepareTls(&*profile->tls);
  if (wrong.empty()) return profile;
  return Invalid(absl::StrCat(path, ": ", wrong));
}

// Refuses a profile whose setting `tls` has changed. A session cannot turn TLS on or off, and a
// password that is meant for TLS must not be sent without it.
absl::StatusOr<internal::Profile> ReadProfileAgain(const std::string& path, bool has_tls) {
  absl::StatusOr<internal::Profile> profile = ReadProfileFile(path);
  if (!profile.ok() || profile->tls.has_value() == has_tls) return profile;
  return Invalid(path + ": the setting tls has changed, which needs a restart of the program");
}

}  // namespace

absl::StatusOr<Options> OptionsFromProfile(const std::string& path) {
  if (const absl::Status named = internal::CheckProfilePath(path); !named.ok()) {
    return Invalid(std::string{named.message()});
  }
  const std::string file = AbsolutePath(path);
  const absl::StatusOr<internal::Profile> first = ReadProfileFile(file);
  if (!first.ok()) return first.status();
  const bool has_tls = first->tls.has_value();
  Options options{.endpoints = first->endpoints};
  options.load_identities = [file, has_tls]() -> absl::StatusOr<std::vector<std::string>> {
    const absl::StatusOr<internal::Profile> profile = ReadProfileAgain(file, has_tls);
    if (!profile.ok()) return profile.status();
    return profile->identities;
  };
  if (!has_tls) return options;
  options.load_tls = [file]() -> absl::StatusOr<Tls> {
    const absl::StatusOr<internal::Profile> profile = ReadProfileAgain(file, /*has_tls=*/true);
    if (!profile.ok()) return profile.status();
    return *profile->tls;
  };
  return options;
}

LoadTls TlsFromFiles(const std::string& ca, const std::string& certificate, const std::string& key,
                     const std::string& server_name) {
  const PemNames paths{.ca = AbsolutePath(ca),
                       .certificate = AbsolutePath(certificate),
                       .key = AbsolutePath(key),
                       .are_files = true};
  return [paths, server_name] { return ReadTls(paths, server_name); };
}

LoadIdentities IdentitiesFromFile(const std::string& path) {
  return [path = AbsolutePath(path)] { return ReadIdentities(path); };
}

}  // namespace pando::client
