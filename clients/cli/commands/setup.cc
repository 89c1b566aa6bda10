// init, install, add-server, add-app, renew and rotate-ca: set up an ensemble for production.
#include <memory>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "base/status.h"
#include "cli/backup/rclone.h"
#include "cli/commands/command.h"
#include "cli/setup/ensemble_folder.h"
#include "cli/setup/install.h"
#include "model/limits.h"

namespace pando::cli {
namespace setup {
namespace {

struct FolderArguments {
  std::string dir = "ensemble";
  std::vector<std::string> hosts;
  std::string name;
  Layout layout;
  OwnCa own_ca;
  std::string rclone_config_file;
};

std::string HowToInstall(const EnsembleFolder& folder) {
  std::string text =
      "Copy each folder to its host, and run `pando install FOLDER` there as root:\n";
  for (const auto& [id, host] : folder.layout().hosts) {
    absl::StrAppend(&text, "  ", folder.HostFolder(id), "\n");
  }
  return text;
}

std::string HowToDistribute(const EnsembleFolder& folder) {
  return HowToInstall(folder) + "Give the applications and the monitoring their new profiles.\n";
}

// Returns "" if the hosts get no such file.
absl::StatusOr<std::string> ReadRcloneConfig(const FolderArguments& arguments) {
  if (arguments.rclone_config_file.empty()) return "";
  absl::StatusOr<std::string> text = ReadText(arguments.rclone_config_file);
  if (!text.ok()) return absl::InvalidArgumentError(text.status().message());
  const std::string& to = arguments.layout.backup_to;
  PANDO_RETURN_IF_ERROR(CheckHasNoKeys("--backup-to", to));
  if (IsRemote(to) && text->find("[" + to.substr(0, to.find(':')) + "]") != text->npos) return text;
  return absl::InvalidArgumentError(
      absl::StrCat("--backup-to must be REMOTE:PATH with a remote that ",
                   arguments.rclone_config_file, " defines, and that file must not be encrypted"));
}

absl::Status RunInit(const Globals& /*globals*/, const FolderArguments& arguments) {
  if (arguments.hosts.empty() || arguments.hosts.size() > model::kVotersMax) {
    return absl::InvalidArgumentError(absl::StrCat("name 1 to ", model::kVotersMax, " hosts"));
  }
  Layout layout = arguments.layout;
  for (const std::string& host : arguments.hosts) PANDO_RETURN_IF_ERROR(layout.Add(host));
  const absl::StatusOr<std::string> remotes = ReadRcloneConfig(arguments);
  if (!remotes.ok()) return remotes.status();
  const auto folder = EnsembleFolder::Create(arguments.dir, layout, arguments.own_ca, *remotes);
  if (!folder.ok()) return folder.status();
  Print(absl::StrCat("Keep ", arguments.dir,
                     " safe: it has the CA's key and the administrator's password.\n",
                     HowToInstall(*folder), "Then found the ensemble:\n  pando --profile ",
                     folder->AdminProfile(), " bootstrap\n"));
  return absl::OkStatus();
}

absl::Status RunInstall(const Globals& /*globals*/, const InstallOptions& options) {
  return Install(options);
}

absl::Status RunAddServer(const Globals& /*globals*/, const FolderArguments& arguments) {
  absl::StatusOr<EnsembleFolder> folder = EnsembleFolder::Open(arguments.dir);
  if (!folder.ok()) return folder.status();
  const absl::StatusOr<int64_t> id = folder->AddServer(arguments.name);
  if (!id.ok()) return id.status();
  Print(absl::StrCat("Copy ", folder->HostFolder(*id),
                     " to its host, and run `pando install FOLDER` there as root.\nServer ", *id,
                     " then joins, and votes once it has caught up.\n"));
  return absl::OkStatus();
}

absl::Status RunAddApp(const Globals& globals, const FolderArguments& arguments) {
  absl::StatusOr<EnsembleFolder> folder = EnsembleFolder::Open(arguments.dir);
  if (!folder.ok()) return folder.status();
  const absl::StatusOr<std::string> profile =
      folder->AddApp(arguments.name, globals.timeout.value_or(Globals::kTimeout));
  if (!profile.ok()) return profile.status();
  Print(absl::StrCat("The profile ", *profile, " has the namespace /", arguments.name,
                     " as its root.\n"));
  return absl::OkStatus();
}

absl::Status RunRenew(const Globals& /*globals*/, const FolderArguments& arguments) {
  absl::StatusOr<EnsembleFolder> folder = EnsembleFolder::Open(arguments.dir);
  if (!folder.ok()) return folder.status();
  PANDO_RETURN_IF_ERROR(folder->Renew());
  Print(HowToDistribute(*folder));
  return absl::OkStatus();
}

const char* StepText(EnsembleFolder::RotationStep step) {
  switch (step) {
    case EnsembleFolder::RotationStep::kTrustNewCa:
      return "Step 1 of 3: the new files trust the new CA as well as the old one.\n";
    case EnsembleFolder::RotationStep::kSignWithNewCa:
      return "Step 2 of 3: the new CA has signed the new files.\n";
    case EnsembleFolder::RotationStep::kDropOldCa:
      break;
  }
  return "Step 3 of 3: the new files do not trust the old CA.\n";
}

absl::Status RunRotateCa(const Globals& globals, const FolderArguments& arguments) {
  absl::StatusOr<EnsembleFolder> folder = EnsembleFolder::Open(arguments.dir);
  if (!folder.ok()) return folder.status();
  const auto step = folder->RotateCa(arguments.own_ca, globals.timeout.value_or(Globals::kTimeout));
  if (!step.ok()) return step.status();
  const bool is_last = *step == EnsembleFolder::RotationStep::kDropOldCa;
  Print(absl::StrCat(StepText(*step), HowToDistribute(*folder),
                     is_last ? "" : "Only then run this command again.\n"));
  return absl::OkStatus();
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
  OwnCa& own = to.arguments->own_ca;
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

void AddInit(CommandLine* line) {
  const auto init = AddFolderCommand(
      line, "init", "Write the configuration and the certificates of a secure ensemble", RunInit);
  Layout& layout = init.arguments->layout;
  AddList(init.command, "HOST", &init.arguments->hosts,
          "Names or addresses by which clients and the other servers reach each server")
      ->required();
  init.command
      ->add_option("--data-dir", layout.data_dir,
                   absl::StrCat("Data directory on each host (default ", kDefaultDataDir, ")"))
      ->type_name("DIR");
  init.command
      ->add_option("--backup-to", layout.backup_to,
                   "Folder on each host, or remote of rclone (default /var/lib/pando/backups)")
      ->type_name("PLACE");
  init.command
      ->add_option("--rclone-config", init.arguments->rclone_config_file,
                   "File of rclone that defines that remote; each host gets a copy")
      ->type_name("FILE");
  init.command
      ->add_option("--base-port", layout.base_port,
                   "First of each server's four ports (default 7400)")
      ->transform(Decimal())
      ->check(CLI::Range(int64_t{1}, kBasePortMax).description(""))
      ->type_name("PORT");
  AddOwnCa(init);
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
  install->footer(
      "If the server is installed already, it gets the folder's certificates without a restart, "
      "and keeps\nits configuration.");

  const auto server = setup::AddFolderCommand(
      line, "add-server", "Write the folder of one more host of `pando init`", setup::RunAddServer);
  server.command->add_option("HOST", server.arguments->name, "Its name or address")->required();
  const auto app = setup::AddFolderCommand(
      line, "add-app", "Give an application a namespace, a certificate and a profile",
      setup::RunAddApp);
  app.command->add_option("NAME", app.arguments->name, "Its namespace is /NAME")->required();
  setup::AddFolderCommand(line, "renew", "Renew all certificates in the folder of `pando init`",
                          setup::RunRenew);
  setup::AddOwnCa(setup::AddFolderCommand(
      line, "rotate-ca", "Take the next of three steps that replace the CA of `pando init`",
      setup::RunRotateCa));
}

}  // namespace pando::cli
