// Flag: a row in the tables of pandod's flags, and the kinds of value that the tables share.
#ifndef PANDO_SERVER_FLAG_H_
#define PANDO_SERVER_FLAG_H_

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/status.h"
#include "base/time.h"

namespace pando::server {

// A Binding connects a flag to its field of a Config.
struct Binding {
  // An error shows `text` and says what is wrong with it. The caller adds the flag's name.
  std::function<absl::Status(std::string_view text)> set;
  // Returns the flag's entry in Config::shared_settings. It is null if each server of an ensemble
  // has a value of its own.
  std::function<std::string()> show = nullptr;
};

struct Flag {
  const char* name;
  const char* type;  // in --help; also tells paths and lists from other values; null: no value
  const char* default_value;  // null: none
  Binding binding;
  const char* help;
  bool has_variable = true;  // can also be set in the environment or the file
};

// These five show their values. Bounds are inclusive.
Binding BindBytes(uint64_t* to, uint64_t low, uint64_t high);
Binding BindDuration(base::Duration* to, base::Duration low, base::Duration high);
Binding BindCount(uint64_t* to, uint64_t low, uint64_t high);
Binding BindSwitch(bool* to);  // "on" or "off"
Binding BindFile(std::string* to);
// The flag's text is file:PATH, env:NAME, or zookeeper:PATH for the value of `zoo_key` in that
// zoo.cfg. An error does not show the text, which may be a password that was given by mistake.
Binding BindPassword(std::string* to, const char* zoo_key);

template <class Field>
Binding Bind(Field* to, absl::Status (*set)(std::string_view text, Field* to),
             std::function<std::string()> show = nullptr) {
  return {[=](std::string_view text) { return set(text, to); }, std::move(show)};
}

// The parts of setters.
absl::Status InvalidValue(std::string_view text, std::string_view why);
absl::Status SetText(std::string_view text, std::string* to);
absl::Status SetFile(std::string_view text, std::string* to);
// Refuses a list with an empty item.
absl::Status CheckList(std::string_view text);

// The parts of `show`.
inline constexpr char kNotSet[] = "not set";
inline std::string SetOrNot(bool is_set) { return is_set ? "set" : kNotSet; }
std::string ItemCount(size_t count);
// Leaves out the empty words.
std::string SortedList(const std::vector<std::string>& words);

}  // namespace pando::server

#endif  // PANDO_SERVER_FLAG_H_
