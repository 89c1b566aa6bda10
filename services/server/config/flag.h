// This file defines Flag, a row in the tables of pandod's flags, and the parsers for the kinds of
// value that several tables use.
#ifndef PANDO_CONFIG_FLAG_H_
#define PANDO_CONFIG_FLAG_H_

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/status.h"
#include "base/time.h"
#include "migration/surroundings.h"

namespace pando::server {

// A Binding connects a flag to its field of a Config.
struct Binding {
  // Parses `text` and stores the value. An error quotes `text` and says what is wrong with it; the
  // caller adds the flag's name.
  std::function<absl::Status(std::string_view text)> set;
  // Returns the flag's entry in Config::shared_settings, the settings that should be the same on
  // all servers. This function is null for a flag of which each server has a value of its own.
  std::function<std::string()> show = nullptr;
  // This text is shown in --help, and is given to `set` if the flag is not set. It is empty if the
  // flag has no default, or one that depends on the machine or on other flags.
  std::string default_value = {};
  // An empty value usually means that the flag is not set. If this is true, `set` gets it instead,
  // because a template with an unset variable must not turn this flag off.
  bool checks_empty = false;
};

// The help of a flag with which tests make rare events frequent. --help does not list such a flag.
inline constexpr const char* kOnlyForTests = nullptr;

struct Flag {
  const char* name;
  // This names the value in --help, such as FILE or SIZE. KindOf in settings.cc also uses it to
  // tell paths and lists from other values. It is null if the flag takes no value.
  const char* type;
  Binding binding;
  // If this is null, --help does not list the flag.
  const char* help;
  // If this is true, the flag can also be set by an environment variable or in the file of
  // --config.
  bool has_variable = true;
};

// These bindings have a `show` function, and their default is the value that `to` has now, which is
// the initializer of the field. The bounds `low` and `high` are inclusive.
Binding BindBytes(uint64_t* to, uint64_t low, uint64_t high);
Binding BindDuration(base::Duration* to, base::Duration low, base::Duration high);
Binding BindCount(uint64_t* to, uint64_t low, uint64_t high);
Binding BindCount(int64_t* to, uint64_t low, uint64_t high);
Binding BindSwitch(bool* to);  // "on" or "off"

// The `show` function of this binding says only whether the flag is set.
Binding BindFile(std::string* to);
// The flag's text is file:PATH, env:NAME, or zookeeper:PATH for the value of `zoo_key` in that
// zoo.cfg. An error does not show the text, which may be a password that was given by mistake.
// `here` must outlive the binding.
Binding BindPassword(std::string* to, const char* zoo_key, const migration::Surroundings* here);

// Binds a flag with a setter of its own to the field `to`.
template <class Field>
Binding Bind(Field* to, absl::Status (*set)(std::string_view text, Field* to),
             std::function<std::string()> show = nullptr) {
  return {[=](std::string_view text) { return set(text, to); }, std::move(show)};
}

// Returns `binding` with the default `text`, or without a default if `text` is empty. If the field
// has a default of its own, compute `text` from the field, so that the default stands only once.
Binding WithDefault(std::string text, Binding binding);

// These are building blocks for the `set` functions of bindings.
absl::Status InvalidValue(std::string_view text, std::string_view why);
absl::Status SetText(std::string_view text, std::string* to);
absl::Status SetFile(std::string_view text, std::string* to);
// Refuses a list with an empty item.
absl::Status CheckList(std::string_view text);

// These are building blocks for the `show` functions of bindings.
inline constexpr char kNotSet[] = "not set";
inline std::string SetOrNot(bool is_set) { return is_set ? "set" : kNotSet; }
std::string ItemCount(size_t count);
// Returns the words that are not empty, sorted and joined with commas, or kNotSet if there are
// none.
std::string SortedList(const std::vector<std::string>& words);

}  // namespace pando::server

#endif  // PANDO_CONFIG_FLAG_H_
