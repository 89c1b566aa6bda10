// What administrators are told about namespaces, sessions and watches.
#ifndef PANDO_MODEL_INSPECTION_H_
#define PANDO_MODEL_INSPECTION_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "base/time.h"
#include "model/acl.h"
#include "model/ids.h"
#include "model/limits.h"
#include "model/namespace.h"
#include "model/usage.h"

namespace pando::model {

// The numbers are part of the disk format.
enum class Protocol : uint8_t { kUnknown = 0, kGrpc = 1, kZooKeeper = 2 };

// The client of a session. Replicated, so that it is still known when the client hangs or is gone.
struct SessionClient {
  Protocol protocol = Protocol::kUnknown;
  std::string name;  // chosen by the client: text that nobody has checked
  // As of its latest connection, without world:anyone. Show them with acl::Describe.
  std::vector<Identity> identities;
  ServerId server;        // of that connection; none: unknown
  base::WallTime opened;  // 0: before kNamespacesVersion
  // Those that it has used, in ascending order. Some may have been removed since.
  std::vector<NamespaceId> namespaces;
  friend bool operator==(const SessionClient&, const SessionClient&) = default;
};

// These digests of a list's rows show whether two pages are of the same list.
struct PageDigests {
  uint64_t with_page = 0;   // This covers the page and all rows after it.
  uint64_t after_page = 0;  // This covers only the rows after the page.
  friend bool operator==(const PageDigests&, const PageDigests&) = default;
};

struct InspectedSessions {
  struct Session {
    SessionId session;
    int64_t timeout_ms = 0;
    SessionClient client;
    std::vector<std::string> namespaces;  // their paths
    int64_t ephemerals_count = 0;
    std::vector<std::string> ephemerals;  // the first paths, as far as asked for
    friend bool operator==(const Session&, const Session&) = default;
  };
  std::vector<Session> sessions;  // in the order of their ids
  bool has_more = false;
  PageDigests digests = {};
  friend bool operator==(const InspectedSessions&, const InspectedSessions&) = default;
};

struct NamespacesResult {
  struct Row {
    Namespace space;  // without members, unless the caller may change them
    Usage usage;
    int64_t sessions = 0;
    NamespaceRole role = NamespaceRole::kNone;  // of the caller
    friend bool operator==(const Row&, const Row&) = default;
  };
  std::vector<Row> namespaces;  // in the order of their paths
  bool has_more = false;
  PageDigests digests = {};
  friend bool operator==(const NamespacesResult&, const NamespacesResult&) = default;
};

// --- What only one server knows ---------------------------------------------------------------

struct WatchFilter {
  std::string path;   // if not empty: only watches that a change of this node can trigger
  SessionId session;  // if set: only those of this session
  size_t max = kInspectedMax;
};

struct InspectedWatches {
  struct Watch {
    enum class Kind : uint8_t { kNode = 1, kChildren = 2, kSubtree = 3 };
    std::string path;
    Kind kind = Kind::kNode;
    bool once = false;
    Protocol protocol = Protocol::kUnknown;
    SessionId session;  // may be none
    std::vector<Identity> identities;
    friend bool operator==(const Watch&, const Watch&) = default;
  };
  std::vector<Watch> watches;  // at most WatchFilter::max
  int64_t total = 0;           // all that match
  friend bool operator==(const InspectedWatches&, const InspectedWatches&) = default;
};

// A Load is the recent traffic on a server from one client, or to one path.
struct Load {
  std::string name;
  int64_t requests = 0;
  int64_t bytes = 0;  // The size of the data and names that were read or written.
  friend bool operator==(const Load&, const Load&) = default;
};

struct SessionActivity {
  struct Row {
    SessionId session;
    int64_t requests = 0;  // since the session's first on this server, without heartbeats
    int64_t watches = 0;
    friend bool operator==(const Row&, const Row&) = default;
  };
  std::vector<Row> sessions;  // in the order of their ids; those with requests or watches
  // The clients and the paths with the most requests or the most bytes.
  std::vector<Load> clients = {};
  std::vector<Load> paths = {};
  friend bool operator==(const SessionActivity&, const SessionActivity&) = default;
};

// One namespace, for metrics.
struct NamespaceGauges {
  std::string path;
  NamespaceLimits limits;
  Usage usage;
  int64_t sessions = 0;
  int64_t watches = 0;  // on this server, on both ports
  // The requests that this server has taken from its clients, since its start.
  uint64_t reads = 0;
  uint64_t writes = 0;
  uint64_t write_bytes = 0;
  uint64_t throttled = 0;  // had to wait for the namespace's rate or share
  uint64_t refused = 0;    // with QUOTA_EXCEEDED
};

}  // namespace pando::model

#endif  // PANDO_MODEL_INSPECTION_H_
