// Key stores: Java's JKS, and PKCS #12. They are read as PEM texts, like all other key material.
#ifndef PANDO_TLS_KEY_STORE_H_
#define PANDO_TLS_KEY_STORE_H_

#include <cstdint>
#include <string>
#include <string_view>

#include "base/status.h"

namespace pando::tls {

enum class StoreContent : uint8_t {
  kIdentity,  // the first private key, its certificate, and the issuers of that
  kTrust,     // what Java trusts: the trusted certificates, and that of each private key
};

// Looks only at the first bytes, so a damaged store is still a store.
bool IsKeyStore(std::string_view bytes);

// `password` is that of the store and of its key. An error does not name the file.
// REQUIRES: IsKeyStore(bytes).
absl::StatusOr<std::string> KeyStoreToPem(std::string_view bytes, const std::string& password,
                                          StoreContent content);

}  // namespace pando::tls

#endif  // PANDO_TLS_KEY_STORE_H_
