// Fuzzes the parser of profiles. A refusal repeats nothing of the file, and what is accepted means
// the same when it is written out again.
#include <string>

#include "absl/strings/match.h"
#include "absl/strings/str_join.h"
#include "base/text.h"
#include "base/utf8.h"
#include "fuzz.h"
#include "pando/client/internal/profile.h"

namespace pando::client::internal {
namespace {

// The files of the corpus have this word in their values and blocks.
constexpr char kSecret[] = "hush";

std::string TextOf(const Profile& profile) {
  std::string text = "endpoints = " + absl::StrJoin(profile.endpoints, ",") + "\n";
  for (const std::string& identity : profile.identities) text += "auth = " + identity + "\n";
  if (!profile.tls) return text + "tls = off\n";
  const Tls& tls = *profile.tls;
  if (!tls.server_name.empty()) text += "tls-server-name = " + tls.server_name + "\n";
  return text + tls.key + (tls.key.empty() ? tls.ca : tls.certificate);
}

void FuzzProfile(const std::string& bytes) {
  const absl::StatusOr<Profile> profile = ParseProfile(bytes);
  if (!profile.ok()) {
    const std::string message(profile.status().message());
    CHECK(absl::IsInvalidArgument(profile.status()));
    CHECK(base::Printable(message) == message);
    CHECK(!absl::StrContains(message, kSecret));
    return;
  }
  CHECK(!profile->endpoints.empty());
  for (const std::string& identity : profile->identities) CHECK(base::IsUtf8(identity));
  if (profile->tls) CHECK(profile->tls->key.empty() == profile->tls->certificate.empty());
  const std::string text = TextOf(*profile);
  if (text.size() > kProfileBytesMax) return;
  const absl::StatusOr<Profile> again = ParseProfile(text);
  CHECK(again.ok());
  CHECK(TextOf(*again) == text);
}

}  // namespace
}  // namespace pando::client::internal

FUZZ(bytes) { pando::client::internal::FuzzProfile(std::string(bytes)); }
