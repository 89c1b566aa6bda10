#include "peer/member_names.h"

#include <algorithm>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "base/host_name.h"
#include "base/host_port.h"
#include "tls/certificate.h"

namespace pando::peer {
namespace {

bool Matches(X509* certificate, const tls::Certificate& shown, const std::string& pattern) {
  if (!absl::StartsWith(pattern, "*."))
    return tls::IsValidForHost(certificate, base::CanonicalHost(pattern));
  const std::string suffix = "." + base::CanonicalHost(pattern.substr(2));
  return std::any_of(shown.names.begin(), shown.names.end(), [&](const std::string& name) {
    return base::CanonicalHost(name).ends_with(suffix);
  });
}

}  // namespace

void MemberNames::Set(std::vector<io::PeerAddress> members) {
  base::MutexLock lock(&mutex_);
  members_ = std::move(members);
}

absl::Status MemberNames::Check(X509* certificate, const io::PeerHello& hello) const {
  if (certificate == nullptr)
    return absl::PermissionDeniedError("the caller presented no certificate");
  const tls::Certificate shown = tls::Describe(certificate);
  const std::string what =
      absl::StrCat("the certificate of \"", shown.subject, "\" is for ",
                   shown.names.empty() ? "no host" : absl::StrJoin(shown.names, ", "));
  const bool allowed =
      allowed_.empty() || std::any_of(allowed_.begin(), allowed_.end(), [&](const auto& pattern) {
        return Matches(certificate, shown, pattern);
      });
  if (!allowed) {
    return absl::PermissionDeniedError(
        absl::StrCat(what, ", and --peer-names allows ", absl::StrJoin(allowed_, ", ")));
  }
  if (!verify_hosts_) return absl::OkStatus();
  std::vector<std::string> hosts = {base::SplitHostPort(hello.self.peer_address).host};
  const bool names_id = std::ranges::any_of(allowed_, [&](const std::string& pattern) {
    const std::string name = absl::StrCat("server-", hello.id.value(), pattern.substr(1));
    return pattern.starts_with("*.") &&
           std::ranges::any_of(shown.names,
                               [&](const std::string& one) { return base::SameHost(one, name); });
  });
  if (!names_id) {
    base::MutexLock lock(&mutex_);
    for (const io::PeerAddress& member : members_) {
      if (member.id && member.id == hello.id) {
        hosts.push_back(base::SplitHostPort(member.address).host);
      }
    }
  }
  for (const std::string& host : hosts) {
    if (tls::IsValidForHost(certificate, base::CanonicalHost(host))) continue;
    return absl::PermissionDeniedError(
        absl::StrCat(what, ", and server ", hello.id.value(), " is ", host));
  }
  return absl::OkStatus();
}

}  // namespace pando::peer
