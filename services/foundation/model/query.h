// Query: a read. Queries do not go through the log.
#ifndef PANDO_MODEL_QUERY_H_
#define PANDO_MODEL_QUERY_H_

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "model/acl.h"
#include "model/command.h"
#include "model/identities.h"
#include "model/ids.h"
#include "model/limits.h"
#include "model/node.h"

namespace pando::model {

// A page of children. Returns a ListResult if it asks for their Stats or data, else a NamesResult.
struct List {
  std::string path;
  uint32_t page_size = 0;  // 0: kListPageDefault; clamped to kListPageMax
  std::string after;       // the page starts after this name; empty: at the first
  std::string prefix;      // only names that start with it
  bool with_stat = false;
  bool with_data = false;

  // What a later page needs to show the same state as the first page of its list.
  struct FirstPage {
    Revision revision;
    Stat parent;
    friend bool operator==(const FirstPage&, const FirstPage&) = default;
  };
  std::optional<FirstPage> first_page = std::nullopt;
  // A child that the caller may not read fails the list, instead of having only its name.
  bool needs_every_child = false;
};
inline size_t PageSizeOf(const List& list) {
  return list.page_size == 0 ? kListPageDefault : std::min<size_t>(list.page_size, kListPageMax);
}
struct GetAcl {
  std::string path;
};
// Reads a subtree from memory if it is within the kWalkInTurn… limits. Otherwise fails with
// TOO_LARGE, and the caller scans the store instead.
struct Walk {
  std::string path;
  uint32_t max_depth = 0;  // levels below `path`; 0: all
  bool without_data = false;
  bool with_acl = false;
};
struct ListSessions {};
// A page of sessions with their clients. Returns InspectedSessions. For administrators only.
struct InspectSessions {
  SessionId after;
  SessionId only;           // if set: this one, with its ephemeral nodes, or SESSION_EXPIRED
  uint32_t page_size = 0;   // If it is 0, the page has as many as fit kInspectedBytesMax.
  Revision opened_by = {};  // If it is set, sessions that were opened later are left out.
};
// The namespaces of which the caller is a member, or all for an administrator. Returns a
// NamespacesResult of about kInspectedBytesMax at most.
struct ListNamespaces {
  std::string top;    // if not empty: this one, or NO_NODE or PERMISSION_DENIED
  std::string after;  // the page starts after this path
  bool by_administrator = false;
};

// --- ZooKeeper's queries, which have no pages -------------------------------------------------

// The names of all children, or of those of one kind. Returns a NamesResult.
struct ListNames {
  // As in ClickHouse Keeper.
  enum class Only : uint8_t { kAll = 0, kPersistent = 1, kEphemeral = 2 };
  std::string path;
  Only only = Only::kAll;  // kPersistent includes every node that is not ephemeral
  // With either, it returns a ListResult instead, and needs READ on each of these children. Null
  // data is returned as empty.
  bool with_stat = false;
  bool with_data = false;
  uint64_t data_bytes_max = 0;  // TOO_LARGE if the children have more data
};
// The number of nodes below the node. Returns a CountResult. Visits each of them.
struct CountDescendants {
  std::string path;
};
// The paths of the session's ephemeral nodes that start with `prefix`, any string. Returns a
// NamesResult. Any client may ask about any session, but gets no paths of others' namespaces.
struct ListEphemerals {
  SessionId session;
  std::string prefix;
};
// The Stat of each path, all at one revision, whatever the ACLs say; none in others' namespaces.
// Returns a StatsResult.
struct GetStats {
  std::vector<std::string> paths;
};

// Several reads at one revision, each of which succeeds or fails by itself. Returns a ManyResult.
struct ReadMany {
  std::vector<std::variant<Get, ListNames>> reads;
  uint64_t bytes_max = 0;  // TOO_LARGE if the results have more data and names
};

// Returns only the revision: Sync.
struct GetRevision {};

using QueryBody =
    std::variant<GetRevision, Get, List, GetAcl, Walk, ListSessions, ListNames, CountDescendants,
                 ListEphemerals, GetStats, InspectSessions, ListNamespaces, ReadMany>;

struct Query {
  Identities identities;
  SessionId session;  // none: a read without a session
  QueryBody body;
  // If set, the query fails with SESSION_MOVED if the session has a newer attachment.
  Attachment attachment;
};

}  // namespace pando::model

#endif  // PANDO_MODEL_QUERY_H_
