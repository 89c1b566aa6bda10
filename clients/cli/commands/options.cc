#include "cli/commands/options.h"

#include <cstdlib>
#include <string_view>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "base/quantity.h"
#include "base/text.h"
#include "base/utf8.h"
#include "cli/connection/credentials.h"
#include "cli/output/path_text.h"
#include "model/path.h"
#include "pando/client/internal/root.h"

namespace pando::cli {
namespace {

using Strings = std::vector<std::string>;

std::string CheckPathEncoding(const std::string& text) {
  return base::IsUtf8(text) ? "" : "a path must be UTF-8";
}

std::string CheckDuration(const std::string& text) {
  // Longer than any TTL should be, and short enough to be added to the current time.
  constexpr base::Duration kMax = std::chrono::hours(24) * 10'000;
  const absl::StatusOr<base::Duration> duration = base::ParseDuration(text);
  if (!duration.ok()) return absl::StrCat(duration.status().message());
  return *duration <= kMax ? ""
                           : absl::StrCat("'", text, "': at most ", base::FormatDuration(kMax));
}

// Text that cannot be decoded stays as it is, for the option's own check to refuse.
std::string Decoded(const std::string& text) { return base::DecodeText(text).value_or(text); }

Strings ItemsOf(const Strings& lists) {
  Strings items;
  for (const std::string& list : lists) {
    const std::string text = Decoded(list);
    for (const std::string_view item : base::SplitList(text)) {
      if (!item.empty()) items.emplace_back(item);
    }
  }
  return items;
}

std::string CheckEndpoints(const std::string& list) {
  const Strings endpoints = ItemsOf({list});
  if (endpoints.empty()) return "the list is empty; expected HOST:PORT, separated by commas";
  for (const std::string& endpoint : endpoints) {
    const std::string wrong = CheckEndpoint(endpoint);
    if (!wrong.empty()) return wrong + ", separated by commas";
  }
  return "";
}

std::string CheckRootedEndpoints(const std::string& list) {
  const Strings endpoints = ItemsOf({list});
  for (const std::string& endpoint : endpoints) {
    if (!CheckEndpoint(endpoint.substr(0, endpoint.find('/'))).empty()) {
      return CheckEndpoints(endpoint);
    }
  }
  if (endpoints.empty()) return CheckEndpoints(list);
  const auto split = client::internal::SplitRoot(endpoints);
  if (!split.ok()) return absl::StrCat(split.status().message());
  if (split->root.empty()) return "";
  const absl::Status valid = model::ValidatePath(split->root, model::kRootBytesMax);
  return valid.ok() ? "" : absl::StrCat("the root is not a valid path: ", valid.message());
}

CLI::Option* AddServers(CLI::App* command, const std::string& name, Strings* endpoints,
                        const std::string& description) {
  return AddList(command, name, endpoints, description)
      ->allow_extra_args(false);  // the next word is another argument
}

// Makes a positional argument take all remaining words unchanged. allow_extra_args would do that
// too, but makes CLI11 split "[a,b]" into the words a and b. So the argument instead expects an
// unlimited number of words.
CLI::Option* TakeRemainingWords(CLI::Option* argument) {
  constexpr int kUnlimited = CLI::detail::expected_max_vector_size;
  return argument->expected(kUnlimited, kUnlimited)
      ->allow_extra_args(false)
      ->take_all()
      ->option_text("TEXT ...");
}

std::string TrimLineEnds(const std::string& text) {
  const size_t start = text.find_first_not_of('\n');
  if (start == std::string::npos) return "";
  return text.substr(start, text.find_last_not_of('\n') + 1 - start);
}

}  // namespace

CLI::Option* AddPath(CLI::App* command, std::string* path, const std::string& description,
                     const std::string& name) {
  return AddPathPrefix(command, path, description, name)->transform(WithoutTrailingSlash);
}

CLI::Option* AddPathPrefix(CLI::App* command, std::string* prefix, const std::string& description,
                           const std::string& name) {
  return command->add_option(name, *prefix, description)->check(CheckPathEncoding);
}

CLI::Option* AddPaths(CLI::App* command, std::vector<std::string>* paths,
                      const std::string& description) {
  return AddWords(command, "PATH", paths, description)->check(CheckPathEncoding);
}

CLI::Option* AddEndpoints(CLI::App* command, const std::string& name,
                          std::vector<std::string>* endpoints, const std::string& description) {
  return AddServers(command, name, endpoints, description)->check(CheckEndpoints, "HOST:PORT,...");
}

CLI::Option* AddRootedEndpoints(CLI::App* command, const std::string& name,
                                std::vector<std::string>* endpoints,
                                const std::string& description) {
  return AddServers(command, name, endpoints, description)
      ->check(CheckRootedEndpoints, "HOST:PORT,...");
}

CLI::Option* AddDuration(CLI::App* command, const std::string& name,
                         std::optional<std::chrono::milliseconds>* value,
                         const std::string& description) {
  return command
      ->add_option_function<std::string>(
          name,
          [value](const std::string& text) {
            *value = std::chrono::ceil<std::chrono::milliseconds>(*base::ParseDuration(text));
          },
          description)
      ->check(CheckDuration, "TIME");
}

CLI::Option* AddCredential(CLI::App* command, const std::string& name,
                           std::vector<std::string>* credentials, const std::string& description) {
  return command->add_option(name, *credentials, description)
      ->allow_extra_args(false)
      ->check(CheckCredential, "CREDENTIAL");
}

CLI::Option* AddWords(CLI::App* command, const std::string& name, std::vector<std::string>* words,
                      const std::string& description) {
  return TakeRemainingWords(command->add_option(name, *words, description));
}

CLI::Option* AddList(CLI::App* command, const std::string& name, std::vector<std::string>* items,
                     const std::string& description) {
  return command->add_option_function<Strings>(
      name, [items](const Strings& lists) { *items = ItemsOf(lists); }, description);
}

CLI::Option* AddOptionalText(CLI::App* command, const std::string& name,
                             std::optional<std::string>* text, const std::string& description) {
  // A callback is used, because CLI11 would leave a bound optional unset for the value "".
  return command->add_option_function<std::string>(
      name, [text](const std::string& given) { *text = given; }, description);
}

void AddReport(CLI::App* command, std::string* file) {
  command
      ->add_option("--report", *file,
                   "Write the skipped paths to FILE: one a line, with a tab and the reason")
      ->type_name("FILE");
}

void AddServerNumber(CLI::App* command, const char* name, int64_t* number, const char* help) {
  // The limit is that of pandod's --id.
  AddNumber(command, name, number, 1, int64_t{UINT16_MAX}, help)->required();
}

CLI::Option* FromVariable(CLI::Option* option, const std::string& variable, Blanks blanks) {
  return option->envname(variable)->transform([variable, blanks](const std::string& text) {
    const char* const value = std::getenv(variable.c_str());
    if (value == nullptr || text != value) return text;
    const std::string decoded = Decoded(text);
    return blanks == Blanks::kKeep ? TrimLineEnds(decoded) : std::string(base::TrimBlanks(decoded));
  });
}

std::string CheckEndpoint(const std::string& text) {
  return absl::StrCat(base::ParseAddress(text).status().message());
}

CLI::Validator Decimal() {
  return {[](std::string& text) -> std::string {
            int64_t number = 0;
            const bool good = absl::SimpleAtoi(text, &number) ||
                              (text.starts_with("0x") && absl::SimpleHexAtoi(text, &number));
            if (!good) return base::Quoted(text) + ": must be a whole number";
            text = absl::StrCat(number);
            return "";
          },
          ""};
}

CLI::Validator AtLeast(int64_t min) {
  return {[min](std::string& text) -> std::string {
            int64_t number = 0;
            if (!absl::SimpleAtoi(text, &number) || number < min) {
              return absl::StrCat(base::Quoted(text), ": must be a whole number, ", min,
                                  " or more");
            }
            text = absl::StrCat(number);
            return "";
          },
          ""};
}

CLI::Validator SizeAtMost(uint64_t bytes_max) {
  return {[bytes_max](std::string& text) -> std::string {
            const absl::StatusOr<uint64_t> bytes = base::ParseBytes(text);
            if (!bytes.ok()) return absl::StrCat(bytes.status().message());
            if (*bytes > bytes_max) {
              return absl::StrCat(base::Quoted(text), ": at most ", base::FormatBytes(bytes_max));
            }
            text = absl::StrCat(*bytes);
            return "";
          },
          ""};
}

}  // namespace pando::cli
