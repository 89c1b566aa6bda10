// This file declares the tables of pandod's flags. Each file …_flags.cc has the table of one topic,
// and the checks for flags of that topic that contradict or require each other.
#ifndef PANDO_CONFIG_FLAGS_H_
#define PANDO_CONFIG_FLAGS_H_

#include <set>
#include <string_view>
#include <vector>

#include "base/status.h"
#include "config/config.h"
#include "config/flag.h"
#include "config/settings.h"

namespace pando::server {

// ParsedFlags has the values of the flags. The functions at the end of this file check them, and
// fill in the defaults that depend on other flags.
struct ParsedFlags {
  Config config;
  // These are the names of the flags that were given a value that is not empty, even if it equals
  // the default.
  std::set<std::string_view> given;
};

// These return flags that are bound to `config`, which must outlive them. AllFlags returns all
// tables together, in the order of --help.
std::vector<Flag> AllFlags(Config& config);
std::vector<Flag> MemberFlags(Config& config);
std::vector<Flag> MoveFlags();
std::vector<Flag> TlsFlags(Config& config);
std::vector<Flag> LimitFlags(Config& config);
std::vector<Flag> ClientFlags(Config& config);
std::vector<Flag> AuthenticationFlags(Config& config);
std::vector<Flag> ZooKeeperFlags(Config& config);
std::vector<Flag> ActionFlags(Config& config);

// With --from-zookeeper, takes the settings that are given nowhere else from the configuration of
// the ZooKeeper server that this one replaces, and sets Config::replaced.
absl::Status AddZooSettings(Settings* settings, Config* config);

// The functions below are called in this order, once all flags are set.
//
// Fills in the defaults that depend on the machine or on other flags.
absl::Status CompleteLimitFlags(ParsedFlags* parsed);
// Checks that the TLS flags are given in complete sets. It reads none of the files that they name.
absl::Status CheckTlsFlags(const Config& config);
// Checks the authentication flags, and warns of those that protect less than they seem to. If no
// administrator is named, it makes everyone one if all clients are on this machine, and otherwise
// the holder of the data directory's credential.
absl::Status CheckAuthenticationFlags(ParsedFlags* parsed);
// Checks the bounds of session timeouts. The default of the lower one yields to a given upper one.
absl::Status CheckZooKeeperFlags(ParsedFlags* parsed);
// Checks the flags for clients. If everyone is an administrator, it also sets the number of
// connections that are reserved for administrators to zero.
absl::Status CheckClientFlags(ParsedFlags* parsed);
// Fills in the advertised addresses and the initial members, and whether these need a bootstrap.
absl::Status CompleteMemberFlags(ParsedFlags* parsed);
// Warns of settings that are valid, but have no effect or are unlikely to be meant.
void WarnOfLikelyMistakes(ParsedFlags* parsed);

}  // namespace pando::server

#endif  // PANDO_CONFIG_FLAGS_H_
