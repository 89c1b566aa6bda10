// ZooConfig: the configuration of one ZooKeeper server, from zoo.cfg, its dynamic file, myid and
// the options of its JVM. It remembers which keys have been used, so that the others can be listed.
#ifndef PANDO_MIGRATION_ZOO_CONFIG_H_
#define PANDO_MIGRATION_ZOO_CONFIG_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/quantity.h"
#include "base/status.h"
#include "migration/properties.h"
#include "migration/replaced_server.h"
#include "migration/surroundings.h"

namespace pando::migration {

inline constexpr int64_t kServerIdMax = 65535;  // of Pando

class ZooConfig {
 public:
  // `id` takes the place of the file myid. INVALID_ARGUMENT: ZooKeeper would refuse the files, too.
  static absl::StatusOr<ZooConfig> Read(const std::string& file, std::optional<int64_t> id,
                                        const Surroundings& files);

  // Reads only zoo.cfg and the options of the JVM, which is enough for Find.
  static absl::StatusOr<ZooConfig> ReadProperties(const std::string& file,
                                                  const Surroundings& files);

  // As in JvmOptions.
  const std::vector<Property>& unread_scripts() const { return unread_scripts_; }
  // Whether ZooKeeper has written down other voters for a reconfig, and not yet switched to them.
  bool HasPendingReconfig() const;
  // Without the addresses for clients.
  const ReplacedServer& server() const { return server_; }
  const std::vector<ZooServer>& servers() const { return server_.servers; }
  const ZooServer* own() const { return server_.own(); }
  const Surroundings& surroundings() const { return surroundings_; }

  // Of a repeated key, the last one counts. Null if it is missing or has no value.
  const Property* Find(std::string_view key) const;
  // The same, and marks the key as used.
  const Property* Take(std::string_view key);
  // Those with the key `key` or `key`.N.
  std::vector<const Property*> FindNumbered(std::string_view key) const;

  // As Take. An invalid value counts as none, and sets status().
  std::optional<int64_t> TakeNumber(std::string_view key, int64_t min, int64_t max);
  bool TakeFlag(std::string_view key, bool if_missing = false);
  std::optional<base::Address> TakeAddress(std::string_view host_key, std::string_view port_key,
                                           int default_port = 0);
  const absl::Status& status() const { return status_; }

  // All lines in their order, and whether a later one has the same key.
  const std::vector<Property>& properties() const { return properties_; }
  bool IsOverridden(const Property& property) const;
  bool IsUsed(std::string_view key) const { return used_.contains(key); }

 private:
  absl::Status Add(const std::string& file, const Surroundings& files);
  void Add(const std::vector<Property>& properties);
  absl::Status ReadServers();
  absl::Status ReadId(std::optional<int64_t> given, const Surroundings& files);

  std::vector<Property> properties_;
  std::map<std::string, size_t, std::less<>> last_;  // the index of each key's last line
  std::set<std::string, std::less<>> used_;
  std::vector<Property> unread_scripts_;
  absl::Status status_;
  ReplacedServer server_;
  Surroundings surroundings_;
};

}  // namespace pando::migration

#endif  // PANDO_MIGRATION_ZOO_CONFIG_H_
