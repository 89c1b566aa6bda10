// Schemes: the identities that an entry of an ACL can name, as in ZooKeeper.
//
//   world:anyone               every client
//   digest:user:HASH           clients with user:password; HASH is base64(sha1(user:password))
//   ip:ADDRESS or ADDRESS/BITS clients with such an address, IPv4 or IPv6
//   x509:SUBJECT               clients with a certificate of that subject
//   sasl:USER                  clients that SASL has authenticated as that user or principal
//   auth:                      in requests only: all identities that the caller has authenticated
#ifndef PANDO_ACL_SCHEME_H_
#define PANDO_ACL_SCHEME_H_

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "model/acl.h"
#include "model/reply.h"

namespace pando::acl {

inline const model::Identity kAnyone = {"world", "anyone"};
inline constexpr char kAuthScheme[] = "auth";
inline constexpr char kDigestScheme[] = "digest";
inline constexpr char kIpScheme[] = "ip";
inline constexpr char kX509Scheme[] = "x509";
inline constexpr char kSaslScheme[] = "sasl";

// The version of the state machine from which an ACL can have the scheme sasl.
inline constexpr uint32_t kSaslMachineVersion = 3;

// As in ZooKeeper, world and the client's address do not count as authentication.
bool IsAuthenticated(const model::Identity& identity);

// Converts the ACL `asked` in the request of a client with `identities` to that of the node: drops
// repetitions, then replaces auth. Returns INVALID_ACL if the result is invalid. As in ZooKeeper,
// any permissions are valid, including none and unknown bits. Below kSaslMachineVersion, sasl is an
// unknown scheme, and auth leaves its identities out.
[[nodiscard]] model::Error Resolve(const model::Acl& asked,
                                   const std::vector<model::Identity>& identities,
                                   uint32_t machine_version, model::Acl* out);
// The same for the newest version. Not for the state machine.
[[nodiscard]] model::Error Resolve(const model::Acl& asked,
                                   const std::vector<model::Identity>& identities, model::Acl* out);

// Removes the entries that repeat an earlier one, and those beyond the point at which Resolve()
// gives up. Does not change the result of Resolve().
void DropRepetitions(model::Acl* acl);

// The size of an ACL as kAclBytesMax counts it.
size_t BytesOf(const model::Acl& acl);

// Returns the identity for the subject of a client's certificate, in the format of RFC 2253.
// Returns nullopt if it is empty or longer than kIdentityBytesMax.
std::optional<model::Identity> IdentityOfSubject(std::string subject);

// Returns true if `address` is in `range`, ADDRESS or ADDRESS/BITS; false if either is malformed.
bool AddressIsWithin(std::string_view address, std::string_view range);
bool IsAddressRange(std::string_view range);

}  // namespace pando::acl

#endif  // PANDO_ACL_SCHEME_H_
