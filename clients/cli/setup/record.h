// The Record is what the commands of the set-up keep in the ensemble itself, so that all copies of
// the folder see the same (docs/formats/setup.md). Only administrators can change its node.
#ifndef PANDO_CLIENTS_CLI_SETUP_RECORD_H_
#define PANDO_CLIENTS_CLI_SETUP_RECORD_H_

#include <cstdint>
#include <map>
#include <set>
#include <string>

#include "absl/status/statusor.h"

namespace pando::cli::setup {

inline constexpr char kRecordPath[] = "/zookeeper/setup";

struct Application {
  std::set<std::string> paths;        // its namespaces
  bool has_root = true;               // its clients see /NAME as their root
  std::string digest = {};            // USER:HASH, if it has a password
  std::string secret_namespace = {};  // on Kubernetes; empty: that of the servers
};

struct Record {
  std::map<int64_t, std::string> hosts;  // by id; also the removed ones, and those yet to join
  std::map<std::string, Application> applications;
  std::set<std::string> administrators;  // These are the names from `pando add-admin`.
};

// INVALID_ARGUMENT: `name` cannot be part of a subject and of a file's name.
absl::Status CheckApplicationName(const std::string& name);
absl::Status CheckAdministratorName(const std::string& name);
// The prefix keeps an application from getting the subject of a server or of the monitoring.
inline std::string CommonNameOfApp(const std::string& name) { return "app-" + name; }
inline std::string CommonNameOfAdmin(const std::string& name) { return "admin-" + name; }
inline std::string CommonNameOfServer(int64_t id) { return "server-" + std::to_string(id); }

std::string RecordText(const Record& record, const std::string& cluster_id);
// Of a record that has come with the backup of another ensemble, only the applications count.
absl::StatusOr<Record> ParseRecord(const std::string& text, const std::string& cluster_id);

}  // namespace pando::cli::setup

#endif  // PANDO_CLIENTS_CLI_SETUP_RECORD_H_
