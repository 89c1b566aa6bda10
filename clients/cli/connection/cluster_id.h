// A restore gives an ensemble a new id, and changes neither its configuration nor its folder. So
// whatever compares two ids that an operator has chosen or kept uses these functions.
#ifndef PANDO_CLIENTS_CLI_CONNECTION_CLUSTER_ID_H_
#define PANDO_CLIENTS_CLI_CONNECTION_CLUSTER_ID_H_

#include <cstdint>
#include <optional>
#include <string_view>

namespace pando::cli {

// Parses hexadecimal digits, such as those of ClusterIdText. No ensemble has the id 0.
std::optional<uint64_t> ParseClusterId(std::string_view text);

// Returns true if the ids are the same, or if restores have led from one ensemble to both. The id 0
// names no ensemble.
bool NameOneEnsemble(uint64_t a, uint64_t b);
// The same for two texts. One that is no id, such as "unknown", matches only itself.
bool NameOneEnsemble(std::string_view a, std::string_view b);

}  // namespace pando::cli

#endif  // PANDO_CLIENTS_CLI_CONNECTION_CLUSTER_ID_H_
