#include "acl/digest.h"

#include <openssl/evp.h>

#include <algorithm>
#include <array>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "base/check.h"
#include "base/status.h"

namespace pando::acl {

namespace {

std::string Hash(const EVP_MD* algorithm, std::string_view bytes) {
  std::array<unsigned char, EVP_MAX_MD_SIZE> hash;
  unsigned int size = 0;
  CHECK(EVP_Digest(bytes.data(), bytes.size(), hash.data(), &size, algorithm, nullptr) == 1);
  return {reinterpret_cast<const char*>(hash.data()), size};
}

struct NamedAlgorithm {
  const char* name;
  const EVP_MD* (*get)();
  size_t hash_bytes;
};

// In the order of DigestAlgorithm.
constexpr NamedAlgorithm kAlgorithms[] = {
    {"SHA1", EVP_sha1, 20},      {"SHA-256", EVP_sha256, 32},    {"SHA-384", EVP_sha384, 48},
    {"SHA-512", EVP_sha512, 64}, {"SHA3-256", EVP_sha3_256, 32}, {"SHA3-512", EVP_sha3_512, 64}};

}  // namespace

std::optional<DigestAlgorithm> ParseDigestAlgorithm(std::string_view name) {
  const auto plain = [](std::string_view text) {
    return absl::AsciiStrToUpper(absl::StrReplaceAll(base::View(text), {{"-", ""}}));
  };
  for (size_t i = 0; i < std::size(kAlgorithms); ++i) {
    if (plain(name) == plain(kAlgorithms[i].name)) return static_cast<DigestAlgorithm>(i);
  }
  return std::nullopt;
}

const char* NameOf(DigestAlgorithm algorithm) {
  return kAlgorithms[static_cast<size_t>(algorithm)].name;
}

std::string DigestOf(std::string_view credential, DigestAlgorithm algorithm) {
  const std::string_view user = credential.substr(0, credential.find(':'));
  const EVP_MD* const hash = kAlgorithms[static_cast<size_t>(algorithm)].get();
  return absl::StrCat(base::View(user), ":", absl::Base64Escape(Hash(hash, credential)));
}

bool IsDigest(std::string_view id) {
  const size_t colon = id.find(':');
  if (colon == std::string_view::npos || colon == 0) return false;
  std::string hash;
  return absl::Base64Unescape(base::View(id.substr(colon + 1)), &hash) &&
         std::ranges::count(kAlgorithms, hash.size(), &NamedAlgorithm::hash_bytes) > 0;
}

std::string Sha256(std::string_view token) { return Hash(EVP_sha256(), token); }

}  // namespace pando::acl
