#include "pando/client/credentials.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdio>
#include <filesystem>
#include <memory>
#include <string_view>
#include <system_error>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "errors.h"
#include "pem.h"
#include "utf8.h"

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
  return text;
}

// Also removes byte order marks, and the invisible blanks that come with text from a web page.
std::string_view WithoutBlanks(std::string_view text) {
  constexpr std::array<std::string_view, 9> kBlanks = {
      " ", "\t", "\v", "\f", "\u00a0", "\u200b", "\u202f", "\u3000", "\ufeff"};
  for (size_t before = 0; before != text.size();) {
    before = text.size();
    for (const std::string_view blank : kBlanks) {
      if (text.starts_with(blank)) text.remove_prefix(blank.size());
      if (text.ends_with(blank)) text.remove_suffix(blank.size());
    }
  }
  return text;
}

// Returns "" if the line is an identity, or else what is wrong. It never quotes the line, which may
// hold a password.
std::string CheckIdentityLine(const std::string& line) {
  if (!IsUtf8(line) || HasControlCharacter(line)) {
    return "a credential must be UTF-8 without control characters; save the file as UTF-8";
  }
  const auto scheme_end = std::find_if_not(line.begin(), line.end(), [](char c) {
    return absl::ascii_isalnum(static_cast<unsigned char>(c)) || c == '-' || c == '_' || c == '.';
  });
  if (scheme_end != line.begin() && scheme_end != line.end() && *scheme_end == ':') return "";
  return "a credential has the form SCHEME:CREDENTIAL, without quotes, like digest:user:password";
}

absl::StatusOr<std::vector<std::string>> ReadIdentities(const std::string& path) {
  const absl::StatusOr<std::string> text = ReadCredentialsFile(path);
  if (!text.ok()) return text.status();
  const std::vector<std::string> lines =
      absl::StrSplit(absl::StrReplaceAll(*text, {{"\r\n", "\n"}}), absl::ByAnyChar("\r\n"));
  std::vector<std::string> identities;
  for (size_t i = 0; i < lines.size(); ++i) {
    const std::string_view line = WithoutBlanks(lines[i]);
    if (line.empty() || line.starts_with('#')) continue;
    const std::string wrong = CheckIdentityLine(identities.emplace_back(line));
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

}  // namespace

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
