// A Layout is what `pando init` was told, and what the servers themselves do not know. The
// functions here do no I/O.
#ifndef PANDO_CLIENTS_CLI_SETUP_LAYOUT_H_
#define PANDO_CLIENTS_CLI_SETUP_LAYOUT_H_

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "cli/certs/authority.h"
#include "cli/setup/host_folder.h"

namespace pando::cli::setup {

struct Layout {
  std::string cluster_id;
  std::string data_dir = kDefaultDataDir;
  std::string backup_to;           // empty: the default of pando-backup.service
  std::vector<std::string> names;  // further names and addresses for the servers' certificates
  // The ensemble remembers the ids of removed servers, so none is given out twice.
  int64_t last_id = 0;
  // Up to release 0.5.0, the servers had the settings, and the hosts' folders only followed them.
  bool has_settings = true;
  // These name a release of the chart. The first is empty if the servers run on hosts.
  std::string kubernetes_namespace;
  std::string release = "pando";
  std::string cluster_domain = "cluster.local";

  bool IsOnKubernetes() const { return !kubernetes_namespace.empty(); }
  // The id in each subject keeps ensembles apart that share a CA.
  std::string Organization() const { return "Pando " + cluster_id; }
  std::string Subject(const std::string& name) const {
    return "CN=" + name + ",O=" + Organization();
  }
  // This is the value of --super-subject, which matches the profiles of `pando add-admin`.
  std::string SubjectOfAdministrators() const { return Subject("admin-*"); }
  // Only the servers' certificates have a name in this domain, which --peer-names admits. With a
  // list of hosts instead, each new server would need a restart of all others.
  std::string PeerDomain() const { return cluster_id + ".pando.internal"; }
};

// Returns the cluster id in the first certificate of `pem`, or "" unless it is of `pando init`.
std::string ClusterIdInCertificate(const std::string& pem);

// Returns the canonical spelling. INVALID_ARGUMENT: it is not the name or the address of a host.
absl::StatusOr<std::string> ParseHost(const std::string& host);
// INVALID_ARGUMENT: Kubernetes would not take `name` for a namespace or a Service.
absl::Status CheckKubernetesName(const std::string& name);
// INVALID_ARGUMENT: the services of the package could not keep files in `dir`.
absl::Status CheckFolderOfService(const char* option, const std::string& dir);

// INVALID_ARGUMENT: one of the fields cannot be used.
absl::Status CheckLayout(const Layout& layout);

std::string LayoutText(const Layout& layout);
absl::StatusOr<Layout> ParseLayout(const std::string& text);
std::string BackupConfigText(const Layout& layout);

}  // namespace pando::cli::setup

#endif  // PANDO_CLIENTS_CLI_SETUP_LAYOUT_H_
