#ifndef PANDO_BASE_IN_PLACE_H_
#define PANDO_BASE_IN_PLACE_H_

#include <utility>

namespace pando::base {

// Given to emplace, this constructs the result of `make` in the container itself. It saves a move
// of a large struct that has no constructor.
template <class Make>
class InPlace {
 public:
  explicit InPlace(Make make) : make_(make) {}
  operator decltype(std::declval<Make>()())() const { return make_(); }

 private:
  Make make_;
};

}  // namespace pando::base

#endif  // PANDO_BASE_IN_PLACE_H_
