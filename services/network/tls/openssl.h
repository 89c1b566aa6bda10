// OpenSSL's objects as unique_ptrs, and its errors as text.
#ifndef PANDO_TLS_OPENSSL_H_
#define PANDO_TLS_OPENSSL_H_

#include <openssl/bio.h>
#include <openssl/evp.h>
#include <openssl/ssl.h>
#include <openssl/x509.h>
#include <openssl/x509v3.h>

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/status.h"

namespace pando::tls {

template <auto kFree>
struct Freed {
  template <class T>
  void operator()(T* object) const {
    kFree(object);
  }
};
using Bio = std::unique_ptr<BIO, Freed<BIO_free_all>>;
using PrivateKey = std::unique_ptr<EVP_PKEY, Freed<EVP_PKEY_free>>;
using X509Certificate = std::unique_ptr<X509, Freed<X509_free>>;
using RevocationList = std::unique_ptr<X509_CRL, Freed<X509_CRL_free>>;
using X509Store = std::unique_ptr<X509_STORE, Freed<X509_STORE_free>>;
using Context = std::unique_ptr<SSL_CTX, Freed<SSL_CTX_free>>;
using Connection = std::unique_ptr<SSL, Freed<SSL_free>>;

// `text` must outlive the result.
Bio ReadFrom(std::string_view text);

// Returns all certificates of a PEM text, in order, and ignores anything else in it. Fails if one
// cannot be read or there is none.
absl::StatusOr<std::vector<X509Certificate>> ReadCertificates(std::string_view pem);
// Returns the first private key of a PEM text. Never prompts for a passphrase.
absl::StatusOr<PrivateKey> ReadPrivateKey(std::string_view pem, std::string passphrase = "");
// Returns all revocation lists of a PEM text, which may have none.
absl::StatusOr<std::vector<RevocationList>> ReadRevocationLists(std::string_view pem);
// Returns a store that trusts every certificate in `pem`, self-signed or not. If `pem` has
// revocation lists, the store requires a current one from each CA of a chain.
absl::StatusOr<X509Store> ReadTrust(std::string_view pem);

// Formats a name as in RFC 2253, like Java's X500Principal and therefore ZooKeeper:
// "CN=alice,O=Example".
std::string NameText(const X509_NAME* name);

// Clears this thread's OpenSSL errors, and returns the text of the oldest; "" if there are none.
std::string TakeError();

}  // namespace pando::tls

#endif  // PANDO_TLS_OPENSSL_H_
