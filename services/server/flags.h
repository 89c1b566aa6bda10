// The flags of pandod. Each file …_flags.cc has the table of one topic, and the checks of those
// flags that contradict or lack each other.
#ifndef PANDO_SERVER_FLAGS_H_
#define PANDO_SERVER_FLAGS_H_

#include <set>
#include <string_view>
#include <vector>

#include "base/status.h"
#include "server/config.h"
#include "server/flag.h"
#include "server/settings.h"

namespace pando::server {

// The values of the flags, before the defaults that depend on other flags are filled in.
struct Written {
  Config config;
  std::set<std::string_view> given;  // names of the flags that are not at their defaults
};

// The flags are bound to `config`, which must outlive them. AllFlags has the order of --help.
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

// The rest is called in this order, once all flags are set.
//
// Fills in the defaults that depend on the machine or on other flags.
absl::Status CompleteLimitFlags(Config* config);
// Reads no file.
absl::Status CheckTlsFlags(const Config& config);
// Also warns of flags that protect less than they seem to, and makes everyone an administrator if
// nobody is named.
absl::Status CheckAuthenticationFlags(Written* written);
absl::Status CheckZooKeeperFlags(const Config& config);
// Also drops the reserve if everyone is an administrator.
absl::Status CheckClientFlags(Written* written);
// Fills in the advertised addresses and the initial members.
absl::Status CompleteMemberFlags(Written* written);
// Warns of settings that are valid, but have no effect or are unlikely to be meant.
void WarnOfSlips(Written* written);

}  // namespace pando::server

#endif  // PANDO_SERVER_FLAGS_H_
