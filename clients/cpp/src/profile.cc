#include "pando/client/internal/profile.h"

#include <algorithm>
#include <cstdint>
#include <set>
#include <string_view>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "text.h"

namespace pando::client::internal {
namespace {

// What the lines of a profile say, before they are compared with each other.
struct ProfileParts {
  std::set<std::string> names;  // of the settings that have been read
  std::vector<std::string> endpoints;
  std::vector<std::string> identities;
  // TLS is the default, so that a truncated file never causes a password to be sent unencrypted.
  bool has_tls = true;
  std::string server_name;
  std::vector<std::string> certificates;
  std::vector<std::string> keys;
};

// Returns whether `text` is not empty, and has only letters, digits and these `signs`.
bool IsWord(std::string_view text, std::string_view signs) {
  return !text.empty() && std::all_of(text.begin(), text.end(), [signs](char c) {
    return absl::ascii_isalnum(static_cast<unsigned char>(c)) || signs.find(c) != signs.npos;
  });
}

bool IsProfileEndpoint(const std::string& item) {
  const std::string address = item.substr(0, item.find('/'));
  const size_t colon = address.find_last_not_of("0123456789");
  uint32_t port = 0;
  if (colon == address.npos || address[colon] != ':' ||
      !absl::SimpleAtoi(address.substr(colon + 1), &port) || port == 0 || port > UINT16_MAX) {
    return false;
  }
  const std::string_view host(address.data(), colon);
  const bool is_host = host.starts_with('[') && host.ends_with(']')
                           ? IsWord(host.substr(1, host.size() - 2), "_.-:%")
                           : IsWord(host, "_.-");
  return is_host && !HasControlCharacter(item) && !absl::StrContains(item, " ");
}

// Returns "" if the line is a setting, or else what is wrong.
std::string ReadSetting(const std::string& line, ProfileParts* parts) {
  const size_t equals = line.find('=');
  const std::string name = equals == line.npos ? "" : WithoutBlanks(line.substr(0, equals));
  const std::string value = WithoutBlanks(line.substr(equals + 1));
  if (name == "auth") return CheckIdentityText(parts->identities.emplace_back(value));
  if (!parts->names.insert(name).second) return name + " is set twice";
  if (name == "endpoints") {
    std::vector<std::string>& items = parts->endpoints;
    for (const auto item : absl::StrSplit(value, ',')) {
      items.push_back(WithoutBlanks({item.data(), item.size()}));
    }
    std::erase(items, "");
    const bool is_list =
        !items.empty() && std::all_of(items.begin(), items.end(), IsProfileEndpoint);
    return is_list ? "" : "expected endpoints like a:7400,b:7400 or a:7400,b:7400/app";
  }
  if (name == "tls") {
    parts->has_tls = value != "off";
    return value == "on" || value == "off" ? "" : "tls must be on or off";
  }
  if (name == "tls-server-name") {
    parts->server_name = value;
    return IsWord(value, "_.-:") ? "" : "tls-server-name must be a host name, without quotes";
  }
  return "expected NAME = VALUE with endpoints, auth, tls or tls-server-name, or a PEM block";
}

// Reads the block that begins at `*index`, and moves that to its last line. Returns "", or else
// what is wrong.
std::string ReadBlock(const std::vector<std::string>& lines, size_t* index, ProfileParts* parts) {
  const std::string& first = lines[*index];
  std::string block = first + "\n";
  do {
    ++*index;
    if (*index == lines.size() || lines[*index].starts_with("-----BEGIN ")) {
      return "the PEM block has no END line";
    }
    if (!lines[*index].empty()) absl::StrAppend(&block, lines[*index], "\n");
  } while (!lines[*index].starts_with("-----END "));
  if (!first.ends_with("-----") ||
      lines[*index] != absl::StrReplaceAll(first, {{"-----BEGIN ", "-----END "}})) {
    return "the BEGIN or END line of the PEM block is damaged";
  }
  if (first.ends_with(" CERTIFICATE-----")) parts->certificates.push_back(block);
  if (first.ends_with(" PRIVATE KEY-----")) parts->keys.push_back(block);
  return "";
}

absl::StatusOr<Profile> Assemble(ProfileParts parts) {
  const std::vector<std::string>& certificates = parts.certificates;
  if (parts.endpoints.empty()) {
    return absl::InvalidArgumentError("the line endpoints = HOST:PORT is missing");
  }
  if (parts.keys.size() > std::min<size_t>(certificates.size(), 1)) {
    return absl::InvalidArgumentError("it may have one private key, which needs its certificate");
  }
  Profile profile{std::move(parts.endpoints), std::move(parts.identities)};
  if (!parts.has_tls) {
    if (certificates.empty() && parts.server_name.empty()) return profile;
    return absl::InvalidArgumentError("tls = off contradicts its certificates or tls-server-name");
  }
  const bool has_key = !parts.keys.empty();
  profile.tls = {
      .ca = absl::StrJoin(certificates.begin() + (has_key ? 1 : 0), certificates.end(), ""),
      .certificate = has_key ? absl::StrJoin(certificates, "") : "",
      .key = has_key ? parts.keys.front() : "",
      .server_name = parts.server_name};
  return profile;
}

}  // namespace

absl::StatusOr<Profile> ParseProfile(const std::string& bytes) {
  if (bytes.size() > kProfileBytesMax) return absl::InvalidArgumentError("it is larger than 1 MiB");
  if (const std::string wrong = CheckFileText(bytes); !wrong.empty()) {
    return absl::InvalidArgumentError(wrong);
  }
  const std::vector<std::string> lines = TrimmedLines(bytes);
  ProfileParts parts;
  for (size_t index = 0; index < lines.size(); ++index) {
    const std::string& line = lines[index];
    if (line.empty() || line.starts_with('#')) continue;
    const size_t number = index + 1;
    const std::string wrong = line.starts_with("-----BEGIN ") ? ReadBlock(lines, &index, &parts)
                                                              : ReadSetting(line, &parts);
    if (!wrong.empty()) {
      return absl::InvalidArgumentError(absl::StrCat("line ", number, ": ", wrong));
    }
  }
  return Assemble(std::move(parts));
}

absl::Status CheckProfilePath(const std::string& path) {
  const std::string unspaced = absl::StrReplaceAll(path, {{" ", ""}, {"\t", ""}});
  const bool is_text = path.find_first_of("\r\n") != path.npos ||
                       absl::StrContains(path, "-----BEGIN ") ||
                       absl::StrContains(unspaced, "endpoints=");
  if (!is_text) return absl::OkStatus();
  return absl::InvalidArgumentError("expected the path of a profile, but got its text");
}

}  // namespace pando::client::internal
