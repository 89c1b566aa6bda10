#include "measure.h"

namespace pando::guard {

// Not inlined, because callgrind finds it by its name.
[[gnu::noinline]] void Measure(const Workload& workload, size_t turns) {
  for (size_t i = 0; i < turns; ++i) workload.turn();
}

}  // namespace pando::guard
