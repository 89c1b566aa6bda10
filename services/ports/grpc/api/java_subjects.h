// JavaSubjects finds the second x509 identity of a caller: the subject of its certificate as Java
// spells it, where that differs from Pando's spelling (tls/subject.h).
//
// It caches recent results by certificate, because gRPC keeps no state for a connection, and
// parsing a certificate takes longer than a whole call. ServerState owns it, and only the loop's
// thread uses it.
//
// Invariant: `bytes_` is the size of all keys and values in `by_pem_`.
#ifndef PANDO_API_JAVA_SUBJECTS_H_
#define PANDO_API_JAVA_SUBJECTS_H_

#include <grpcpp/security/auth_context.h>

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

#include "absl/container/flat_hash_map.h"
#include "model/acl.h"

namespace pando::api {

// The cache is emptied when it has grown beyond this size, which is enough for several thousand
// certificates of the usual size.
inline constexpr size_t kJavaSubjectsBytesMax = size_t{8} << 20;

class JavaSubjects {
 public:
  // Returns the identity with Java's spelling of `subject`, which is the id that
  // CertificateIdentity() returns for `connection`. Returns nothing if Java spells it the same, or
  // if Java's spelling is longer than kIdentityBytesMax.
  std::optional<model::Identity> Find(const grpc::AuthContext& connection,
                                      std::string_view subject);

 private:
  std::string SubjectOf(absl::string_view pem);

  absl::flat_hash_map<std::string, std::string> by_pem_;
  size_t bytes_ = 0;
};

}  // namespace pando::api

#endif  // PANDO_API_JAVA_SUBJECTS_H_
