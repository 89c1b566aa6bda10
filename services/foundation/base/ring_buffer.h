// RingBuffer: a queue that reuses its memory. A std::deque of large elements allocates a block for
// each one that passes through it. Not thread-safe.
#ifndef PANDO_BASE_RING_BUFFER_H_
#define PANDO_BASE_RING_BUFFER_H_

#include <algorithm>
#include <cstddef>
#include <optional>
#include <utility>
#include <vector>

namespace pando::base {

template <class T>
class RingBuffer {
 public:
  bool empty() const { return size_ == 0; }
  size_t size() const { return size_; }
  // The oldest element has the index 0. A reference is valid until the next emplace_back, or until
  // its element is removed.
  T& operator[](size_t index) { return *slots_[SlotOf(index)]; }
  const T& operator[](size_t index) const { return *slots_[SlotOf(index)]; }

  template <class Argument>
  [[gnu::flatten]] T& emplace_back(Argument&& argument) {
    if (size_ == slots_.size()) Grow();
    return slots_[SlotOf(size_++)].emplace(std::forward<Argument>(argument));
  }
  // REQUIRES: the queue is not empty.
  void pop_front() {
    slots_[first_].reset();
    first_ = SlotOf(1);
    if (--size_ > 0) return;
    first_ = 0;  // The first slots are the most likely to be in the processor's cache.
    if (slots_.size() > kKeptSlotsMax) slots_ = Slots();
  }

 private:
  using Slots = std::vector<std::optional<T>>;
  // An empty queue gives back the memory of a longer burst.
  static constexpr size_t kKeptSlotsMax = 1'024;

  size_t SlotOf(size_t index) const { return (first_ + index) & (slots_.size() - 1); }
  [[gnu::noinline]] void Grow() {
    Slots larger(std::max<size_t>(2 * size_, 4));
    for (size_t i = 0; i < size_; ++i) larger[i].emplace(std::move((*this)[i]));
    slots_ = std::move(larger);
    first_ = 0;
  }

  Slots slots_;  // Their number is 0 or a power of two.
  size_t first_ = 0;
  size_t size_ = 0;
};

}  // namespace pando::base

#endif  // PANDO_BASE_RING_BUFFER_H_
