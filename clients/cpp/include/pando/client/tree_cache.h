// TreeCache: a local copy of a subtree. The copy is always at one revision, so it never shows half
// of a transaction. When a call of its session returns, the copy has that call's changes. After
// COMPACTED, after a lost session, and after a server had no room for its watch, the cache reads
// the subtree again and reports the differences; until then it is out of date. Nodes that the
// session may not read are left out, so a node that becomes unreadable is reported as deleted. If
// that is the top node, the cache is stale and status() has the denial.
// Session::Cache returns it.
#ifndef PANDO_CLIENTS_CPP_INCLUDE_PANDO_CLIENT_TREE_CACHE_H_
#define PANDO_CLIENTS_CPP_INCLUDE_PANDO_CLIENT_TREE_CACHE_H_

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "pando/client/session.h"

namespace pando::client {

// A node, with the parts of its Stat that do not depend on its children or its ACL.
struct CachedNode {
  std::string path;
  std::optional<std::string> data;  // nullopt: null
  int64_t create_revision = 0;
  int64_t modify_revision = 0;
  int64_t version = 0;
  int64_t ephemeral_owner = 0;
  int64_t ctime_ms = 0;
  int64_t mtime_ms = 0;

  friend bool operator==(const CachedNode&, const CachedNode&) = default;
};

struct TreeSnapshot {
  std::map<std::string, std::shared_ptr<const CachedNode>> nodes;  // by path
  int64_t revision = 0;
};

struct TreeChange {
  enum class Kind { kCreated, kChanged, kDeleted };

  Kind kind() const { return !before ? Kind::kCreated : after ? Kind::kChanged : Kind::kDeleted; }
  const std::string& path() const { return (after ? after : before)->path; }

  std::shared_ptr<const CachedNode> before;  // null: created
  std::shared_ptr<const CachedNode> after;   // null: deleted
};

// Thread-safe. May outlive its session.
class TreeCache final {
 public:
  using OnChange = std::function<void(const TreeChange&)>;
  using OnError = std::function<void(const absl::Status&)>;

  ~TreeCache();  // calls Close
  TreeCache(const TreeCache&) = delete;
  TreeCache& operator=(const TreeCache&) = delete;

  // Returns null if there is no such node.
  std::shared_ptr<const CachedNode> Get(const std::string& path) const;
  // Returns the direct children, in the order of their names.
  std::vector<std::shared_ptr<const CachedNode>> Children(const std::string& path) const;
  TreeSnapshot Snapshot() const;
  // The revision of the last change, or at which the subtree was read.
  int64_t revision() const;
  // OK until the cache is closed, or an error such as kWrongCluster has stopped it. It then keeps
  // its last contents. kPermissionDenied and kUnauthenticated do not stop it: while they last, it
  // is stale and tries once a second.
  absl::Status status() const;
  // True while changes do not reach the copy: its session is suspended or lost, the stream of the
  // watches is down or late, it has yet to read the subtree again, or it has ended.
  bool is_stale() const;

  // Reports each later change, after its whole revision is applied.
  // Each listener has a thread of its own: it may block, throw, and call the session. If it falls
  // 100,000 changes behind, the changes of each node are merged. `on_error` gets the error that
  // stops the cache.
  void Listen(OnChange on_change, OnError on_error = nullptr);
  // As Listen, but first reports the present nodes as created.
  void Follow(OnChange on_change, OnError on_error = nullptr);

  // Waits for listeners that are running, unless called from one or from a callback of the session.
  void Close();

 private:
  friend class Session;
  class State;
  explicit TreeCache(std::shared_ptr<State> state) : state_(std::move(state)) {}

  void AddListener(OnChange on_change, OnError on_error, bool from_nothing);

  const std::shared_ptr<State> state_;
};

}  // namespace pando::client

#endif  // PANDO_CLIENTS_CPP_INCLUDE_PANDO_CLIENT_TREE_CACHE_H_
