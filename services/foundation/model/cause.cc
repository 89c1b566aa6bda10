#include "model/cause.h"

#include <algorithm>
#include <iterator>
#include <string_view>
#include <utility>

#include "base/check.h"
#include "model/reply.h"

namespace pando::model {
namespace {

// The fields that ErrorOf gives to an error with this cause.
struct CauseFields {
  Cause cause;
  Reason reason;
  std::string_view detail;  // A '$' stands for the error's subject.
  bool about_namespace = false;
};

using enum Reason;
constexpr bool kAboutNamespace = true;

constexpr CauseFields kCauseFields[] = {
    {Cause::kAuthWithoutCredentials, kInvalidAcl,
     "the ACL has an auth entry, which stands for the caller's credentials, but the caller sent "
     "none: authenticate with a password or a client certificate, or name an identity instead"},
    {Cause::kInvalidWorldId, kInvalidAcl,
     "the ACL has a world entry with an id other than anyone: write world:anyone"},
    {Cause::kInvalidDigestId, kInvalidAcl,
     "the ACL has a digest entry whose id is not USER:HASH: `pando acl digest USER` prints the id"},
    {Cause::kInvalidIpId, kInvalidAcl,
     "the ACL has an ip entry whose id is not an address or a range, such as 10.0.0.0/8"},
    {Cause::kEmptyX509Id, kInvalidAcl,
     "the ACL has an x509 entry with an empty id: give the certificate's subject, such as CN=ann"},
    {Cause::kUnknownScheme, kInvalidAcl,
     "the ACL has an entry with the unknown scheme \"$\": use world, auth, digest, ip, x509 or "
     "sasl"},
    {Cause::kEmptyAcl, kInvalidAcl, "the ACL is empty: give at least one entry"},
    {Cause::kTooManyAclEntries, kInvalidAcl,
     "the ACL has more than $ entries; an auth entry counts once for each credential"},
    {Cause::kAclTooLarge, kInvalidAcl,
     "the schemes and ids of the ACL have more than $ bytes together"},
    {Cause::kIdNotUtf8, kInvalidAcl, "the ACL has an id that is not valid UTF-8"},

    {Cause::kDeniedByAcl, kPermissionDenied,
     "the node's ACL does not give the caller the permission for this operation"},
    {Cause::kOnlyForSuperuser, kPermissionDenied,
     "only the superuser may create or delete this node"},

    {Cause::kNegativeVersion, kInvalidArgument,
     "the expected version is negative: give 0 or more, or none to accept any version"},
    {Cause::kTtlOutOfRange, kInvalidArgument, "the TTL must be between 1 and $ ms"},
    {Cause::kTtlOfOtherKind, kInvalidArgument,
     "a TTL is given, but the node is not of the kind TTL"},
    {Cause::kFirstSequenceOutOfRange, kInvalidArgument,
     "the first sequence number of the node's children must be between 0 and $"},
    {Cause::kFirstSequenceOfEphemeral, kInvalidArgument,
     "an ephemeral node cannot have children, so it takes no first sequence number"},
    {Cause::kSequentialContainer, kInvalidArgument, "a container node cannot be sequential"},
    {Cause::kSequentialIfNotExists, kInvalidArgument,
     "sequential and if_not_exists cannot be combined: a sequential node always gets a new name"},
    {Cause::kEphemeralParent, kNoChildrenForEphemerals,
     "the parent is an ephemeral node, which cannot have children"},

    {Cause::kTooManyRecursiveNodes, kTooLarge,
     "the request changes more than $ nodes recursively: split it into smaller subtrees"},
    {Cause::kTooManyRewrittenBytes, kTooLarge,
     "the request sets the ACLs or Stats of nodes with more than $ bytes of data: split it"},
    {Cause::kTooManyReadBytes, kTooLarge,
     "the transaction reads more than $ bytes of data: read some of the nodes separately"},

    {Cause::kTooManyEphemerals, kQuotaExceeded,
     "the session already owns $ ephemeral nodes, which is the limit: delete some first"},
    {Cause::kSequenceOverflow, kQuotaExceeded,
     "the parent's next sequence number is above 2147483647, which ZooKeeper clients cannot "
     "read: delete the parent and create it again"},

    {Cause::kTooManySessions, kOverloaded,
     "the ensemble already has $ sessions, which is the limit: close some, or try again later"},

    {Cause::kNotNamespaceMember, kPermissionDenied, "the caller is not a member of the namespace $",
     kAboutNamespace},
    {Cause::kReaderNeedsWriteRole, kPermissionDenied,
     "this needs the role write in the namespace $, and the caller has read", kAboutNamespace},
    {Cause::kReaderNeedsAdminRole, kPermissionDenied,
     "this needs the role admin in the namespace $, and the caller has read", kAboutNamespace},
    {Cause::kWriterNeedsAdminRole, kPermissionDenied,
     "this needs the role admin in the namespace $, and the caller has write", kAboutNamespace},
    {Cause::kDeleteOfNamespaceTop, kPermissionDenied,
     "the top node of a namespace is deleted only with the namespace: use `pando namespace rm`",
     kAboutNamespace},
    {Cause::kNoNamespace, kNoNode, "there is no such namespace", kAboutNamespace},
    {Cause::kNamespaceExists, kNodeExists, "the namespace exists already", kAboutNamespace},
    {Cause::kNamespaceNotEmpty, kNotEmpty,
     "the namespace has $ nodes below its top or for its quotas: delete them first, or keep them, "
     "which leaves them to their ACLs",
     kAboutNamespace},
};
static_assert(std::size(kCauseFields) == static_cast<size_t>(Cause::kLast));

// Returns the start of a client's own text, which can have any length and any bytes, in ASCII.
std::string ShortAndPrintable(std::string_view text) {
  constexpr size_t kQuotedBytesMax = 64;
  std::string quoted(text.substr(0, kQuotedBytesMax));
  for (char& c : quoted) c = c >= ' ' && c <= '~' ? c : '?';
  return quoted;
}

}  // namespace

std::string WithSubject(std::string_view pattern, std::string_view subject) {
  std::string text(pattern);
  if (const size_t at = text.find('$'); at != std::string::npos) text.replace(at, 1, subject);
  return text;
}

Error ErrorOf(Cause cause, std::string path, std::string subject) {
  const CauseFields* fields = std::ranges::find(kCauseFields, cause, &CauseFields::cause);
  CHECK(fields != std::end(kCauseFields));
  // Only an unknown scheme is a client's unchecked text. Other subjects are numbers or valid paths.
  std::string detail = cause == Cause::kUnknownScheme
                           ? WithSubject(fields->detail, ShortAndPrintable(subject))
                           : WithSubject(fields->detail, subject);
  return {.reason = fields->reason,
          .path = std::move(path),
          .detail = std::move(detail),
          .about_namespace = fields->about_namespace,
          .cause = cause,
          .subject = ErrorSubject(std::move(subject))};
}

}  // namespace pando::model
