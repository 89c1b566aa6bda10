// InitialState: the nodes that a watch's targets cover at the time when it starts (send_initial).
//
// A node that several targets cover is sent once, with its data if one of them wants data. NODE
// covers the node, CHILDREN its direct children, SUBTREE the node and everything below it.
// Permissions are the same as for events: a client sees the nodes that it may read, and the
// children of a parent that it may read, but no data of nodes that it may not read. Of a namespace
// that it is not a member of, it sees only the name of the top node, as a child of its parent.
#ifndef PANDO_REPLICA_WATCHES_INITIAL_STATE_H_
#define PANDO_REPLICA_WATCHES_INITIAL_STATE_H_

#include <functional>
#include <memory>
#include <optional>
#include <string_view>
#include <vector>

#include "io/store.h"
#include "machine/machine.h"
#include "model/acl.h"
#include "model/ids.h"
#include "model/reply.h"
#include "model/watch.h"

namespace pando::replica {

class InitialState {
 public:
  InitialState(std::vector<model::WatchTarget> targets, std::vector<model::Identity> identities,
               model::SessionId session = {});

  // Returns all covered nodes, parents before their children, or nullopt if they are more than one
  // turn of the core thread should read (kWalkInTurnNodesMax, kWalkInTurnBytesMax).
  std::optional<model::WalkResult> FromMemory(const machine::Machine& machine) const;

  // Returns the key ranges to scan for covered nodes, sorted and without overlaps. They start with
  // all ACLs, and include the parents of covered children.
  std::vector<io::Scan::Range> Ranges() const;

  // Where the nodes of a scan go. Called by the scan thread.
  struct Receiver {
    // Returns false if it took nothing; the nodes are then offered again.
    std::function<bool(model::Revision, model::WalkResult part)> try_write;
    // One of these two is the last call. `rest` is at most one node.
    std::function<void(model::Revision, model::WalkResult rest)> finish;
    std::function<void(model::Error)> abort;
    // Returns false if `finish` should not be given a large node yet.
    std::function<bool()> has_room = [] { return true; };
  };
  // Returns a sink that passes on the covered nodes from a scan of Ranges().
  std::shared_ptr<io::ScanSink> MakeScanSink(Receiver receiver) const;

  const std::vector<model::WatchTarget>& targets() const { return targets_; }
  const std::vector<model::Identity>& identities() const { return identities_; }
  // Returns true if a target covers the children of `path`.
  bool IsParent(std::string_view path) const;

  // Whether a node is shown, and if so with what.
  struct Cover {
    bool covered = false;
    bool with_stat = false;
    bool with_data = false;
    bool is_refused = false;  // A target wants the data of a child that the client may not read.
  };
  // `readable`: the client may read the node; `parent_readable`: it may read the parent. `owner` is
  // the session of an ephemeral node, which may watch the node even if it may not read it.
  Cover Covers(std::string_view path, bool readable, bool parent_readable,
               model::SessionId owner = {}) const;

 private:
  // Returns whether the target wants data; none if there is no such target.
  std::optional<bool> Find(std::string_view path, model::WatchTarget::Kind kind) const;

  std::vector<model::WatchTarget> targets_;  // by path and kind, without repeats
  std::vector<model::Identity> identities_;
  model::SessionId session_;
};

}  // namespace pando::replica

#endif  // PANDO_REPLICA_WATCHES_INITIAL_STATE_H_
