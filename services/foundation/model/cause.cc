#include "model/cause.h"

#include <algorithm>
#include <optional>
#include <string_view>
#include <utility>

#include "base/check.h"
#include "model/reply.h"

namespace pando::model {
namespace {

// A '$' stands for the error's subject.
struct CauseTexts {
  Cause cause;
  Reason reason;
  std::string_view stored;  // This is a part of the disk format.
  std::string_view shown;
};

using enum Reason;

constexpr CauseTexts kCauseTexts[] = {
    {Cause::kAuthWithoutCredentials, kInvalidAcl,
     "auth names whoever the caller is, who has authenticated as nobody",
     "the ACL has an auth entry, which stands for the caller's credentials, but the caller sent "
     "none: authenticate with a password or a client certificate, or name an identity instead"},
    {Cause::kInvalidWorldId, kInvalidAcl, "of the scheme world there is only world:anyone",
     "the ACL has a world entry with an id other than anyone: write world:anyone"},
    {Cause::kInvalidDigestId, kInvalidAcl, "a digest is user:base64(sha1(user:password))",
     "the ACL has a digest entry whose id is not USER:HASH: `pando acl digest USER` prints the id"},
    {Cause::kInvalidIpId, kInvalidAcl, "an ip is ADDRESS or ADDRESS/BITS",
     "the ACL has an ip entry whose id is not an address or a range, such as 10.0.0.0/8"},
    {Cause::kEmptyX509Id, kInvalidAcl, "an x509 identity is the subject of a certificate",
     "the ACL has an x509 entry with an empty id: give the certificate's subject, such as CN=ann"},
    {Cause::kUnknownScheme, kInvalidAcl,
     "there is no scheme $: it is world, auth, digest, ip or x509",
     "the ACL has an entry with the unknown scheme \"$\": use world, auth, digest, ip, x509 or "
     "sasl"},
    {Cause::kEmptyAcl, kInvalidAcl, "an ACL has at least one entry",
     "the ACL is empty: give at least one entry"},
    {Cause::kTooManyAclEntries, kInvalidAcl, "an ACL has at most $ entries",
     "the ACL has more than $ entries; an auth entry counts once for each credential"},
    {Cause::kAclTooLarge, kInvalidAcl, "an ACL has at most $ bytes",
     "the schemes and ids of the ACL have more than $ bytes together"},
    {Cause::kIdNotUtf8, kInvalidAcl, "an identity must be UTF-8",
     "the ACL has an id that is not valid UTF-8"},

    {Cause::kDeniedByAcl, kPermissionDenied, "the node's ACL does not grant that",
     "the node's ACL does not give the caller the permission for this operation"},
    {Cause::kOnlyForSuperuser, kPermissionDenied, "only the superuser may create or delete it",
     "only the superuser may create or delete this node"},

    {Cause::kNegativeVersion, kInvalidArgument, "an expected version is not negative",
     "the expected version is negative: give 0 or more, or none to accept any version"},
    {Cause::kTtlOutOfRange, kInvalidArgument, "a TTL is 1 to $ ms",
     "the TTL must be between 1 and $ ms"},
    {Cause::kTtlOfOtherKind, kInvalidArgument, "only a TTL node has a TTL",
     "a TTL is given, but the node is not of the kind TTL"},
    {Cause::kFirstSequenceOutOfRange, kInvalidArgument, "creates_min is 0 to $",
     "the first sequence number of the node's children must be between 0 and $"},
    {Cause::kFirstSequenceOfEphemeral, kInvalidArgument,
     "an ephemeral node has no children to number",
     "an ephemeral node cannot have children, so it takes no first sequence number"},
    {Cause::kSequentialContainer, kInvalidArgument, "a container is not sequential",
     "a container node cannot be sequential"},
    {Cause::kSequentialIfNotExists, kInvalidArgument,
     "a sequential node is always new: if_not_exists cannot hold for it",
     "sequential and if_not_exists cannot be combined: a sequential node always gets a new name"},
    {Cause::kEphemeralParent, kNoChildrenForEphemerals, "an ephemeral node has no children",
     "the parent is an ephemeral node, which cannot have children"},

    {Cause::kTooManyRecursiveNodes, kTooLarge, "more than $ nodes in one request: do it in parts",
     "the request changes more than $ nodes recursively: split it into smaller subtrees"},
    {Cause::kTooManyRewrittenBytes, kTooLarge,
     "the nodes whose ACLs are set have more than $ bytes of data: do it in parts",
     "the request sets the ACLs or Stats of nodes with more than $ bytes of data: split it"},
    {Cause::kTooManyReadBytes, kTooLarge, "a transaction reads at most $ bytes",
     "the transaction reads more than $ bytes of data: read some of the nodes separately"},

    {Cause::kTooManyEphemerals, kQuotaExceeded, "a session owns at most $ ephemeral nodes",
     "the session already owns $ ephemeral nodes, which is the limit: delete some first"},
    {Cause::kSequenceOverflow, kQuotaExceeded,
     "the node's next sequence number has more than 31 bits",
     "the parent's next sequence number is above 2147483647, which ZooKeeper clients cannot "
     "read: delete the parent and create it again"},

    {Cause::kTooManySessions, kOverloaded, "there are $ sessions already",
     "the ensemble already has $ sessions, which is the limit: close some, or try again later"},
};

const CauseTexts& TextsOf(Cause cause) {
  const CauseTexts* texts = std::ranges::find(kCauseTexts, cause, &CauseTexts::cause);
  CHECK(texts != std::end(kCauseTexts));
  return *texts;
}

std::string WithSubject(std::string_view pattern, std::string_view subject) {
  std::string text(pattern);
  if (const size_t at = text.find('$'); at != std::string::npos) text.replace(at, 1, subject);
  return text;
}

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

void SetCause(const CauseTexts& texts, std::string subject, Error* error) {
  // A client's own text, such as a scheme, can have any length and any bytes.
  constexpr size_t kQuotedBytesMax = 64;
  std::string quoted = subject.substr(0, kQuotedBytesMax);
  for (char& c : quoted) c = c >= ' ' && c <= '~' ? c : '?';
  error->reason = texts.reason;
  error->detail = WithSubject(texts.shown, quoted);
  error->cause = texts.cause;
  error->subject = ErrorSubject(std::move(subject));
}

}  // namespace

Error ErrorOf(Cause cause, std::string path, std::string subject) {
  Error error{.path = std::move(path)};
  SetCause(TextsOf(cause), std::move(subject), &error);
  return error;
}

std::string StoredDetail(const Error& error) {
  if (error.cause == Cause::kNone) return error.detail;
  return WithSubject(TextsOf(error.cause).stored, error.subject.text());
}

// The format has no fields for the cause and for about_namespace, but its texts are fixed.
void CompleteStoredError(Error* error) {
  const Reason reason = error->reason;
  error->about_namespace = (reason == kNoNode || reason == kNodeExists || reason == kNotEmpty ||
                            reason == kPermissionDenied) &&
                           error->detail.find(" namespace") != std::string::npos;
  for (const CauseTexts& texts : kCauseTexts) {
    if (texts.reason != reason) continue;
    if (const std::optional<std::string_view> subject = SubjectIn(error->detail, texts.stored)) {
      return SetCause(texts, std::string(*subject), error);
    }
  }
}

}  // namespace pando::model
