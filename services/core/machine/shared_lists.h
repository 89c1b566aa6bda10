// SharedLists finds the long lists of children that unsent replies still have, so that the next
// reply to the same question gets the same memory. It keeps no list alive itself.
#ifndef PANDO_MACHINE_SHARED_LISTS_H_
#define PANDO_MACHINE_SHARED_LISTS_H_

#include <cstddef>
#include <map>
#include <memory>
#include <string>
#include <tuple>

#include "absl/functional/function_ref.h"
#include "model/query.h"
#include "model/reply.h"
#include "tree/tree.h"

namespace pando::machine {

class SharedLists {
 public:
  using Fill = absl::FunctionRef<void(model::NamesResult*)>;

  // These return the answer about the children of `parent`. Unless it is known, `fill` sets its
  // names and the end of its page. `fill` is not called for a node without a directory.
  model::NamesResult Answer(const model::List& list, const tree::Node& parent, Fill fill);
  model::NamesResult Answer(const model::ListNames& list, const tree::Node& parent, Fill fill);

 private:
  // A question is a path, the start and the prefix of a page, its size, and the kind of children.
  using Question =
      std::tuple<std::string, std::string, std::string, size_t, model::ListNames::Only>;
  struct Known {
    model::Revision children_revision;
    std::weak_ptr<const model::Names::Shared> names;
    std::string next_after;
  };

  model::NamesResult Answer(absl::FunctionRef<Question()> question, const tree::Node& parent,
                            Fill fill);

  std::map<Question, Known> known_;
  size_t purge_at_size_ = 0;
};

}  // namespace pando::machine

#endif  // PANDO_MACHINE_SHARED_LISTS_H_
