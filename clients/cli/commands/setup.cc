// init, install, add-server, add-app, add-admin, renew, rotate-ca and withdraw: set up an ensemble
// for production, and keep its credentials.
#include <cstdio>
#include <functional>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "base/status.h"
#include "cli/commands/command.h"
#include "cli/commands/confirmation.h"
#include "cli/output/path_text.h"
#include "cli/setup/administrators.h"
#include "cli/setup/adoption.h"
#include "cli/setup/applications.h"
#include "cli/setup/founding.h"
#include "cli/setup/install.h"
#include "cli/setup/renewal.h"
#include "cli/setup/withdrawal.h"

namespace pando::cli {
namespace setup {
namespace {

struct FolderArguments {
  std::string dir = "ensemble";
  std::string name;
  InitOptions init;
  ApplicationOptions application;
  bool adopts = false;
  bool at_once = false;
  bool retires = false;
  bool yes = false;
};

Consent ConsentOf(const FolderArguments& arguments) {
  return [yes = arguments.yes](const std::string& what) {
    std::fputs(what.c_str(), stderr);
    return yes ? absl::OkStatus() : Confirm("Go on?");
  };
}

absl::Status RunAtSite(const Globals& globals, const FolderArguments& arguments,
                       WithoutServers without_servers,
                       const std::function<absl::Status(Site*)>& run) {
  SiteOptions options{.dir = arguments.dir,
                      .endpoints = {},
                      .certificate_file = globals.tls.files.certificate,
                      .timeout = globals.timeout.value_or(Globals::kTimeout)};
  if (globals.endpoints != Globals().endpoints)
    options.endpoints = globals.Connect().options().endpoints;
  absl::StatusOr<Site> site = Site::Open(options, without_servers);
  return site.ok() ? run(&*site) : site.status();
}

absl::Status RunInit(const Globals& globals, const FolderArguments& arguments) {
  InitOptions options = arguments.init;
  options.dir = arguments.dir;
  if (!arguments.adopts) return InitNewEnsemble(options, ConsentOf(arguments));
  if (!IsPresent(In(arguments.dir, kLayoutFile))) {
    return BeginAdoption(options, globals.ConnectWithoutRoot().options(), ConsentOf(arguments));
  }
  return RunAtSite(globals, arguments, WithoutServers::kNever,
                   [&](Site* site) { return EndAdoption(site, ConsentOf(arguments)); });
}

absl::Status RunInstall(const Globals& globals, InstallOptions options) {
  options.timeout = globals.timeout.value_or(options.timeout);
  return Install(options);
}

absl::Status RunAddServer(const Globals& globals, const FolderArguments& arguments) {
  PANDO_RETURN_IF_ERROR(
      base::Annotate(ParseHost(arguments.name).status(), "add one host at a time"));
  return RunAtSite(globals, arguments, WithoutServers::kIfNoneRuns,
                   [&](Site* site) { return AddHost(site, arguments.name); });
}

absl::Status RunAddApp(const Globals& globals, const FolderArguments& arguments) {
  ApplicationOptions options = arguments.application;
  for (std::string& path : options.paths) path = WithoutTrailingSlash(path);
  if (std::ranges::any_of(options.paths, LooksLikeListOfPaths))
    return absl::InvalidArgumentError("write several paths with commas, as in --path /a,/b");
  PANDO_RETURN_IF_ERROR(CheckApplicationOptions(options));
  return RunAtSite(globals, arguments, WithoutServers::kNever,
                   [&](Site* site) { return AddApplication(site, options, ConsentOf(arguments)); });
}

absl::Status RunAddAdmin(const Globals& globals, const FolderArguments& arguments) {
  PANDO_RETURN_IF_ERROR(CheckAdministratorName(arguments.name));
  return RunAtSite(globals, arguments, WithoutServers::kNever,
                   [&](Site* site) { return AddAdministrator(site, arguments.name); });
}

absl::Status RunRenew(const Globals& globals, const FolderArguments& arguments) {
  return RunAtSite(globals, arguments, WithoutServers::kAlsoIfBroken, RenewCertificates);
}

absl::Status RunRotateCa(const Globals& globals, const FolderArguments& arguments) {
  const auto rotate = arguments.at_once ? ReplaceCaAtOnce : RotateCa;
  return RunAtSite(globals, arguments,
                   arguments.at_once ? WithoutServers::kAlsoIfRefused : WithoutServers::kIfNoneRuns,
                   [&](Site* site) { return rotate(site, arguments.init.own_ca); });
}

absl::Status RunWithdraw(const Globals& globals, const FolderArguments& arguments) {
  return RunAtSite(globals, arguments, WithoutServers::kNever, [&](Site* site) {
    return arguments.retires ? RetireByName(site, arguments.name, ConsentOf(arguments))
                             : WithdrawByName(site, arguments.name);
  });
}

Command<FolderArguments> AddFolderCommand(CommandLine* line, const char* name,
                                          const char* description,
                                          absl::Status (*run)(const Globals&,
                                                              const FolderArguments&)) {
  const auto added = AddCommand(line, &line->app, name, description, run);
  added.command
      ->add_option("--dir", added.arguments->dir, "Folder of the ensemble (default ensemble)")
      ->check([](const std::string& dir) { return dir.empty() ? "must name a folder" : ""; })
      ->type_name("DIR");
  return added;
}

void AddOwnCa(const Command<FolderArguments>& to) {
  OwnCa& own = to.arguments->init.own_ca;
  const auto add = [&](const char* name, std::string* file, const char* description) {
    return to.command->add_option(name, *file, description)
        ->check([](const std::string& path) { return path.empty() ? "must name a file" : ""; })
        ->type_name("FILE");
  };
  CLI::Option* const certificate =
      add("--ca-cert", &own.certificate,
          "PEM certificate of your own CA, followed by those above it (default: a new CA)");
  CLI::Option* const key =
      add("--ca-key", &own.key, "PEM private key of --ca-cert, which is copied into the folder");
  certificate->needs(key);
  key->needs(certificate);
}

CLI::Option* AddRepeatedList(CLI::App* command, const char* name, const char* type,
                             std::vector<std::string>* items, const std::string& description) {
  return AddList(command, name, items, description + ". Can be repeated, or a list with commas")
      ->check([](const std::string& list) {
        const bool is_empty = base::TrimBlanks(list).find_first_not_of(", ") == list.npos;
        return is_empty ? "must not be empty" : "";
      })
      ->allow_extra_args(false)
      ->type_name(type);
}

// In `pando init a b --name x y`, `pando init --name x y a,b` and `pando init a b --set FLAG=x, y`,
// the word y may be meant as part of the list, but would become a server.
std::string CheckHostsStandTogether(const CLI::App& init) {
  const bool has_open_list = std::ranges::any_of(init.get_option("--set")->results(),
                                                 [](auto& one) { return one.ends_with(','); });
  // A first word without a comma stands apart from the hosts if the second word is a list.
  const std::vector<std::string>& words = init.get_option("HOST")->results();
  bool has_host = words.size() > 1 && !absl::StrContains(words[0], ",") &&
                  words[1].find(',', 1) != words[1].npos;
  std::string previous;
  for (const CLI::Option* const option : init.parse_order()) {
    const bool is_host = option->get_name() == "HOST";
    if (is_host && has_host && (previous == "--name" || (previous == "--set" && has_open_list)))
      return "write a list without blanks, as in --name X,Y, and all hosts side by side";
    has_host = has_host || is_host;
    previous = option->get_name();
  }
  return "";
}

void AddYes(const Command<FolderArguments>& to) {
  to.command->add_flag("-y,--yes", to.arguments->yes, "Go on without asking");
}

void AddKubernetesOptions(CLI::App* init, InitOptions* options) {
  Layout* const layout = &options->layout;
  const auto take = [layout](const std::string& text) {
    const size_t slash = text.find('/');
    layout->kubernetes_namespace = text.substr(0, slash);
    if (slash != text.npos) layout->release = text.substr(slash + 1);
  };
  CLI::Option* const kubernetes =
      init->add_option_function<std::string>("--kubernetes", take,
                                             "Write the Secrets and values of a release of the "
                                             "chart, whose NAME is by default pando")
          ->check([](const std::string& text) {
            return text.empty() || text[0] == '/' ? "must name a namespace" : "";
          })
          ->type_name("NAMESPACE[/NAME]");
  for (const char* of_hosts :
       {"HOST", "--data-dir", "--backup-to", "--rclone-config", "--base-port"})
    kubernetes->excludes(of_hosts);
  init->add_option("--cluster-domain", layout->cluster_domain,
                   "Domain of that Kubernetes (default cluster.local)")
      ->needs(kubernetes)
      ->type_name("DOMAIN");
  init->add_option("--image", options->image, "Repository of the image, for the values")
      ->check([](const std::string& text) {
        const bool has_tag = text.find_first_of(":@", text.rfind('/') + 1) != text.npos;
        return has_tag ? "must have no tag, because the chart adds its own version" : "";
      })
      ->needs(kubernetes)
      ->type_name("REPOSITORY");
}

void AddInit(CommandLine* line) {
  const auto init = AddFolderCommand(
      line, "init", "Write the configuration and the certificates of a secure ensemble", RunInit);
  InitOptions& options = init.arguments->init;
  Layout& layout = options.layout;
  AddList(init.command, "HOST", &options.hosts,
          "Names or addresses by which clients and the other servers reach each server")
      ->check([app = init.command](const std::string&) { return CheckHostsStandTogether(*app); });
  init.command
      ->add_option("--data-dir", layout.data_dir,
                   absl::StrCat("Data directory on each host (default ", kDefaultDataDir, ")"))
      ->type_name("DIR");
  init.command
      ->add_option("--backup-to", layout.backup_to,
                   "Folder on each host, or remote of rclone (default /var/lib/pando/backups)")
      ->type_name("PLACE");
  init.command
      ->add_option("--rclone-config", options.rclone_config_file,
                   "File of rclone that defines that remote; each host gets a copy")
      ->type_name("FILE");
  init.command
      ->add_option("--base-port", options.base_port,
                   "First of each server's four ports (default 7400)")
      ->transform(Decimal())
      ->check(CLI::Range(int64_t{1}, kBasePortMax).description(""))
      ->type_name("PORT");
  AddRepeatedList(init.command, "--name", "NAME", &layout.names,
                  "Further name or address for the servers' certificates");
  init.command
      ->add_option("--set", options.settings,
                   "Setting of all servers, such as max-value-bytes=4MiB. Can be repeated")
      ->allow_extra_args(false)
      ->type_name("FLAG=VALUE");
  AddOwnCa(init);
  AddKubernetesOptions(init.command, &options);
  init.command
      ->add_flag(
          "--adopt", init.arguments->adopts,
          "Write the folder of a running ensemble. Run again, it closes the tree and demands TLS")
      ->excludes("--set", "--base-port", "--image");
  AddYes(init);
}

void AddAddApp(CommandLine* line) {
  const auto app = AddFolderCommand(
      line, "add-app", "Give an application its part of the tree and its credentials", RunAddApp);
  ApplicationOptions& options = app.arguments->application;
  app.command->add_option("NAME", options.name, "Without --path, the namespace /NAME is its root")
      ->required();
  AddRepeatedList(app.command, "--path", "PATH", &options.paths,
                  "Node that it may create and use, with all below it");
  app.command->add_flag("--share", options.shares,
                        "Let it have a path that belongs to another application");
  app.command->add_flag("--password", options.wants_password,
                        "Also give it a password, for ZooKeeper's clients without TLS");
  app.command
      ->add_option("--secret-namespace", options.secret_namespace,
                   "On Kubernetes, the namespace of its Secret (default: that of the servers)")
      ->type_name("NAMESPACE");
  AddYes(app);
}

}  // namespace
}  // namespace setup

void AddSetup(CommandLine* line) {
  setup::AddInit(line);
  const auto [install, options] =
      AddCommand(line, &line->app, "install",
                 "Install a host's folder of `pando init`, and start its server with systemd",
                 setup::RunInstall);
  install->add_option("FOLDER", options->folder, "The folder of this host")->required();
  install->add_flag("--any-host", options->any_host,
                    "Accept a folder whose host is not an address of this machine");
  install->add_flag("--replace", options->replaces,
                    "Replace the settings of an installed server with those of the folder");
  install->footer(
      "If the server is installed already, it gets the folder's certificates, and keeps and names\n"
      "the settings in which it differs.\n"
      "It restarts only for settings, and only while all voters are healthy.");

  const auto server = setup::AddFolderCommand(
      line, "add-server", "Write the folder of one more host of `pando init`", setup::RunAddServer);
  server.command->add_option("HOST", server.arguments->name, "Its name or address")->required();
  setup::AddAddApp(line);
  const auto admin = setup::AddFolderCommand(
      line, "add-admin", "Give a person an administrator's profile of their own",
      setup::RunAddAdmin);
  admin.command->add_option("NAME", admin.arguments->name, "The name that the history will show")
      ->required();
  setup::AddFolderCommand(line, "renew", "Renew all certificates in the folder of `pando init`",
                          setup::RunRenew);
  const auto rotate = setup::AddFolderCommand(
      line, "rotate-ca", "Take the next of three steps that replace the CA of `pando init`",
      setup::RunRotateCa);
  setup::AddOwnCa(rotate);
  rotate.command->add_flag(
      "--at-once", rotate.arguments->at_once,
      "Take all steps, even if the servers refuse the folder's CA. Each server "
      "and client is shut out until it has its new files");
  const auto withdraw = setup::AddFolderCommand(
      line, "withdraw", "Shut out a leaked profile or a removed host, and end its connections",
      setup::RunWithdraw);
  withdraw.command
      ->add_option("NAME", withdraw.arguments->name,
                   "An application, an administrator, admin or monitoring, which gets a new "
                   "profile; or a removed "
                   "host, also as server-ID")
      ->required();
  withdraw.command->add_flag(
      "--retire", withdraw.arguments->retires,
      "Give the application or the administrator no new profile, and forget the name for good");
  setup::AddYes(withdraw);
}

}  // namespace pando::cli
