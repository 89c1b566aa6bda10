#include "api/java_subjects.h"

#include <grpc/grpc_security_constants.h>

#include <utility>
#include <vector>

#include "acl/scheme.h"
#include "tls/openssl.h"
#include "tls/subject.h"

namespace pando::api {

std::optional<model::Identity> JavaSubjects::Find(const grpc::AuthContext& connection,
                                                  std::string_view subject) {
  if (tls::IsSpelledAlikeInJava(subject)) return std::nullopt;
  const std::vector<grpc::string_ref> pems =
      connection.FindPropertyValues(GRPC_X509_PEM_CERT_PROPERTY_NAME);
  if (pems.size() != 1) return std::nullopt;
  std::string in_java = SubjectOf({pems.front().data(), pems.front().size()});
  if (in_java == subject) return std::nullopt;
  return acl::IdentityOfSubject(std::move(in_java));
}

std::string JavaSubjects::SubjectOf(absl::string_view pem) {
  if (const auto found = by_pem_.find(pem); found != by_pem_.end()) return found->second;
  const absl::StatusOr<std::vector<tls::X509Certificate>> certificates =
      tls::ReadCertificates({pem.data(), pem.size()});
  if (!certificates.ok()) return {};
  std::string subject = tls::JavaNameText(X509_get_subject_name(certificates->front().get()));

  if (bytes_ > kJavaSubjectsBytesMax) {
    by_pem_.clear();
    bytes_ = 0;
  }
  if (by_pem_.emplace(static_cast<std::string>(pem), subject).second)
    bytes_ += pem.size() + subject.size();
  return subject;
}

}  // namespace pando::api
