// Requests and responses of HTTP, without the library that carries them.
#ifndef PANDO_CLIENTS_CLI_CONSOLE_HTTP_H_
#define PANDO_CLIENTS_CLI_CONSOLE_HTTP_H_

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace pando::cli::console {

using Fields = std::vector<std::pair<std::string, std::string>>;

// Returns the values of all fields that have this name, in order.
inline std::vector<std::string> ValuesOf(const Fields& fields, std::string_view name) {
  std::vector<std::string> values;
  for (const auto& [key, value] : fields) {
    if (key == name) values.push_back(value);
  }
  return values;
}

// Returns the value of the first.
inline std::optional<std::string> ValueOf(const Fields& fields, std::string_view name) {
  for (const auto& [key, value] : fields) {
    if (key == name) return value;
  }
  return std::nullopt;
}

struct Request {
  enum class Dropped { kNo, kTooLarge, kNoRoom };

  std::string method;
  std::string target;  // the path and the query, as sent
  Fields headers;      // names in lower case
  std::string body;
  Dropped body_dropped = Dropped::kNo;  // see the limits of http_connection.h
  int socket = -1;                      // the descriptor of its connection
};

// A body that is made while it is sent.
class Stream {
 public:
  virtual ~Stream() = default;
  // Waits for the next part and returns it; "" after the last.
  virtual std::string Next() = 0;
  // Makes Next return soon, now and later. May be called by any thread.
  virtual void Cancel() = 0;
};

// Identifies a state of a node's data or ACL (preconditions.h).
struct EntityTag {
  int64_t version = 0;
  int64_t create_revision = 0;
  uint64_t cluster = 0;
  // The hash of the node's Stat, if the response is a view that shows the Stat.
  std::optional<uint64_t> stat_hash = {};
  bool is_of_acl = false;  // `version` is that of the ACL, and not that of the data.
};

struct Response {
  int status = 200;
  Fields headers = {};
  std::string body = {};
  std::shared_ptr<Stream> stream = {};  // if set, instead of `body`
  std::optional<EntityTag> tag = {};    // Route makes the header ETag of it
};

}  // namespace pando::cli::console

#endif  // PANDO_CLIENTS_CLI_CONSOLE_HTTP_H_
