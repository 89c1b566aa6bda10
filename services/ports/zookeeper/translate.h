// Translate: converts ZooKeeper's requests to requests for the core.
#ifndef PANDO_ZOOKEEPER_TRANSLATE_H_
#define PANDO_ZOOKEEPER_TRANSLATE_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "jute/records.h"
#include "model/command.h"
#include "model/ids.h"
#include "model/query.h"
#include "model/reply.h"

namespace pando::zookeeper {

struct CoreRequest {
  std::variant<model::CommandBody, model::QueryBody> body;
  // Queries only.
  bool linearizable = false;
};

// What is kept of a request until it is answered, in order to create its reply.
struct PendingRequest {
  int32_t xid = 0;
  jute::Opcode type = jute::Opcode::kPing;
  jute::ErrorCode refused = jute::ErrorCode::kOk;  // refused without asking the core
  bool watch = false;                              // a read that sets a watch
  bool ends_connection = false;                    // after the reply
  bool knows_new_errors = false;                   // see errors.h
  int32_t number = 0;    // mode of AddWatch; type of CheckWatches and RemoveWatches
  uint32_t answers = 0;  // number of outstanding answers of the core
  std::string path;      // path to watch or to return
  // Data of a node of ClickHouse Keeper, which this server provides itself.
  std::optional<std::string> own_node;

  // For requests with several parts.
  struct Parts {
    std::vector<jute::Opcode> types;
    std::vector<model::Reply> replies;  // of a MultiRead
    bool of_keeper = false;  // Keeper's MultiRead can set watches, and has errors of another form.
    std::vector<std::optional<std::string>> watched;  // by its parts: the path to watch
    // The part of a Multi that was refused without asking the core. In the transaction it is
    // replaced by an operation that always fails.
    jute::ErrorCode refused = jute::ErrorCode::kOk;
    uint32_t refused_at = 0;
    jute::SetWatches watches;
  };
  std::unique_ptr<Parts> parts;
};

// What a translation depends on of the connection.
struct Sender {
  model::SessionId session;
  bool speaks_keeper = false;  // keeper.h
  size_t reply_bytes_max = 0;
};

// Splits `request` into what is kept of it and the requests to the core.
PendingRequest Translate(jute::Request request, const Sender& sender,
                         std::vector<CoreRequest>* core_requests);

}  // namespace pando::zookeeper

#endif  // PANDO_ZOOKEEPER_TRANSLATE_H_
