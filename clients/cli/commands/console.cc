
#include "cli/console/console.h"

#include <chrono>
#include <csignal>
#include <memory>
#include <optional>
#include <string>

#include "absl/strings/str_cat.h"
#include "base/host_name.h"
#include "base/host_port.h"
#include "base/status.h"
#include "base/text.h"
#include "cli/certs/authority.h"
#include "cli/commands/command.h"
#include "cli/console/user_guard.h"
#include "cli/process/signals.h"

namespace pando::cli {
namespace {

struct ConsoleFlags {
  ConsoleOptions options{.listen = absl::StrCat("127.0.0.1:", kConsolePort), .connection = {}};
  std::optional<std::chrono::milliseconds> client_timeout;
  bool admit_anyone = false;
  bool has_listen = false;
};

// Returns true if the console serves only the user who started it, with the rights of the profile.
// That user can read the profile anyway, so needs no login. Each of the other options that are
// checked here shows that the console is meant for other people too.
bool IsPersonal(const ConsoleFlags& flags, const CommandLine& line) {
  const ConsoleOptions& options = flags.options;
  return line.app.get_option("--profile")->count() > 0 && IsOnLoopback(options.listen) &&
         !flags.admit_anyone && !options.share_identity && options.https.ca.empty() &&
         options.hosts.empty();
}

// Returns the address of a personal console in the form that browsers use. "localhost" becomes
// 127.0.0.1, because a browser also tries the name's other addresses, where another user may
// listen.
std::string PersonalAddress(const std::string& listen) {
  const base::HostPort parts = base::SplitHostPort(listen);
  return base::SameHost(parts.host, "localhost") ? "127.0.0.1:" + parts.port
                                                 : base::CanonicalAddress(listen);
}

absl::Status CheckFlags(const ConsoleFlags& flags, const Globals& globals) {
  const tls::Files& https = flags.options.https;
  if (https.certificate.empty() != https.key.empty() || (!https.ca.empty() && https.key.empty())) {
    return absl::InvalidArgumentError("HTTPS needs both --https-cert and --https-key");
  }
  if (flags.client_timeout == std::chrono::milliseconds(0)) {
    return absl::InvalidArgumentError("--client-timeout must be more than 0");
  }
  if (globals.stale) {
    return absl::InvalidArgumentError(
        "the console cannot use --stale: its callers expect current data");
  }
  for (const std::string& host : flags.options.hosts) {
    if (host.find_first_of(":/* ") == std::string::npos) continue;
    return absl::InvalidArgumentError(
        absl::StrCat("--allow-host takes a name such as pando.example.com, without a scheme, a ",
                     "port or a wildcard, not ", base::Quoted(host)));
  }
  if (!globals.tls.files.certificate.empty() && https.ca.empty() && !flags.admit_anyone &&
      !flags.options.personal) {
    return absl::InvalidArgumentError(
        "with a client certificate, whoever reaches the console would get past the servers' check "
        "of certificates; demand one with --https-client-ca, or accept that with --admit-anyone");
  }
  return LoadTlsFiles(globals.tls).status();
}

absl::Status RunConsole(const ConsoleFlags& flags, const Globals& globals) {
  PANDO_RETURN_IF_ERROR(CheckFlags(flags, globals));
  ConsoleOptions options = flags.options;
  options.connection = globals.ToConnectionOptions();
  options.client_timeout = flags.client_timeout.value_or(options.client_timeout);
  if (options.personal) {
    PANDO_RETURN_IF_ERROR(console::CheckOwnUser());
    // The port is random by default: on a well-known port, another user may have listened before,
    // and left a cached page or a service worker in the browser.
    options.listen = flags.has_listen ? PersonalAddress(options.listen) : "127.0.0.1:0";
    Note("the console acts with the profile's rights, and serves only your user on this machine");
  } else if (!globals.credentials.empty()) {
    Note(
        "the console does not use --auth or --auth-file, nor the password of a profile: each "
        "caller sends its own credentials");
  }
  if (options.https.certificate.empty() && !IsOnLoopback(options.listen)) {
    Note("without --https-cert, passwords and data cross the network as plain text");
  }
  Signals signals;
  std::signal(SIGPIPE, SIG_IGN);
  const absl::StatusOr<std::unique_ptr<Console>> console = Console::Start(options);
  // The code is changed, because the exit status of UNAVAILABLE means that no server answers.
  if (absl::IsUnavailable(console.status())) {
    return absl::FailedPreconditionError(
        absl::StrCat(console.status().message(), "; choose another address with --listen"));
  }
  if (!console.ok()) return console.status();
  Print(absl::StrCat("Console: ", (*console)->url(), "\nCtrl-C stops it.\n"));
  FlushOutput();
  while (!signals.Stopped()) signals.Wait(std::chrono::hours(1));
  return absl::OkStatus();
}

}  // namespace

void AddConsole(CommandLine* line) {
  const auto flags = std::make_shared<ConsoleFlags>();
  ConsoleOptions& options = flags->options;
  CLI::App* command =
      AddCommand(line, &line->app, "console",
                 "Serve a web page and an HTTP API for the ensemble, until Ctrl-C", [line, flags] {
                   flags->options.personal = IsPersonal(*flags, *line);
                   return RunConsole(*flags, line->globals);
                 });
  command
      ->add_option("--listen", options.listen,
                   "Address to listen on (default 127.0.0.1:7409, or a random port if it acts with "
                   "a profile)")
      ->check(CheckEndpoint, "HOST:PORT")
      ->each([flags](const std::string&) { flags->has_listen = true; });
  command->add_flag("--read-only", options.read_only, "Refuse all requests that change something");
  AddList(command, "--allow-host", &options.hosts,
          "Names by which it is reached, besides IP addresses, localhost and that of --listen")
      ->allow_extra_args(false)
      ->type_name("NAME,...");
  const auto add_file = [&](const char* name, std::string* to, const char* description) {
    line->inputs.AddFile(command->add_option(name, *to, description)->type_name("FILE"));
  };
  add_file("--https-cert", &options.https.certificate,
           "Serve HTTPS with this PEM certificate. It is read again when it changes");
  add_file("--https-key", &options.https.key, "PEM private key of --https-cert");
  add_file("--https-client-ca", &options.https.ca,
           "Callers must present a certificate of these CAs. It admits them, but is no identity");
  command->add_flag("--admit-anyone", flags->admit_anyone,
                    "Use --tls-cert or a profile's certificate although callers need none");
  command->add_flag("--share-identity", options.share_identity,
                    "Give every caller the console's own identities: ip: with its address, and "
                    "x509: with --tls-cert");
  AddDuration(command, "--client-timeout", &flags->client_timeout,
              "Time for a caller to send a request, and to read a response (default 30s)");
}

}  // namespace pando::cli
