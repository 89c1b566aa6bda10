// Options of the calls of a Session that take a path instead of a request.
#ifndef PANDO_CLIENTS_CPP_INCLUDE_PANDO_CLIENT_NODE_OPTIONS_H_
#define PANDO_CLIENTS_CPP_INCLUDE_PANDO_CLIENT_NODE_OPTIONS_H_

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "pando/v1/tree.pb.h"

namespace pando::client {

// In each of these, a timeout of nullopt stands for Options::operation_timeout.

struct CreateOptions {
  v1::NodeKind kind = v1::NODE_KIND_PERSISTENT;
  bool sequential = false;            // appends a number to the path
  std::chrono::milliseconds ttl{0};   // the time to live of a node of the kind NODE_KIND_TTL
  std::vector<std::string> acl = {};  // as in acl.h; if empty, Options::default_acl applies
  bool create_parents = false;        // creates missing ancestors, as persistent nodes
  bool if_not_exists = false;         // a node that exists is no error, and stays as it is
  std::optional<std::chrono::milliseconds> timeout = {};
};

struct SetOptions {
  std::optional<int64_t> expected_version = {};  // another version gives kBadVersion
  std::optional<std::chrono::milliseconds> timeout = {};
};

struct DeleteOptions {
  std::optional<int64_t> expected_version = {};  // another version gives kBadVersion
  bool recursive = false;                        // deletes the node's descendants, too
  std::optional<std::chrono::milliseconds> timeout = {};
};

}  // namespace pando::client

#endif  // PANDO_CLIENTS_CPP_INCLUDE_PANDO_CLIENT_NODE_OPTIONS_H_
