#include "cli/dev/dev.h"

#include <memory>

#include "base/status.h"
#include "cli/commands/command.h"

namespace pando::cli {

void AddDev(CommandLine* line) {
  const auto options = std::make_shared<DevOptions>();
  CLI::App* command =
      AddCommand(line, &line->app, "dev",
                 "Run an ensemble on this machine for testing, until Ctrl-C", [options] {
                   PANDO_RETURN_IF_ERROR(CheckDevOptions(*options));
                   return RunDev(*options);
                 });
  command->add_option("--servers", options->servers, "Number of servers, 1 to 9 (default 3)")
      ->transform(Decimal())
      ->type_name("N");
  command->add_option("--dir", options->dir, "Folder for their data (default ./var)")
      ->type_name("D");
  command
      ->add_option(
          "--base-port", options->base_port,
          "Client port of the first server; +1 is its peer port, +2 HTTP, +3 ZooKeeper. The "
          "ports of each further server are 10 higher (default 7400)")
      ->transform(Decimal())
      ->type_name("P");
  command
      ->add_option(
          "--console-port", options->console_port,
          "Port of the web console; 0: no console (default 7409, or a free port if that is taken "
          "or with another --base-port)")
      ->transform(Decimal())
      ->type_name("P");
  command->add_flag("--tls", options->tls,
                    "Use TLS, with certificates in D/certs that are valid for a year");
}

}  // namespace pando::cli
