#include "model/config_text.h"

#include <string_view>

#include "absl/strings/str_cat.h"
#include "base/host_port.h"

namespace pando::model {
namespace {

// ZooKeeper's usual election port, and another one for a member whose peer port that is.
uint32_t ElectionPort(std::string_view peer_port) { return peer_port == "3888" ? 2888 : 3888; }

bool IsLoopback(const std::string& host) {
  return host == "localhost" || host == "::1" || host.starts_with("127.");
}

}  // namespace

Listing ListingOf(const Member& member) {
  if (!member.listing.empty()) return member.listing;
  const bool hidden = IsLoopback(base::SplitHostPort(member.zookeeper_address).host);
  return {.peer_address = member.peer_address,
          .election_port = ElectionPort(base::SplitHostPort(member.peer_address).port),
          .zookeeper_address = hidden ? "" : member.zookeeper_address};
}

bool RunsAt(const Member& member, const Listing& listing) {
  const auto same_port = [](const std::string& a, const std::string& b) {
    return a.empty() || b.empty() || base::SplitHostPort(a).port == base::SplitHostPort(b).port;
  };
  return same_port(member.peer_address, listing.peer_address) &&
         same_port(member.zookeeper_address, listing.zookeeper_address);
}

std::string ConfigText(const Membership& membership, Revision version) {
  std::string text;
  for (const Member& member : membership.members) {
    const bool votes = member.role == Member::Role::kVoter || member.becomes_voter;
    const Listing listing = ListingOf(member);
    absl::StrAppend(&text, "server.", member.id.value(), "=", listing.peer_address, ":",
                    listing.election_port, votes ? ":participant" : ":observer",
                    listing.zookeeper_address.empty() ? "" : ";", listing.zookeeper_address, "\n");
  }
  absl::StrAppend(&text, "version=", absl::Hex(version.value()));
  return text;
}

}  // namespace pando::model
