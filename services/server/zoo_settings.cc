#include "server/zoo_settings.h"

#include <algorithm>
#include <string>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/read_file.h"
#include "base/text.h"
#include "migration/configuration.h"

namespace pando::server {
namespace {

// AddZooSettings has used the value before any flag is set.
absl::Status CheckOnlyText(std::string_view text, Written*) {
  std::string unused;
  return SetFile(text, &unused);
}

const Flag kMoveFlags[] = {
    {"from-zookeeper", "FILE", nullptr, CheckOnlyText,
     "Take the place of the ZooKeeper server with this zoo.cfg, with its settings, ports and data. "
     "Other flags override its settings"},
    {"accept-differences", "NAME,…", nullptr, CheckOnlyText,
     "Settings of ZooKeeper that may be lost in the move. Any other that is not carried, and that "
     "clients or monitors can notice, stops it"},
    {"zookeeper-release", "VERSION", nullptr, CheckOnlyText,
     "Release of the ZooKeeper that is replaced, for its defaults. Needed only for 3.4"},
};

// If the first is given, zoo.cfg's value for the second would contradict it.
constexpr std::pair<std::string_view, std::string_view> kDisplacedSettings[] = {
    {"initial-cluster", "advertise-peer"},
    {"initial-cluster", "join"},
    {"join", "initial-cluster"},
    {"listen-zookeeper", "advertise-zookeeper"}};

// The settings by the names of their flags.
class NamedSettings {
 public:
  NamedSettings(std::span<const FlagSyntax> flags, Settings* settings)
      : flags_(flags), settings_(settings) {}

  Setting& operator[](std::string_view name) const {
    const auto found = std::ranges::find(flags_, name, &FlagSyntax::name);
    CHECK(found != flags_.end());
    return settings_->values[static_cast<size_t>(found - flags_.begin())];
  }

 private:
  std::span<const FlagSyntax> flags_;
  Settings* settings_;
};

absl::StatusOr<migration::Configuration> ConvertZooCfg(const NamedSettings& given) {
  const std::string& file = given["from-zookeeper"].value;
  const migration::Surroundings here = migration::ThisProcess();
  absl::StatusOr<migration::ZooConfig> config = migration::ZooConfig::Read(file, {}, here);
  // --id stands in for a missing myid. It cannot override one, because the data is that server's.
  if (int64_t id = 0; !config.ok() && absl::SimpleAtoi(given["id"].value, &id)) {
    config = migration::ZooConfig::Read(file, id, here);
  }
  if (!config.ok()) return config.status();
  const absl::StatusOr<Address> advertised = base::ParseAddress(given["advertise-peer"].value);
  return migration::ConvertConfiguration(
      *std::move(config), {.data_dir = given["data-dir"].value,
                           .host = advertised.ok() ? advertised->host : here.host_name,
                           .jaas_file = given["sasl-users"].value,
                           .release = given["zookeeper-release"].value,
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

void FillIn(const migration::Configuration& converted, const std::string& origin,
            const NamedSettings& settings) {
  std::vector<std::string_view> displaced;
  for (const auto& [given, other] : kDisplacedSettings) {
    if (!settings[given].value.empty()) displaced.push_back(other);
  }
  for (const auto& [name, value] : converted.settings) {
    Setting& setting = settings[name];
    if (setting.given) {
      setting.hides_another = true;
    } else if (value == "none" || std::ranges::find(displaced, name) == displaced.end()) {
      setting = {.value = value, .origin = origin};
    }
  }
}

// Leaves only the differences that stop the move.
void DropAcceptedDifferences(const NamedSettings& given, migration::Configuration* converted) {
  const std::vector<std::string_view> accepted = base::SplitList(given["accept-differences"].value);
  std::erase_if(converted->replaced.differences, [&](const migration::Difference& difference) {
    if (!difference.remedy.empty() && !given[difference.remedy].value.empty()) return true;
    if (std::ranges::find(accepted, difference.name) == accepted.end()) return false;
    converted->warnings.push_back(absl::StrCat(difference.name, " (accepted): ", difference.why));
    return true;
  });
}

}  // namespace

std::span<const Flag> MoveFlags() { return kMoveFlags; }

absl::StatusOr<std::optional<migration::ReplacedServer>> AddZooSettings(
    std::span<const FlagSyntax> flags, Settings* settings) {
  const NamedSettings named(flags, settings);
  const std::string file = named["from-zookeeper"].value;
  if (file.empty()) return std::optional<migration::ReplacedServer>();
  absl::StatusOr<migration::Configuration> converted = ConvertZooCfg(named);
  if (!converted.ok()) return base::Annotate(converted.status(), "--from-zookeeper");
  PANDO_RETURN_IF_ERROR(CheckGivenId(named["id"].value, converted->replaced));
  DropAcceptedDifferences(named, &*converted);
  // The other servers know the host that a wildcard stands for, unless the operator names it.
  const absl::StatusOr<Address> advertised = base::ParseAddress(named["advertise-peer"].value);
  for (migration::ZooServer& server : converted->replaced.servers) {
    if (server.id == converted->replaced.id && advertised.ok()) server.peer = *advertised;
  }
  FillIn(*converted, base::FileDisplayName(file), named);
  settings->warnings.insert(settings->warnings.end(), converted->warnings.begin(),
                            converted->warnings.end());
  return std::optional(converted->replaced);
}

}  // namespace pando::server
