// An EnsembleFolder is what `pando init` writes, and what the administrator keeps. These files
// exist only there:
//
//   ensemble.conf        the Layout
//   ca.pem, next-ca.pem, old-ca.crt, rotations   the Trust
//   admin.profile        the administrator's profile, with the password
//   rclone.conf          optional: the remotes for backups, of which each host gets a copy
//   hosts/HOST/pandod.conf, hosts/HOST/backup.env   the settings of each host
//
// The others follow from these and from the running ensemble (running_ensemble.h). They are read
// only for the time in which no server answers:
//
//   monitoring.profile   a certificate with only everyone's rights, for the HTTP port
//   apps/NAME.*          the files of each application
//   admins/NAME.profile  the profile of each further administrator
//   hosts/HOST/          the rest of each host folder
//   withdrawn            the withdrawals, of which each server gets a copy beside its CAs
//
// A command changes the folder in memory and saves it last, so one that is refused changes no file.
// Each file is replaced in one step, and `pando renew` completes a command that was interrupted. On
// Kubernetes the folder is made of Secrets, which a command prints instead (kubernetes.h).
#ifndef PANDO_CLIENTS_CLI_SETUP_ENSEMBLE_FOLDER_H_
#define PANDO_CLIENTS_CLI_SETUP_ENSEMBLE_FOLDER_H_

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "cli/setup/layout.h"
#include "cli/setup/record.h"
#include "cli/setup/settings.h"
#include "cli/setup/trust.h"
#include "cli/setup/withdrawal_file.h"

namespace pando::cli::setup {

inline constexpr char kLayoutFile[] = "ensemble.conf";
inline constexpr char kIssuerFile[] = "ca.pem";
inline constexpr char kNextIssuerFile[] = "next-ca.pem";
inline constexpr char kOldChainFile[] = "old-ca.crt";
inline constexpr char kWithdrawnFile[] = "withdrawn";
// For Kubernetes, `pando init` writes only these two files.
inline constexpr char kSecretsFile[] = "secrets.yaml";
inline constexpr char kValuesFile[] = "values.yaml";

inline std::string ProfileOfAdmin(const std::string& name) { return "admins/" + name + ".profile"; }

struct Host {
  std::string name;
  std::string config;  // the text of the pandod.conf with which an empty machine takes its place

  std::string Folder() const { return "hosts/" + name; }
  std::string NameForClients() const;
};

struct FileChange {
  std::string name;
  std::optional<std::string> text;  // nullopt: the file or folder is deleted
};

struct EnsembleFolder {
  static absl::StatusOr<EnsembleFolder> Open(const std::string& dir);

  void Put(const std::string& name, const std::string& text) { changes.push_back({name, text}); }
  void Remove(const std::string& name) { changes.push_back({name, std::nullopt}); }
  // Puts the files of `layout` and `trust`.
  void PutTrust();
  // Adds those that `withdrawn` does not cover yet, and puts its file if there are any.
  void PutWithdrawals(const model::Withdrawals& more);
  // Withdraws the CAs that a rotation has dropped, and gives each host a copy of all withdrawals.
  void CompleteWithdrawals();
  // The holder of a common name is retired if even its future certificates are withdrawn. So
  // neither a restore nor an old copy of the folder brings it back.
  bool IsRetired(const std::string& common_name) const {
    return WithdrawnUntil(withdrawn, layout.Subject(common_name)) == INT64_MAX;
  }
  // Removes the retired applications and administrators from the record, and deletes their files.
  void ForgetRetired();
  // Writes `changes`, in their order.
  absl::Status Save() const;

  std::string dir;
  Layout layout;
  Trust trust;
  std::string credential;         // the administrator's, digest:USER:PASSWORD
  std::string rclone_config;      // empty: the hosts get no such file
  std::map<int64_t, Host> hosts;  // by the id of the server; empty on Kubernetes
  // These are the host names of the members on Kubernetes. It is empty if no server has answered.
  std::vector<std::string> pods;
  Record record;
  Settings settings;  // those with which the servers run, or else those of the hosts' folders
  model::Withdrawals withdrawn;
  std::vector<FileChange> changes;
};

}  // namespace pando::cli::setup

#endif  // PANDO_CLIENTS_CLI_SETUP_ENSEMBLE_FOLDER_H_
