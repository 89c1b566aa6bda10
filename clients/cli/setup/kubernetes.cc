#include "cli/setup/kubernetes.h"

#include <cstdio>
#include <filesystem>
#include <map>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "cli/output/output.h"
#include "cli/setup/settings.h"

namespace pando::cli::setup {
namespace {

// Returns the namespace and the name of the Secret that has a file.
std::pair<std::string, std::string> SecretOfFile(const EnsembleFolder& folder,
                                                 const std::filesystem::path& file) {
  const Layout& layout = folder.layout;
  if (file.parent_path() == "apps") {
    const std::string name = file.stem();
    const std::string& own = folder.record.applications.at(name).secret_namespace;
    // The password has a Secret of its own, because a renewal does not know it.
    return {own.empty() ? layout.kubernetes_namespace : own,
            absl::StrCat(layout.release, file.extension() == ".password" ? "-password-" : "-app-",
                         name)};
  }
  if (file.parent_path() == "admins")
    return {layout.kubernetes_namespace, layout.release + "-admin-" + file.stem().string()};
  const char* const part = file.parent_path() == "tls" ? "tls"
                           : file == kAdminProfileFile ? "admin"
                           : file == kWithdrawnFile    ? "withdrawn"
                                                       : "ca";
  return {layout.kubernetes_namespace, absl::StrCat(layout.release, "-init-", part)};
}

std::string ManifestText(const Json& object) { return "---\n" + object.dump(2) + "\n"; }

// Each Secret gets `metadata` in addition to its namespace and name.
std::string SecretsWith(const EnsembleFolder& folder, Json metadata) {
  std::map<std::pair<std::string, std::string>, Json> secrets;
  for (const FileChange& change : folder.changes) {
    // `kubectl apply` deletes the keys that a Secret no longer has.
    if (!change.text) continue;
    const std::filesystem::path file = change.name;
    Json& data = secrets[SecretOfFile(folder, file)];
    data[file.filename().string()] = absl::Base64Escape(*change.text);
    if (file != kAdminProfileFile) continue;
    data["credentials"] = absl::Base64Escape(folder.credential);
    data["super-digest"] = absl::Base64Escape(ValueOf(folder.settings, "super-digest"));
  }
  std::string text;
  for (const auto& [place, data] : secrets) {
    metadata["namespace"] = place.first;
    metadata["name"] = place.second;
    text += ManifestText(
        {{"apiVersion", "v1"}, {"kind", "Secret"}, {"metadata", metadata}, {"data", data}});
  }
  return text;
}

absl::Status PrintSecrets(const EnsembleFolder& folder, const std::string& message) {
  Print(SecretsWith(folder, Json::object()));
  std::fputs(message.c_str(), stderr);
  return absl::OkStatus();
}

// Returns the addresses by which applications reach a port of the pods. The Service keeps the pod
// of a silent node for 40 s, and a client that knows only the Service may spend its whole session
// timeout there. So the Service is named only if the pods are not known.
std::vector<std::string> AddressesOfPods(const EnsembleFolder& folder, const char* port) {
  std::vector<std::string> addresses = folder.pods;
  if (addresses.empty()) addresses = {ServiceHost(folder.layout, "")};
  for (std::string& address : addresses) address += port;
  return addresses;
}

}  // namespace

std::string ServiceHost(const Layout& layout, const std::string& suffix) {
  return absl::StrCat(layout.release, suffix, ".", layout.kubernetes_namespace, ".svc.",
                      layout.cluster_domain);
}

std::vector<std::string> NamesOfPods(const Layout& layout) {
  std::vector<std::string> names = {"*." + ServiceHost(layout, "-peers"),
                                    ServiceHost(layout, "-peers"), ServiceHost(layout, "-join"),
                                    "localhost", "127.0.0.1"};
  for (const char* suffix : {"", "-console"}) {
    const std::string service = layout.release + suffix;
    const std::string qualified = absl::StrCat(service, ".", layout.kubernetes_namespace);
    names.insert(names.end(),
                 {service, qualified, qualified + ".svc", ServiceHost(layout, suffix)});
  }
  return names;
}

Delivery DeliveryAsSecrets(const EnsembleFolder& folder) {
  return {
      .deliver = PrintSecrets,
      // The HTTP port of a pod demands no certificate, because the kubelet has none.
      .profiles = {"admin"},
      .application_folder = kApplicationMount,
      // This Service includes the pods that are not ready.
      .admin_endpoints = {ServiceHost(folder.layout, "-peers") + ":7400"},
      .application_endpoints = AddressesOfPods(folder, ":7400"),
      .zookeeper_tls = AddressesOfPods(folder, ":7404"),
      .zookeeper_plaintext = AddressesOfPods(folder, ":7403"),
      .how_to_install = "The pods get the new Secrets within two minutes after `kubectl apply`.\n",
      .how_to_hand_out = "Then restart the applications that read their Secret only once.\n",
      .if_server_is_behind = "try again in a minute",
      .if_folder_is_behind = "try again in a minute, when all pods have the newest Secrets"};
}

std::string FirstManifests(const EnsembleFolder& folder) {
  // kubectl drops the version when it creates an object. For an object that exists, Kubernetes
  // takes it as a precondition, which fails because no object ever has version 1.
  return absl::StrCat(
      "# These are the first Secrets of the ensemble. Their resourceVersion makes Kubernetes "
      "refuse\n"
      "# to replace a Secret that exists, which may have newer keys.\n",
      ManifestText({{"apiVersion", "v1"},
                    {"kind", "Namespace"},
                    {"metadata", {{"name", folder.layout.kubernetes_namespace}}}}),
      SecretsWith(folder, {{"resourceVersion", "1"}}));
}

std::string ValuesText(const Layout& layout, const std::string& image, const Settings& config) {
  std::string text = absl::StrCat(
      "# `pando init` has written these values for the chart. They have no secret. Make every "
      "change in this file,\n"
      "# and give it to each `helm upgrade`.\n",
      "init: {enabled: true, clusterId: ", Line(layout.cluster_id), "}\n",
      "fullnameOverride: ", Line(layout.release), "\n",
      "clusterDomain: ", Line(layout.cluster_domain), "\n");
  if (!image.empty()) absl::StrAppend(&text, "image:\n  repository: ", Line(image), "\n");
  return absl::StrCat(
      text,
      "# Set this to false on a test cluster that has fewer nodes than servers.\n"
      "oneServerPerNode: true\n"
      "persistence:\n"
      "  annotations: {argocd.argoproj.io/sync-options: \"Prune=false,Delete=false\"}\n"
      "auditLog:\n"
      "  enabled: true\n"
      "zookeeper:\n"
      "  enabled: true\n"
      "backup:\n"
      "  enabled: true\n"
      "  persistence: {ownPod: true}\n"
      "config: ",
      Line(config), "\n");
}

}  // namespace pando::cli::setup
