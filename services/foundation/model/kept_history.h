// KeptHistory: how far back the change log of one server reaches. Each namespace has a share of
// the log, and so has the tree outside them; the shares lose their old changes independently.
//
// A share loses the changes of its busy nodes first, and its deletions last (codec/change.h):
//
//   after   dropped_deletions  dropped                           dropped_busy
//     |  nothing  |  deletions  |  all but the changes of busy nodes  |  every change
#ifndef PANDO_MODEL_KEPT_HISTORY_H_
#define PANDO_MODEL_KEPT_HISTORY_H_

#include <map>
#include <string_view>

#include "model/changed_paths.h"
#include "model/ids.h"

namespace pando::model {

struct KeptHistory {
  Revision after;  // no share has changes up to this revision
  // These are the newest changes above `after` that a share has lost, by Change::space.
  std::map<NamespaceId, Revision> dropped = {};
  std::map<NamespaceId, Revision> dropped_deletions = {};
  std::map<NamespaceId, ChangedPaths> dropped_busy = {};
  // The changes up to this revision are too old, so a copy in memory must not be shown either.
  Revision expired = {};

  // The first revision from which no share has lost a change.
  Revision oldest() const;
  // These return the revision above which a share has what they name.
  Revision DeletionsAfter(NamespaceId space) const;
  Revision OrdinaryChangesAfter(NamespaceId space) const;
  Revision AllChangesAfter(NamespaceId space, std::string_view path = "/",
                           bool recursive = true) const;

  // Adds the losses of another report, which may be older or newer.
  void Add(const KeptHistory& other);

  friend bool operator==(const KeptHistory&, const KeptHistory&) = default;
};

}  // namespace pando::model

#endif  // PANDO_MODEL_KEPT_HISTORY_H_
