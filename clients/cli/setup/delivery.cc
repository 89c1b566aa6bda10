#include "cli/setup/delivery.h"

#include <filesystem>
#include <system_error>

#include "absl/strings/str_cat.h"
#include "base/status.h"
#include "cli/output/output.h"
#include "cli/setup/kubernetes.h"
#include "cli/setup/server_config.h"

namespace pando::cli::setup {
namespace {

absl::Status SaveFolder(const EnsembleFolder& folder, const std::string& message) {
  PANDO_RETURN_IF_ERROR(folder.Save());
  Print(message);
  return absl::OkStatus();
}

Delivery DeliveryToHosts(const EnsembleFolder& folder) {
  std::error_code ignored;
  Delivery to{
      .deliver = SaveFolder,
      .profiles = {"admin", "monitoring"},
      .application_folder = std::filesystem::absolute(In(folder.dir, "apps"), ignored),
      .how_to_install =
          "Copy each folder to its host, and run `pando install FOLDER` there as root:\n",
      .how_to_hand_out =
          "Give the applications, the monitoring and any further administrators their new "
          "profiles.\n",
      .if_server_is_behind = "install its folder there, or remove it with `pando member rm`",
      .if_folder_is_behind =
          "use the folder in which `pando rotate-ca` has last run; if that is lost, move this one "
          "away, and `pando init --adopt` writes a new one"};
  for (const auto& [id, host] : folder.hosts) {
    absl::StrAppend(&to.how_to_install, "  ", In(folder.dir, host.Folder()), "\n");
    const Settings settings = ParseSettings(host.config);
    std::string client = ValueOf(settings, "advertise-client");
    if (client.empty()) client = ListenSetting(settings, "client");
    to.admin_endpoints.push_back(AtHost(host.NameForClients(), client));
    const std::string plaintext = ListenSetting(settings, "zookeeper");
    std::string tls = ListenSetting(settings, "zookeeper-tls");
    if (tls.empty() && HasOptionalTls(settings, "zookeeper")) tls = plaintext;
    if (!tls.empty()) to.zookeeper_tls.push_back(AtHost(host.NameForClients(), tls));
    if (!plaintext.empty())
      to.zookeeper_plaintext.push_back(AtHost(host.NameForClients(), plaintext));
  }
  to.application_endpoints = to.admin_endpoints;
  return to;
}

}  // namespace

Delivery DeliveryOf(const EnsembleFolder& folder) {
  return folder.layout.IsOnKubernetes() ? DeliveryAsSecrets(folder) : DeliveryToHosts(folder);
}

}  // namespace pando::cli::setup
