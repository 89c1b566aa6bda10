// The kinds of options and arguments that several commands have.
#ifndef PANDO_CLIENTS_CLI_COMMANDS_OPTIONS_H_
#define PANDO_CLIENTS_CLI_COMMANDS_OPTIONS_H_

#include <CLI/CLI.hpp>
#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <type_traits>
#include <vector>

namespace pando::cli {

// Adds the argument `name`, the path of a node. It must be UTF-8, or the request could not be sent.
// A trailing slash is removed.
CLI::Option* AddPath(CLI::App* command, std::string* path, const std::string& description,
                     const std::string& name = "PATH");
// Like AddPath, but keeps a trailing slash, for a command that gives it a meaning.
CLI::Option* AddPathPrefix(CLI::App* command, std::string* prefix, const std::string& description,
                           const std::string& name = "PATH");
// Like AddPathPrefix, for all remaining words.
CLI::Option* AddPaths(CLI::App* command, std::vector<std::string>* paths,
                      const std::string& description);
// Adds an option or argument with the addresses of servers, separated by commas.
CLI::Option* AddEndpoints(CLI::App* command, const std::string& name,
                          std::vector<std::string>* endpoints, const std::string& description);
// Like AddEndpoints, for Pando's servers, whose list may end with a root: "a:1,b:2/app".
CLI::Option* AddRootedEndpoints(CLI::App* command, const std::string& name,
                                std::vector<std::string>* endpoints,
                                const std::string& description);
// Adds an option with a duration such as 500ms, 1m30s or 7d, at most 10000d. A part of a
// millisecond is rounded up.
CLI::Option* AddDuration(CLI::App* command, const std::string& name,
                         std::optional<std::chrono::milliseconds>* value,
                         const std::string& description);
// Adds an option with a credential, which can be repeated.
CLI::Option* AddCredential(CLI::App* command, const std::string& name,
                           std::vector<std::string>* credentials, const std::string& description);
// Adds an argument that takes all remaining words, exactly as they are.
CLI::Option* AddWords(CLI::App* command, const std::string& name, std::vector<std::string>* words,
                      const std::string& description);
// Adds an option that takes several words, each of which may be a list with commas.
CLI::Option* AddList(CLI::App* command, const std::string& name, std::vector<std::string>* items,
                     const std::string& description);

// Adds an option whose value may be empty, which differs from a missing option.
CLI::Option* AddOptionalText(CLI::App* command, const std::string& name,
                             std::optional<std::string>* text, const std::string& description);

// Adds --report, the file for the paths that an import or export skips.
void AddReport(CLI::App* command, std::string* file);
// Adds a required id of a server, or number of servers.
void AddServerNumber(CLI::App* command, const char* name, int64_t* number, const char* help);

enum class Blanks { kTrim, kKeep };
// Gives `option` the value of `variable` if it is not on the command line. A variable is often
// filled from a file, so its byte order mark and line ends are removed.
CLI::Option* FromVariable(CLI::Option* option, const std::string& variable,
                          Blanks blanks = Blanks::kTrim);

// Returns "" if `text` is HOST:PORT, else what is wrong.
std::string CheckEndpoint(const std::string& text);

// For Option::transform. On its own, CLI11 reads 010 as 8, and "" as if there were no option.
CLI::Validator Decimal();
CLI::Validator AtLeast(int64_t min);
CLI::Validator SizeAtMost(uint64_t bytes_max);  // such as 512, 4KiB or 1Mi

// Adds an option or argument with a whole number from `min` to `max`.
template <class Number, class Bound>
CLI::Option* AddNumber(CLI::App* command, const std::string& name, Number* number,
                       std::type_identity_t<Bound> min, Bound max, const std::string& description) {
  return command->add_option(name, *number, description)
      ->transform(Decimal())
      ->check(CLI::Range(min, max));
}

}  // namespace pando::cli

#endif  // PANDO_CLIENTS_CLI_COMMANDS_OPTIONS_H_
