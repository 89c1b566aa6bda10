// The flag --from-zookeeper: takes the settings that are given nowhere else from the configuration
// of the ZooKeeper server that this one replaces.
#ifndef PANDO_SERVER_ZOO_SETTINGS_H_
#define PANDO_SERVER_ZOO_SETTINGS_H_

#include <optional>
#include <span>

#include "base/status.h"
#include "migration/replaced_server.h"
#include "server/flag.h"
#include "server/settings.h"

namespace pando::server {

std::span<const Flag> MoveFlags();

// `settings` has a value for each of `flags`. Without --from-zookeeper, does nothing and returns
// none.
absl::StatusOr<std::optional<migration::ReplacedServer>> AddZooSettings(
    std::span<const FlagSyntax> flags, Settings* settings);

}  // namespace pando::server

#endif  // PANDO_SERVER_ZOO_SETTINGS_H_
