// Write: what a copy does to one node of its target. Plans and mirrors both produce these.
#ifndef PANDO_CLIENTS_CLI_COPY_WRITE_H_
#define PANDO_CLIENTS_CLI_COPY_WRITE_H_

#include <cstdint>
#include <string>
#include <string_view>

#include "cli/subtree/counters.h"
#include "model/acl.h"
#include "model/node.h"
#include "pando/v1/tree.pb.h"

namespace pando::cli {

struct Write {
  enum class Kind {
    kPut,
    kRemove,
    kCount,  // only raises the next sequence number
  };
  Kind kind = Kind::kPut;
  std::string path;
  // For kPut: the whole node, and which parts the target does not have yet.
  model::NodeBytes data;
  model::Acl acl;
  int64_t ctime_ms = 0;
  int64_t mtime_ms = 0;
  bool is_new = false;
  bool sets_data = false;
  bool sets_acl = false;
  // The node's counters in the target before and after this write, once all earlier writes are
  // applied. `after` is at least Unraised().
  Counters before;
  Counters after;
  uint64_t number = 0;  // counts the writes of a Mirror from 1

  // The following fields must keep their defaults unless the target is a Pando ensemble.
  model::NodeKind node_kind = model::NodeKind::kPersistent;
  int64_t ttl_ms = 0;
  bool sets_stat = true;         // false: the versions are not raised, and the times are not set
  bool acl_first = false;        // the ACL is set before the data
  bool expects_versions = true;  // a kPut fails unless the node has the versions of `before`
  // Unless it is 0, the write fails if the node has another create_revision. If it changes the data
  // or the ACL or deletes the node, it then also fails unless both versions are those of `before`.
  int64_t expected_create_revision = 0;
  bool recursive = false;  // A deletion or a new ACL includes the node's descendants.

  uint64_t bytes() const { return data ? data->size() : 0; }
  // Returns the counters after writing the data and the ACL once.
  Counters Unraised() const;
};

// Appends the operations of `write`. Without `with_stat` they need no ADMIN permission, and
// raise only the sequence number of a new node.
void AppendOperations(const Write& write, bool with_stat, v1::TransactRequest* transact);

// Returns why Pando would refuse the write, as far as the client can tell, or "". Nodes that cannot
// be encoded in a message must not be sent, because they would break the stream on every attempt.
std::string ObjectionTo(const Write& write);

// Returns the counters that AppendOperations gives the node.
Counters ReachedBy(const Write& write, bool with_stat);

// These store a Write in a Spool. The format may change freely, as it never outlives the process.
std::string EncodeWrite(const Write& write);
Write DecodeWrite(std::string_view bytes);

}  // namespace pando::cli

#endif  // PANDO_CLIENTS_CLI_COPY_WRITE_H_
