// Operation: one request of a load, independent of the protocol.
#ifndef PANDO_CLIENTS_BENCH_OPERATION_H_
#define PANDO_CLIENTS_BENCH_OPERATION_H_

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace pando::load {

struct Operation {
  enum class Kind : uint8_t {
    kCreate,        // creates a node, which must not exist
    kSet,           // sets a node's data
    kGet,           // reads a node's data; it must exist
    kList,          // reads the names of a node's children
    kMulti,         // applies `actions` to `paths` in one transaction
    kSession,       // opens a session, creates an ephemeral node, closes the session
    kLock,          // acquires the lock `path` with the connection's session
    kUnlock,        // releases it
    kSync,          // completes when the server has caught up with all others
    kWatch,         // watches a node permanently; completes when the watch is established
    kOneShotWatch,  // the same with a one-shot watch, renewed after each event; ZooKeeper only
    kCloseSession,  // closes the connection's session, if it has one; needs no path
  };

  // One part of a kMulti. Creates and sets write `data`.
  enum class Action : uint8_t {
    kSet,
    kCreate,
    kCreateSequential,  // the server appends a number to the path
    kCheck,             // the node must have version 0
    kDelete,
  };

  Kind kind = Kind::kGet;
  std::vector<std::string> paths;    // more than one only for kMulti
  std::string_view data;             // must outlive the operation
  std::vector<Action> actions = {};  // for kMulti: one for each path
  bool creator_acl = false;  // only the caller's identities get access to the nodes that it creates

  const std::string& path() const { return paths.front(); }
};

// Identifies a pending operation on a connection. Chosen by the caller, starting from 0, and
// reusable after the answer.
enum class Tag : uint32_t {};

enum class Outcome : uint8_t {
  kDone,
  kExists,  // for kCreate: the node exists
  kDenied,  // the caller lacks a permission, or its credentials are refused
  kFailed,
};

}  // namespace pando::load

#endif  // PANDO_CLIENTS_BENCH_OPERATION_H_
