// The flag --from-zookeeper, and those that go with it.
#include <algorithm>
#include <string>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "base/read_file.h"
#include "base/text.h"
#include "config/flags.h"
#include "migration/configuration.h"

namespace pando::server {
namespace {

// Checks the value of a flag without storing it. AddZooSettings has already used the values of
// these flags before any flag is set.
absl::Status CheckOnlyText(std::string_view text) {
  std::string unused;
  return SetFile(text, &unused);
}

// If the operator gives the first flag of a pair, the value from zoo.cfg for the second flag is not
// used, because it would contradict the first.
constexpr std::pair<std::string_view, std::string_view> kDisplacedSettings[] = {
    {"initial-cluster", "advertise-peer"},
    {"initial-cluster", "join"},
    {"join", "initial-cluster"},
    {"listen-zookeeper", "advertise-zookeeper"}};

absl::StatusOr<migration::Configuration> ConvertZooCfg(const Settings& given,
                                                       const migration::Surroundings& here) {
  const std::string& file = given.Of("from-zookeeper");
  absl::StatusOr<migration::ZooConfig> config = migration::ZooConfig::Read(file, {}, here);
  // --id is used only if the configuration cannot be read without it, as when the file myid is
  // missing. It cannot override myid, because the data belongs to the server that myid names.
  if (int64_t id = 0; !config.ok() && absl::SimpleAtoi(given.Of("id"), &id)) {
    config = migration::ZooConfig::Read(file, id, here);
  }
  if (!config.ok()) return config.status();
  const absl::StatusOr<Address> advertised = base::ParseAddress(given.Of("advertise-peer"));
  return migration::ConvertConfiguration(
      *std::move(config), {.data_dir = given.Of("data-dir"),
                           .host = advertised.ok() ? advertised->host : here.host_name,
                           .jaas_file = given.Of("sasl-users"),
                           .release = given.Of("zookeeper-release"),
                           .is_manual = false});
}

absl::Status CheckGivenId(const std::string& given, const migration::ReplacedServer& replaced) {
  const migration::ZooServer* const own = replaced.own();
  uint64_t id = 0;
  if (own == nullptr || !absl::SimpleAtoi(given, &id) || id == own->pando_id.value()) {
    return absl::OkStatus();
  }
  return absl::InvalidArgumentError(absl::StrCat("--id is ", id, ", but ", replaced.data_dir,
                                                 " has the data of server ", own->id,
                                                 ": leave out --id"));
}

// Gives each flag that the operator has not set its value from ZooKeeper's configuration.
void AddConvertedSettings(const migration::Configuration& converted, const std::string& origin,
                          Settings* settings) {
  std::vector<std::string_view> displaced;
  for (const auto& [given, other] : kDisplacedSettings) {
    if (!settings->Of(given).empty()) displaced.push_back(other);
  }
  for (const auto& [name, value] : converted.settings) {
    Setting& setting = settings->values.at(name);
    if (setting.given) {
      setting.hides_another = true;
    } else if (value == "none" || std::ranges::find(displaced, name) == displaced.end()) {
      setting = {.value = value, .origin = origin};
    }
  }
}

// Removes the differences that the operator has accepted, or has remedied with a flag. Those that
// remain stop the move.
void DropAcceptedDifferences(const Settings& given, migration::Configuration* converted) {
  const std::vector<std::string_view> accepted = base::SplitList(given.Of("accept-differences"));
  for (const std::string_view name : accepted) converted->replaced.accepted.emplace(name);
  std::erase_if(converted->replaced.differences, [&](const migration::Difference& difference) {
    if (!difference.remedy.empty() && !given.Of(difference.remedy).empty()) return true;
    if (std::ranges::find(accepted, difference.name) == accepted.end()) return false;
    converted->warnings.push_back(absl::StrCat(difference.name, " (accepted): ", difference.why));
    return true;
  });
}

// A standalone ZooKeeper has neither a quorum port nor an election port. A new server needs both to
// join: it learns on the election port that the takeover is done. So --listen-peer opens both.
void OpenElectionPortWithPeerPort(const Settings& given, migration::ReplacedServer* replaced) {
  const migration::ZooServer* const own = replaced->own();
  const absl::StatusOr<Address> peer = base::ParseAddress(given.Of("listen-peer"));
  if (replaced->listen_election || own == nullptr || !own->election || !peer.ok()) return;
  if (peer->port != own->election->port)
    replaced->listen_election = {peer->host, own->election->port};
}

}  // namespace

std::vector<Flag> MoveFlags() {
  return {
      {"from-zookeeper", "FILE", Binding{CheckOnlyText},
       "Take the place of the ZooKeeper server with this zoo.cfg, with its settings, ports and "
       "data. Other flags override its settings"},
      {"accept-differences", "NAME,...", Binding{CheckOnlyText},
       "Settings of ZooKeeper that may be lost in the move. Any other that is not carried, and "
       "that clients or monitors can notice, stops it"},
      {"zookeeper-release", "VERSION", Binding{CheckOnlyText},
       "Release of the ZooKeeper that is replaced, for its defaults: 3.4 answers more words, and "
       "3.5 to 3.9 have an AdminServer"},
  };
}

absl::Status AddZooSettings(Settings* settings, Config* config) {
  const std::string file = settings->Of("from-zookeeper");
  if (file.empty()) return absl::OkStatus();
  absl::StatusOr<migration::Configuration> converted =
      ConvertZooCfg(*settings, config->surroundings);
  if (!converted.ok()) return base::Annotate(converted.status(), "--from-zookeeper");
  PANDO_RETURN_IF_ERROR(CheckGivenId(settings->Of("id"), converted->replaced));
  DropAcceptedDifferences(*settings, &*converted);
  OpenElectionPortWithPeerPort(*settings, &converted->replaced);
  if (!settings->Of("listen-peer").empty()) converted->replaced.listen_peer_if_joined.reset();
  // If the operator has given --advertise-peer, it replaces this server's peer address from
  // zoo.cfg. Otherwise a wildcard there stays, and the other servers later say which host it stands
  // for.
  const absl::StatusOr<Address> advertised = base::ParseAddress(settings->Of("advertise-peer"));
  for (migration::ZooServer& server : converted->replaced.servers) {
    if (server.id == converted->replaced.id && advertised.ok()) server.peer = *advertised;
  }
  AddConvertedSettings(*converted, base::FileDisplayName(file), settings);
  settings->warnings.insert(settings->warnings.end(), converted->warnings.begin(),
                            converted->warnings.end());
  config->replaced = std::move(converted->replaced);
  return absl::OkStatus();
}

}  // namespace pando::server
