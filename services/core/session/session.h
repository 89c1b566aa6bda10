// Session: the replicated state of a client's session.
#ifndef PANDO_SESSION_SESSION_H_
#define PANDO_SESSION_SESSION_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>

#include "absl/container/btree_map.h"
#include "absl/container/btree_set.h"
#include "codec/record.h"
#include "model/ids.h"
#include "model/inspection.h"

namespace pando::session {

// `record` and `kept` are records of the state; `ephemerals` is derived from the tree.
struct Session {
  codec::SessionRecord record;
  std::unique_ptr<const model::SessionClient> client;  // a record too; null: unknown
  absl::btree_map<model::RequestId, codec::KeptReplyRecord> kept;
  size_t kept_bytes = 0;       // of the kept replies, without the data that they have read
  size_t kept_data_bytes = 0;  // of that data
  absl::btree_set<std::string> ephemerals;  // paths
  size_t ephemeral_bytes = 0;               // of their paths and records
};

// Sorted by id, so that every server iterates in the same order.
using SessionTable = absl::btree_map<model::SessionId, Session>;

}  // namespace pando::session

#endif  // PANDO_SESSION_SESSION_H_
