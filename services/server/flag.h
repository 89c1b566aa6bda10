// Flag: a row in the tables of pandod's flags, and the parsers of values that the tables share.
#ifndef PANDO_SERVER_FLAG_H_
#define PANDO_SERVER_FLAG_H_

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "base/status.h"
#include "base/time.h"
#include "server/config.h"

namespace pando::server {

// The values of the flags, before the defaults that depend on other flags are filled in.
struct Written {
  Config config;
  std::optional<Address> advertise_client, advertise_peer, advertise_http, advertise_zookeeper;
  std::set<std::string_view> given;  // names of the flags that are not at their defaults
};

struct Flag {
  const char* name;
  const char* type;           // type of the value in --help; null: the flag takes none
  const char* default_value;  // null: none
  absl::Status (*set)(std::string_view text, Written* written);
  const char* help;
  bool has_variable = true;  // can also be set in the environment or the file
};

// An error shows `text` and says what is wrong with it; the caller adds the flag's name. Bounds are
// inclusive.
absl::Status InvalidValue(std::string_view text, std::string_view why);
absl::Status SetBytes(std::string_view text, uint64_t low, uint64_t high, uint64_t* to);
absl::Status SetDuration(std::string_view text, base::Duration low, base::Duration high,
                         base::Duration* to);
absl::Status SetCount(std::string_view text, uint64_t low, uint64_t high, uint64_t* to);
absl::Status SetFile(std::string_view text, std::string* to);
absl::Status SetSwitch(std::string_view text, bool* to);  // "on" or "off"
// `source` is file:PATH, env:NAME, or zookeeper:PATH for the value of `zoo_key` in that zoo.cfg. An
// error does not show `source`, which may be a password that was given by mistake.
absl::Status SetPassword(std::string_view source, const char* zoo_key, std::string* to);
// Refuses a list with an empty item.
absl::Status CheckList(std::string_view text);

}  // namespace pando::server

#endif  // PANDO_SERVER_FLAG_H_
