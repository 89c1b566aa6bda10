#include "machine/wording.h"

#include <optional>
#include <string>
#include <string_view>
#include <variant>

namespace pando::machine {
namespace {

// A '$' stands for the same text in both: a number, a path or a name.
struct Wording {
  model::Reason reason;
  std::string_view recorded;
  std::string_view shown;
};

using enum model::Reason;

constexpr Wording kWordings[] = {
    {kInvalidAcl, "auth names whoever the caller is, who has authenticated as nobody",
     "the ACL has an auth entry, which stands for the caller's credentials, but the caller sent "
     "none: authenticate with a password or a client certificate, or name an identity instead"},
    {kInvalidAcl, "of the scheme world there is only world:anyone",
     "the ACL has a world entry with an id other than anyone: write world:anyone"},
    {kInvalidAcl, "a digest is user:base64(sha1(user:password))",
     "the ACL has a digest entry whose id is not USER:HASH: `pando acl digest USER` prints the id"},
    {kInvalidAcl, "an ip is ADDRESS or ADDRESS/BITS",
     "the ACL has an ip entry whose id is not an address or a range, such as 10.0.0.0/8"},
    {kInvalidAcl, "an x509 identity is the subject of a certificate",
     "the ACL has an x509 entry with an empty id: give the certificate's subject, such as CN=ann"},
    {kInvalidAcl, "there is no scheme $: it is world, auth, digest, ip or x509",
     "the ACL has an entry with the unknown scheme \"$\": use world, auth, digest, ip, x509 or "
     "sasl"},
    {kInvalidAcl, "an ACL has at least one entry", "the ACL is empty: give at least one entry"},
    {kInvalidAcl, "an ACL has at most $ entries",
     "the ACL has more than $ entries; an auth entry counts once for each credential"},
    {kInvalidAcl, "an ACL has at most $ bytes",
     "the schemes and ids of the ACL have more than $ bytes together"},
    {kInvalidAcl, "an identity must be UTF-8", "the ACL has an id that is not valid UTF-8"},

    {kPermissionDenied, "the node's ACL does not grant that",
     "the node's ACL does not give the caller the permission for this operation"},
    {kPermissionDenied, "only the superuser may create or delete it",
     "only the superuser may create or delete this node"},

    {kInvalidArgument, "an expected version is not negative",
     "the expected version is negative: give 0 or more, or none to accept any version"},
    {kInvalidArgument, "a TTL is 1 to $ ms", "the TTL must be between 1 and $ ms"},
    {kInvalidArgument, "only a TTL node has a TTL",
     "a TTL is given, but the node is not of the kind TTL"},
    {kInvalidArgument, "creates_min is 0 to $",
     "the first sequence number of the node's children must be between 0 and $"},
    {kInvalidArgument, "an ephemeral node has no children to number",
     "an ephemeral node cannot have children, so it takes no first sequence number"},
    {kInvalidArgument, "a container is not sequential", "a container node cannot be sequential"},
    {kInvalidArgument, "a sequential node is always new: if_not_exists cannot hold for it",
     "sequential and if_not_exists cannot be combined: a sequential node always gets a new name"},
    {kNoChildrenForEphemerals, "an ephemeral node has no children",
     "the parent is an ephemeral node, which cannot have children"},

    {kTooLarge, "more than $ nodes in one request: do it in parts",
     "the request changes more than $ nodes recursively: split it into smaller subtrees"},
    {kTooLarge, "the nodes whose ACLs are set have more than $ bytes of data: do it in parts",
     "the request sets the ACLs or Stats of nodes with more than $ bytes of data: split it"},
    {kTooLarge, "a transaction reads at most $ bytes",
     "the transaction reads more than $ bytes of data: read some of the nodes separately"},

    {kQuotaExceeded, "a session owns at most $ ephemeral nodes",
     "the session already owns $ ephemeral nodes, which is the limit: delete some first"},
    {kQuotaExceeded, "the node's next sequence number has more than 31 bits",
     "the parent's next sequence number is above 2147483647, which ZooKeeper clients cannot "
     "read: delete the parent and create it again"},

    {kOverloaded, "the leader cannot take it now: try again later",
     "the leader has too many writes in progress: try again later"},
    {kNoSpace, "the leader cannot take it now: try again later",
     "the leader's disk is full: writes resume once there is room"},
    {kOverloaded, "there are $ sessions already",
     "the ensemble already has $ sessions, which is the limit: close some, or try again later"},
};

// Returns the text that stands in `detail` for the '$' of `pattern`; none if they do not match.
std::optional<std::string_view> MatchWording(std::string_view pattern, std::string_view detail) {
  const size_t at = pattern.find('$');
  if (at == std::string_view::npos) {
    return detail == pattern ? std::optional(std::string_view()) : std::nullopt;
  }
  const size_t fixed = pattern.size() - 1;
  const bool matches = detail.size() >= fixed && detail.starts_with(pattern.substr(0, at)) &&
                       detail.ends_with(pattern.substr(at + 1));
  return matches ? std::optional(detail.substr(at, detail.size() - fixed)) : std::nullopt;
}

// A kept reply stores this fact only in its text.
bool IsAboutNamespace(const model::Error& error) {
  const model::Reason reason = error.reason;
  return (reason == kNoNode || reason == kNodeExists || reason == kNotEmpty ||
          reason == kPermissionDenied) &&
         error.detail.find(" namespace") != std::string::npos;
}

}  // namespace

void Reword(model::Error* error) {
  if (IsAboutNamespace(*error)) error->about_namespace = true;
  // A client's own text, such as a scheme, can be of any length.
  constexpr size_t kQuotedBytesMax = 64;
  for (const Wording& wording : kWordings) {
    if (wording.reason != error->reason) continue;
    const std::optional<std::string_view> part = MatchWording(wording.recorded, error->detail);
    if (!part) continue;
    std::string shown(wording.shown);
    if (const size_t at = shown.find('$'); at != std::string::npos) {
      std::string quoted(part->substr(0, kQuotedBytesMax));
      for (char& c : quoted) c = c >= ' ' && c <= '~' ? c : '?';
      shown.replace(at, 1, quoted);
    }
    error->detail = std::move(shown);
    return;
  }
}

void Reword(model::Reply* reply) {
  if (reply->ok()) return;
  Reword(&reply->error);
  auto* transaction = std::get_if<model::TransactionResult>(&reply->result);
  if (transaction != nullptr && !transaction->results.empty()) {
    Reword(&transaction->results.back().error);
  }
}

}  // namespace pando::machine
