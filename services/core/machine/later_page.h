// The later pages of a list show the children as they were at the revision of its first page.
//
// No server remembers a list between its pages, so any server can answer the next one. It takes the
// present children, and undoes the changes since that revision. If it does not have these changes,
// it answers only where the revisions in the Stats prove that there were none, and fails with
// COMPACTED otherwise.
#ifndef PANDO_MACHINE_LATER_PAGE_H_
#define PANDO_MACHINE_LATER_PAGE_H_

#include <span>

#include "absl/functional/function_ref.h"
#include "machine/permissions.h"
#include "machine/state.h"
#include "model/change.h"
#include "model/query.h"
#include "model/reply.h"
#include "tree/tree.h"

namespace pando::machine {

using RowOfNode = absl::FunctionRef<model::ListResult::Child(const tree::Node&)>;

// Returns the page as a ListResult. `parent` is the node at the list's path, and `row_of` returns
// the present row of one of its children. `changes` has all changes since the first page, the
// oldest first. REQUIRES: list.first_page is set, and the caller may read `parent`.
model::Reply RewindPage(const State& state, const Permissions& permissions, const model::List& list,
                        const tree::Node& parent, RowOfNode row_of,
                        std::span<const model::ChangeBatch* const> changes);

// Returns true if the Stats prove that a page of the present children is the same as at `revision`.
// REQUIRES: the page has Stats, and its parent has not gained or lost a child since.
bool IsUnchangedSince(const model::ListResult& page, model::Revision revision);

model::Error ListChanged(const model::List& list);

}  // namespace pando::machine

#endif  // PANDO_MACHINE_LATER_PAGE_H_
