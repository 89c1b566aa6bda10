#include "cli/setup/record.h"

#include "absl/strings/str_cat.h"
#include "base/status.h"
#include "base/text.h"
#include "cli/connection/cluster_id.h"
#include "cli/output/output.h"

namespace pando::cli::setup {
namespace {

// Release 0.6.0 reads only version 1, so version 2 is written only if it is needed.
constexpr int kAdministratorsVersion = 2;
constexpr size_t kCommonNameBytesMax = 64;

// `prefix` is what a common name has before `name`.
absl::Status CheckHolderName(const std::string& name, const std::string& prefix) {
  const size_t bytes_max = kCommonNameBytesMax - prefix.size();
  if (!name.empty() && name.size() <= bytes_max && name.front() != '.' && HasOnly(name, ".-_"))
    return absl::OkStatus();
  return absl::InvalidArgumentError(absl::StrCat(base::Quoted(name), " is not a name of at most ",
                                                 bytes_max, " letters, digits, '.', '-' and '_'"));
}

// Throws if `json` has another form.
absl::StatusOr<Record> RecordOfJson(const Json& json, const std::string& cluster_id) {
  if (json.at("version") != 1 && json.at("version") != kAdministratorsVersion) {
    return absl::FailedPreconditionError(absl::StrCat(kRecordPath, " needs a newer `pando`"));
  }
  Record record;
  for (const Json& one : json.at("applications")) {
    const auto name = one.at("name").get<std::string>();
    PANDO_RETURN_IF_ERROR(base::Annotate(CheckApplicationName(name), kRecordPath));
    Application& application = record.applications[name];
    one.at("paths").get_to(application.paths);
    one.at("has_root").get_to(application.has_root);
    one.at("digest").get_to(application.digest);
    one.at("secret_namespace").get_to(application.secret_namespace);
  }
  if (json.at("version") != 1) json.at("administrators").get_to(record.administrators);
  for (const std::string& name : record.administrators)
    PANDO_RETURN_IF_ERROR(base::Annotate(CheckAdministratorName(name), kRecordPath));
  if (NameOneEnsemble(json.at("cluster_id").get<std::string>(), cluster_id)) {
    json.at("hosts").get_to(record.hosts);
  } else {
    record.administrators.clear();
  }
  return record;
}

}  // namespace

absl::Status CheckApplicationName(const std::string& name) {
  return CheckHolderName(name, CommonNameOfApp(""));
}

absl::Status CheckAdministratorName(const std::string& name) {
  if (name == "admin" || name == "monitoring")
    return absl::InvalidArgumentError(name + " is the name of a profile of `pando init`");
  return CheckHolderName(name, CommonNameOfAdmin(""));
}

std::string RecordText(const Record& record, const std::string& cluster_id) {
  Json applications = Json::array();
  for (const auto& [name, application] : record.applications) {
    applications.push_back({{"name", name},
                            {"paths", application.paths},
                            {"has_root", application.has_root},
                            {"digest", application.digest},
                            {"secret_namespace", application.secret_namespace}});
  }
  Json json = {{"version", record.administrators.empty() ? 1 : kAdministratorsVersion},
               {"cluster_id", cluster_id},
               {"hosts", record.hosts},
               {"applications", applications}};
  if (!record.administrators.empty()) json["administrators"] = record.administrators;
  return Line(json);
}

absl::StatusOr<Record> ParseRecord(const std::string& text, const std::string& cluster_id) {
  try {
    return RecordOfJson(Json::parse(text), cluster_id);
  } catch (const Json::exception& error) {
    return absl::FailedPreconditionError(absl::StrCat(
        kRecordPath, " is damaged, so undo its last change or delete it: ", error.what()));
  }
}

}  // namespace pando::cli::setup
