#include "cli/connection/credentials.h"

#include <algorithm>
#include <cstddef>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "base/read_file.h"
#include "base/status.h"
#include "base/text.h"
#include "base/utf8.h"
#include "cli/files/text_file.h"

namespace pando::cli {
namespace {

constexpr size_t kBytesMax = 64 << 10;

bool IsScheme(std::string_view text) {
  return !text.empty() && std::all_of(text.begin(), text.end(), [](char c) {
    return absl::ascii_isalnum(static_cast<unsigned char>(c)) || c == '-' || c == '_' || c == '.';
  });
}

}  // namespace

absl::StatusOr<std::vector<std::string>> ReadCredentials(const std::string& file) {
  const absl::StatusOr<std::string> text = ReadUserText(file, kBytesMax);
  if (!text.ok()) return absl::InvalidArgumentError(text.status().message());
  absl::StatusOr<std::vector<std::string>> credentials = ParseCredentials(*text);
  if (!credentials.ok()) return base::Annotate(credentials.status(), base::FileDisplayName(file));
  return credentials;
}

absl::StatusOr<std::vector<std::string>> ParseCredentials(std::string_view text) {
  std::vector<std::string> credentials;
  for (const base::Line& line : base::NonBlankLines(text)) {
    const std::string_view credential = base::TrimBlanks(line.text);
    if (credential.starts_with('#')) continue;
    const std::string wrong = CheckCredential(credentials.emplace_back(credential));
    if (!wrong.empty()) {
      return absl::InvalidArgumentError(absl::StrCat("line ", line.number, ": ", wrong));
    }
  }
  if (credentials.empty()) {
    return absl::InvalidArgumentError(
        "there is no credential in it; write one per line, like digest:user:password");
  }
  return credentials;
}

absl::StatusOr<std::string> ParsePassword(std::string_view text) {
  const std::vector<base::Line> lines = base::NonBlankLines(text);
  if (lines.empty()) return absl::InvalidArgumentError("there is no password in it");
  if (lines.size() > 1) {
    return absl::InvalidArgumentError(
        absl::StrCat("line ", lines[1].number, ": expected only one line, with the password"));
  }
  if (!IsCredentialText(lines[0].text)) {
    return absl::InvalidArgumentError(absl::StrCat(
        "line ", lines[0].number, ": a password must be UTF-8 without control characters"));
  }
  return std::string(lines[0].text);
}

std::string CheckCredential(const std::string& text) {
  const size_t colon = text.find(':');
  if (colon == std::string::npos || !IsScheme(std::string_view(text).substr(0, colon))) {
    return "a credential has the form SCHEME:CREDENTIAL, without quotes, like digest:user:password";
  }
  if (!IsCredentialText(text)) return "a credential must be UTF-8 without control characters";
  return "";
}

bool IsCredentialText(std::string_view text) {
  return base::IsUtf8(text) && std::none_of(text.begin(), text.end(), [](char c) {
           return absl::ascii_iscntrl(static_cast<unsigned char>(c));
         });
}

}  // namespace pando::cli
