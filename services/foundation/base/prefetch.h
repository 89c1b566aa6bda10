#ifndef PANDO_BASE_PREFETCH_H_
#define PANDO_BASE_PREFETCH_H_

#include <cstddef>

namespace pando::base {

// Starts to load memory into the cache. It need not belong to the process.
inline void Prefetch(const void* begin, size_t bytes) {
  constexpr size_t kCacheLineBytes = 64;
  for (size_t at = 0; at < bytes; at += kCacheLineBytes) {
    __builtin_prefetch(static_cast<const char*>(begin) + at);
  }
}

}  // namespace pando::base

#endif  // PANDO_BASE_PREFETCH_H_
