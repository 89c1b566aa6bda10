// JavaSubjects: the second identity of a caller whose subject Java spells differently
// (tls/subject.h).
//
// Keeps recent results, because gRPC has no state for a connection, and parsing a certificate takes
// longer than a whole call. Not thread-safe.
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

// Room for several thousand certificates of the usual size.
inline constexpr size_t kJavaSubjectsBytesMax = size_t{8} << 20;

class JavaSubjects {
 public:
  // `subject` is the id that CertificateIdentity() returns for `connection`. Returns nothing if
  // Java spells it alike, or with more than kIdentityBytesMax.
  std::optional<model::Identity> Find(const grpc::AuthContext& connection,
                                      std::string_view subject);

 private:
  std::string SubjectOf(absl::string_view pem);

  absl::flat_hash_map<std::string, std::string> by_pem_;
  size_t bytes_ = 0;
};

}  // namespace pando::api

#endif  // PANDO_API_JAVA_SUBJECTS_H_
