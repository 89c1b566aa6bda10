#include "cli/doctor/server_diagnostics.h"

#include <algorithm>
#include <nlohmann/json.hpp>

#include "absl/strings/str_cat.h"
#include "base/text.h"

namespace pando::cli::doctor {
namespace {

// Reads fields without exceptions, and remembers the first that is missing or of another type.
class FieldReader {
 public:
  using Value = nlohmann::json;

  const Value& Field(const Value& object, const std::string& key, Value::value_t type) {
    const auto found = object.find(key);
    if (found != object.end() && found->type() == type) return *found;
    if (!wrong_) wrong_key_ = key;
    wrong_ = true;
    return none_;
  }
  const Value& Object(const Value& object, const std::string& key) {
    return Field(object, key, Value::value_t::object);
  }
  const Value& Array(const Value& object, const std::string& key) {
    return Field(object, key, Value::value_t::array);
  }
  int64_t Number(const Value& object, const std::string& key) {
    const Value& value = Field(object, key, Value::value_t::number_unsigned);
    if (value.is_null()) return 0;
    return static_cast<int64_t>(std::min<uint64_t>(value.get<uint64_t>(), kDiagnosticsNumberMax));
  }
  std::set<int64_t> Numbers(const Value& object, const std::string& key) {
    std::set<int64_t> numbers;
    for (const Value& element : Array(object, key)) numbers.insert(Number({{key, element}}, key));
    return numbers;
  }
  bool Flag(const Value& object, const std::string& key) {
    const Value& value = Field(object, key, Value::value_t::boolean);
    return !value.is_null() && value.get<bool>();
  }
  std::string Text(const Value& object, const std::string& key) {
    const Value& value = Field(object, key, Value::value_t::string);
    return value.is_null() ? "" : value.get<std::string>();
  }

  absl::Status status() const {
    if (!wrong_) return absl::OkStatus();
    return absl::DataLossError(absl::StrCat("its answer has no valid ", base::Quoted(wrong_key_)));
  }

 private:
  const Value none_;
  bool wrong_ = false;
  std::string wrong_key_;
};

void ReadRepairState(const nlohmann::json& all, FieldReader* read, ServerDiagnostics* server) {
  server->rejoining = read->Flag(all, "rejoining");
  const nlohmann::json& damage = read->Object(all, "damage");
  server->damaged_files = read->Number(damage, "files");
  server->set_aside = read->Flag(damage, "set_aside");
  const auto has = [&](const char* key) { return damage.contains(key) && !damage[key].is_null(); };
  if (has("last_seconds_ago"))
    server->last_damage_seconds_ago = read->Number(damage, "last_seconds_ago");
  if (has("last_part")) server->last_damaged_part = read->Text(damage, "last_part");
  for (const nlohmann::json& kept : read->Array(damage, "kept")) {
    server->kept_data[read->Text(kept, "dir")] = read->Text(kept, "reason");
  }
}

absl::StatusOr<ServerDiagnostics> FromJson(const nlohmann::json& all) {
  FieldReader read;
  ServerDiagnostics server;
  server.id = read.Number(all, "id");
  server.cluster_id = read.Text(all, "cluster_id");
  server.time_ms = read.Number(all, "time_ms");
  server.not_serving = read.Text(all, "not_serving");
  server.overloaded = read.Flag(all, "overloaded");
  const nlohmann::json& disk = read.Object(all, "disk");
  server.disk_free_bytes = read.Number(disk, "free_bytes");
  const nlohmann::json& syncs = read.Object(all, "syncs");
  server.syncs = read.Number(syncs, "count");
  server.slow_syncs = read.Number(syncs, "slow");
  server.slow_above_ms = read.Number(syncs, "slow_above_ms");
  server.longest_sync_ms = read.Number(syncs, "longest_ms");
  server.sync_idle_ms = read.Number(syncs, "idle_ms");
  server.lost_write_refusals = read.Number(all, "lost_write_refusals");
  server.value_bytes_max = read.Number(all, "value_bytes_max");
  for (const nlohmann::json& hit : read.Array(all, "limit_hits")) {
    server.limit_hits[read.Text(hit, "limit")] = {read.Number(hit, "count"),
                                                  read.Number(hit, "last_ms_ago")};
  }
  server.disk_wait_ms = read.Number(all, "disk_wait_ms");
  server.machine = read.Text(all, "machine");
  server.zone = read.Text(all, "zone");
  if (all.contains("zoo_cfg_voters")) server.zoo_cfg_voters = read.Numbers(all, "zoo_cfg_voters");
  server.replaces_zookeeper = read.Flag(all, "replaces_zookeeper");
  for (const nlohmann::json& one : read.Array(all, "refused_renewals")) {
    if (one.is_string()) server.refused_renewals.push_back(one.get<std::string>());
  }
  server.uninstalled_withdrawals = read.Number(all, "uninstalled_withdrawals");
  const nlohmann::json& version = read.Object(all, "machine_version");
  server.machine_version = read.Number(version, "current");
  server.machine_version_max = read.Number(version, "max");
  server.disk_warning_bytes = read.Number(disk, "warning_bytes");
  ReadRepairState(all, &read, &server);
  if (all.contains("backup")) {
    const nlohmann::json& backup = read.Object(all, "backup");
    server.backup = ServerDiagnostics::Backup{read.Number(backup, "last_ms"),
                                              read.Number(backup, "max_age_ms")};
  }
  const nlohmann::json& memory = read.Object(all, "memory");
  server.tree_bytes = read.Number(memory, "tree_bytes");
  server.tree_bytes_max = read.Number(memory, "tree_bytes_max");
  server.resident_bytes = read.Number(memory, "resident_bytes");
  server.memory_bytes = read.Number(memory, "limit_bytes");
  server.memory_source = read.Text(memory, "limit_source");
  const nlohmann::json& files = read.Object(all, "files");
  server.open_files = read.Number(files, "open");
  server.open_files_max = read.Number(files, "max");
  for (const nlohmann::json& one : read.Array(all, "certificates")) {
    server.certificates.push_back({read.Text(one, "flag"), read.Number(one, "until_ms"),
                                   one.contains("chain_ca") ? read.Text(one, "chain_ca") : ""});
    server.certificates.back().renewal_ms = read.Number(one, "renewal_ms");
  }
  server.everyone_administers = read.Flag(all, "everyone_administers");
  for (const nlohmann::json& one : read.Array(all, "ports")) {
    server.ports.push_back({read.Text(one, "name"), read.Text(one, "listen"),
                            read.Text(one, "reach"), read.Flag(one, "authenticates")});
  }
  const nlohmann::json& settings = read.Object(all, "settings");
  for (auto setting = settings.begin(); setting != settings.end(); ++setting) {
    server.settings[setting.key()] = read.Text(settings, setting.key());
  }
  if (!read.status().ok()) return read.status();
  return server;
}

}  // namespace

absl::StatusOr<ServerDiagnostics> ParseDiagnostics(int status, std::string_view body) {
  if (status == 404) return absl::NotFoundError("it has no /diagnostics");
  if (status != 200) {
    return absl::UnavailableError(absl::StrCat("it answers with status '", status, "'"));
  }
  const nlohmann::json all = nlohmann::json::parse(body, nullptr, /*allow_exceptions=*/false);
  if (!all.is_object()) return absl::DataLossError("its answer is not a JSON object");
  return FromJson(all);
}

}  // namespace pando::cli::doctor
