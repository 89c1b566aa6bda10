#ifndef PANDO_MODEL_IDENTITIES_H_
#define PANDO_MODEL_IDENTITIES_H_

#include <cstddef>
#include <initializer_list>
#include <memory>
#include <utility>
#include <vector>

#include "model/acl.h"

namespace pando::model {

// The identities of a caller. Copies share one list, because every request of a connection has
// them.
class Identities {
 public:
  using List = std::vector<Identity>;
  using value_type = Identity;
  using const_iterator = List::const_iterator;

  Identities() = default;
  Identities(List list) : list_(std::make_shared<List>(std::move(list))) {}
  Identities(std::initializer_list<Identity> list) : Identities(List(list)) {}

  const List& list() const { return list_ != nullptr ? *list_ : kNone; }
  operator const List&() const { return list(); }
  const_iterator begin() const { return list().begin(); }
  const_iterator end() const { return list().end(); }
  size_t size() const { return list().size(); }
  bool empty() const { return list().empty(); }
  const Identity& back() const { return list().back(); }

  // Copies that were made earlier stay as they are.
  void push_back(Identity identity) {
    list_ = std::make_shared<List>(list());
    list_->push_back(std::move(identity));
  }
  // Returns a list that the caller must overwrite, which reuses the memory of the old one if no
  // copy needs it. REQUIRES: no copy was given to another thread.
  List* Overwrite() {
    if (list_.use_count() != 1) list_ = std::make_shared<List>();
    return list_.get();
  }

  friend bool operator==(const Identities& a, const Identities& b) { return a.list() == b.list(); }

 private:
  static inline const List kNone;

  std::shared_ptr<List> list_;
};

}  // namespace pando::model

#endif  // PANDO_MODEL_IDENTITIES_H_
