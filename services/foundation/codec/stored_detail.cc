#include "codec/stored_detail.h"

#include <algorithm>
#include <iterator>
#include <optional>
#include <string_view>
#include <utility>

#include "base/check.h"
#include "model/cause.h"

namespace pando::codec {
namespace {

using model::Cause;

struct StoredCause {
  Cause cause;
  std::string_view pattern;  // A '$' stands for the error's subject.
};

constexpr StoredCause kStoredCauses[] = {
    {Cause::kAuthWithoutCredentials,
     "auth names whoever the caller is, who has authenticated as nobody"},
    {Cause::kInvalidWorldId, "of the scheme world there is only world:anyone"},
    {Cause::kInvalidDigestId, "a digest is user:base64(sha1(user:password))"},
    {Cause::kInvalidIpId, "an ip is ADDRESS or ADDRESS/BITS"},
    {Cause::kEmptyX509Id, "an x509 identity is the subject of a certificate"},
    {Cause::kUnknownScheme, "there is no scheme $: it is world, auth, digest, ip or x509"},
    {Cause::kEmptyAcl, "an ACL has at least one entry"},
    {Cause::kTooManyAclEntries, "an ACL has at most $ entries"},
    {Cause::kAclTooLarge, "an ACL has at most $ bytes"},
    {Cause::kIdNotUtf8, "an identity must be UTF-8"},

    {Cause::kDeniedByAcl, "the node's ACL does not grant that"},
    {Cause::kOnlyForSuperuser, "only the superuser may create or delete it"},

    {Cause::kNegativeVersion, "an expected version is not negative"},
    {Cause::kTtlOutOfRange, "a TTL is 1 to $ ms"},
    {Cause::kTtlOfOtherKind, "only a TTL node has a TTL"},
    {Cause::kFirstSequenceOutOfRange, "creates_min is 0 to $"},
    {Cause::kFirstSequenceOfEphemeral, "an ephemeral node has no children to number"},
    {Cause::kSequentialContainer, "a container is not sequential"},
    {Cause::kSequentialIfNotExists,
     "a sequential node is always new: if_not_exists cannot hold for it"},
    {Cause::kEphemeralParent, "an ephemeral node has no children"},

    {Cause::kTooManyRecursiveNodes, "more than $ nodes in one request: do it in parts"},
    {Cause::kTooManyRewrittenBytes,
     "the nodes whose ACLs are set have more than $ bytes of data: do it in parts"},
    {Cause::kTooManyReadBytes, "a transaction reads at most $ bytes"},

    {Cause::kTooManyEphemerals, "a session owns at most $ ephemeral nodes"},
    {Cause::kSequenceOverflow, "the node's next sequence number has more than 31 bits"},

    {Cause::kTooManySessions, "there are $ sessions already"},

    {Cause::kNotNamespaceMember, "the caller is not a member of the namespace $"},
    {Cause::kReaderNeedsWriteRole,
     "this needs the role write in the namespace $, and the caller has read"},
    {Cause::kReaderNeedsAdminRole,
     "this needs the role admin in the namespace $, and the caller has read"},
    {Cause::kWriterNeedsAdminRole,
     "this needs the role admin in the namespace $, and the caller has write"},
    {Cause::kDeleteOfNamespaceTop,
     "the top node of a namespace is deleted only with the namespace: use `pando namespace rm`"},
    {Cause::kNoNamespace, "there is no such namespace"},
    {Cause::kNamespaceExists, "the namespace exists already"},
    {Cause::kNamespaceNotEmpty,
     "the namespace has $ nodes below its top or for its quotas: delete them first, or keep them, "
     "which leaves them to their ACLs"},
};
static_assert(std::size(kStoredCauses) == static_cast<size_t>(Cause::kLast));

// Returns the subject with which `pattern` gives `text`, or none if there is no such subject.
std::optional<std::string_view> SubjectIn(std::string_view text, std::string_view pattern) {
  const size_t at = pattern.find('$');
  if (at == std::string_view::npos) {
    return text == pattern ? std::optional(std::string_view()) : std::nullopt;
  }
  const size_t fixed = pattern.size() - 1;
  const bool matches = text.size() >= fixed && text.starts_with(pattern.substr(0, at)) &&
                       text.ends_with(pattern.substr(at + 1));
  return matches ? std::optional(text.substr(at, text.size() - fixed)) : std::nullopt;
}

}  // namespace

std::string EncodeDetail(const model::Error& error) {
  if (error.cause == Cause::kNone) return error.detail;
  const StoredCause* stored = std::ranges::find(kStoredCauses, error.cause, &StoredCause::cause);
  CHECK(stored != std::end(kStoredCauses));
  return model::WithSubject(stored->pattern, error.subject.text());
}

model::Error DecodeDetail(model::Reason reason, std::string path, std::string stored_detail) {
  for (const StoredCause& stored : kStoredCauses) {
    const std::optional<std::string_view> subject = SubjectIn(stored_detail, stored.pattern);
    if (!subject) continue;
    model::Error error = model::ErrorOf(stored.cause, path, std::string(*subject));
    if (error.reason == reason) return error;
  }
  return {.reason = reason, .path = std::move(path), .detail = std::move(stored_detail)};
}

}  // namespace pando::codec
