// Hashes of credentials in ZooKeeper's format, so that its ACLs can be migrated.
#ifndef PANDO_ACL_DIGEST_H_
#define PANDO_ACL_DIGEST_H_

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace pando::acl {

enum class DigestAlgorithm : uint8_t {
  kSha1,
  kSha256,
  kSha384,
  kSha512,
  kSha3With256,
  kSha3With512
};
inline constexpr char kDigestAlgorithmNames[] =
    "SHA1, SHA-256, SHA-384, SHA-512, SHA3-256 or SHA3-512";

// Takes Java's name of an algorithm, in any case and with or without its hyphen.
std::optional<DigestAlgorithm> ParseDigestAlgorithm(std::string_view name);
const char* NameOf(DigestAlgorithm algorithm);

// Converts "user:password" to "user:base64(hash(user:password))", the id in an ACL. Without a
// colon, all of it is the user, as in ZooKeeper.
std::string DigestOf(std::string_view credential,
                     DigestAlgorithm algorithm = DigestAlgorithm::kSha1);

// Returns true if `id` is USER:HASH with a hash as DigestOf makes it. A password in its place would
// be stored in plain text, and no client would match it.
bool IsDigest(std::string_view id);

// Returns the hash that is stored instead of a secret token, such as a session's. 32 bytes.
std::string Sha256(std::string_view token);

}  // namespace pando::acl

#endif  // PANDO_ACL_DIGEST_H_
