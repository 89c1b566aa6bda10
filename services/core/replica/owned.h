// An Owned value can be read by all parts of a replica, and changed only by its owner.
#ifndef PANDO_REPLICA_OWNED_H_
#define PANDO_REPLICA_OWNED_H_

#include <utility>

namespace pando::replica {

template <class T, class Owner>
class Owned {
 public:
  explicit Owned(T value = {}) : value_(std::move(value)) {}

  const T& operator*() const { return value_; }
  const T* operator->() const { return &value_; }

 private:
  friend Owner;
  T& Mutable() { return value_; }

  T value_;
};

}  // namespace pando::replica

#endif  // PANDO_REPLICA_OWNED_H_
