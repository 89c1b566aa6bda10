#include "server/run.h"

#include <csignal>
#include <cstdio>
#include <memory>
#include <variant>

#include "absl/synchronization/mutex.h"
#include "absl/synchronization/notification.h"
#include "api/library_log.h"
#include "base/log.h"
#include "base/text.h"
#include "config/config.h"
#include "config/config_check.h"
#include "data_dir/backup.h"
#include "data_dir/offline_check.h"
#include "data_dir/restart.h"
#include "data_dir/restore.h"
#include "from_zookeeper/takeover.h"
#include "posix/thread.h"
#include "process/bundled_plugins.h"
#include "process/service_manager.h"
#include "process/signals.h"
#include "process/version.h"
#include "server/server.h"
#include "transport/polling.h"

namespace pando::server {
namespace {

// This is the exit status if the operator has to act, for example because the data directory or an
// address is in use.
constexpr int kCannotStart = 1;
// This is the exit status (EX_TEMPFAIL) if the disk is full, so that a later start may succeed.
constexpr int kDiskFull = 75;

int FailToStart(const absl::Status& error) {
  const std::string why(error.message());
  base::Log(base::Severity::kError, "cannot start", {{"error", why}});
  NotifyStatus("cannot start: " + why);
  return absl::IsResourceExhausted(error) ? kDiskFull : kCannotStart;
}

// `takeover` is null unless the server has --from-zookeeper.
int Serve(const Config& config, Restart* restart, Takeover* takeover = nullptr) {
  absl::StatusOr<std::unique_ptr<Server>> server =
      takeover != nullptr
          ? Server::Start(config, restart, takeover->TakeRestored(), takeover->peer_tls())
          : Server::Start(config, restart, nullptr, nullptr);
  if (absl::IsCancelled(server.status())) {
    base::Log(base::Severity::kInfo, "stopped before the data directory could be opened");
    return 0;
  }
  if (!server.ok()) return FailToStart(server.status());
  absl::Notification stopping;
  const std::unique_ptr<posix::Thread> election_port =
      takeover != nullptr
          ? takeover->election_port().FollowMembers([&] { return (*server)->Status(); }, &stopping)
          : nullptr;
  NotifyReady();
  WaitForStopSignal([&server, restart] {
    restart->RunIfRequested();
    base::Log(base::Severity::kInfo, "SIGHUP: reopening the audit log and reloading certificates");
    (*server)->Reload();
  });
  restart->Forbid();
  stopping.Notify();
  (*server)->Stop();
  return 0;
}

int TakeOverAndServe(const Config& config, Restart* restart) {
  Takeover takeover(config);
  const absl::StatusOr<Config> agreed = takeover.Run();
  if (agreed.ok()) return Serve(*agreed, restart, &takeover);
  if (!absl::IsCancelled(agreed.status())) return FailToStart(agreed.status());
  base::Log(base::Severity::kInfo, "stopped before the takeover");
  return 0;
}

int CheckOrRehearse(const Config& config) {
  // TryConfig requires this for its trial of gRPC's TLS handshake.
  std::signal(SIGPIPE, SIG_IGN);
  base::ConfigureLog(config.log_format, base::Severity::kWarning);
  std::vector<std::string> warnings = config.warnings;
  const absl::Status verdict = config.action == Config::Action::kRehearse
                                   ? Takeover(config).Rehearse(&warnings)
                                   : TryConfig(config);
  return PrintVerdict(warnings, verdict);
}

}  // namespace

int Main(int argc, char* const* argv) {
  UseBundledPlugins();
  transport::PollOnCompletionQueue();
  api::LimitLogOfLibraries();
  BlockReloadSignal();
  Restart restart(argv);
  // Deadlock detection is turned off. In Debian's build of abseil, every lock that gRPC takes would
  // search for deadlocks, under a global lock.
  absl::SetMutexDeadlockDetectionMode(absl::OnDeadlockCycle::kIgnore);
  const std::variant<Config, Exit> parsed = ParseConfig(argc, argv, RememberedSurroundings());
  if (const auto* exit = std::get_if<Exit>(&parsed)) {
    std::fputs(exit->text.c_str(), exit->status == 0 ? stdout : stderr);
    if (exit->status != 0) NotifyStatus(base::TrimBlanks(exit->text));
    return exit->status;
  }
  const Config& config = std::get<Config>(parsed);
  base::ConfigureLog(config.log_format, config.log_level);
  switch (config.action) {
    case Config::Action::kCheckConfig:
    case Config::Action::kRehearse:
      return CheckOrRehearse(config);
    case Config::Action::kServe:
      // The signals are blocked before any other thread is started, because threads inherit the
      // signal mask.
      BlockStopSignals();
      base::Log(base::Severity::kInfo, "starting", {{"version", kVersion}, {"id", config.id}});
      NotifyStatus("reading the data directory");
      for (const std::string& warning : config.warnings) {
        base::Log(base::Severity::kWarning, "check the configuration", {{"problem", warning}});
      }
      return config.replaced ? TakeOverAndServe(config, &restart) : Serve(config, &restart);
    case Config::Action::kCheck:
      return CheckDataDir(config);
    case Config::Action::kRecover:
      return RecoverDataDir(config);
    case Config::Action::kBackup:
      return BackUpDataDir(config, BackupOf::kTreeAndLog);
    case Config::Action::kBackupTree:
      return BackUpDataDir(config, BackupOf::kTree);
    case Config::Action::kBackupComplete:
      return BackUpDataDir(config, BackupOf::kAllAcknowledged);
    case Config::Action::kRestore:
      return RestoreDataDir(config);
  }
  return kCannotStart;
}

}  // namespace pando::server
