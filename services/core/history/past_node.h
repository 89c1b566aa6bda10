// PastNode: a node as it was at a revision.
//
// The node's first change after that revision tells: a creation, that it did not exist; a change of
// its ACL, by the data that it carries; a set or a delete, by Change::previous or else by the
// node's change before it. The caller needs that first change's ACL, which was the node's while
// it had the data, and the node's present or last one. Without any later change, the node is as it
// is now.
#ifndef PANDO_HISTORY_PAST_NODE_H_
#define PANDO_HISTORY_PAST_NODE_H_

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "history/path_reader.h"
#include "model/change.h"
#include "model/node.h"

namespace pando::history {

class PastNode final : public PathReader {
 public:
  // `present` is the caller's reply to a Get at revision `now`, which may be an error.
  // REQUIRES: 0 < `revision` <= `now`.
  PastNode(std::string path, model::Revision revision, model::Revision now, model::Reply present,
           std::vector<model::Identity> identities, std::function<void()> done);

  // The result, unless error() says NO_NODE, PERMISSION_DENIED or COMPACTED, or the read was
  // aborted. The Stat has nothing about children.
  const model::NodeBytes& data() const { return data_; }
  const model::Stat& stat() const { return stat_; }

 private:
  bool Advance(io::ChangeSource* source) override;
  model::Revision OldestShown() const override;
  model::Revision Oldest(const model::KeptHistory& kept) const override;
  void KeepOnly(const StillReadable& readable) override;
  bool FindNextChange(io::ChangeSource* source);
  bool FindEarlierChange(io::ChangeSource* source);
  // Returns false if the earlier change is needed.
  bool Undo(const model::Change& next);
  // All return true, for Advance.
  bool Succeed(model::NodeBytes data, model::Stat stat);
  bool FailNoNode();
  bool FailDenied();

  const model::Revision revision_;
  model::Reply present_;
  model::Revision next_;  // where the search goes on

  // The search for the earlier change goes back one part at a time, and forward in each.
  model::Revision undone_;  // the revision of the later change; none until that is found
  model::Revision part_first_;
  model::Revision part_last_;
  std::optional<model::Change> earlier_;

  model::NodeBytes data_;
  model::Stat stat_;
};

}  // namespace pando::history

#endif  // PANDO_HISTORY_PAST_NODE_H_
