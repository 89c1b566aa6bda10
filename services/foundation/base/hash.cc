#include "base/hash.h"

#include <xxhash.h>
// It redirects the functions to versions that use the processor's widest vectors. With AVX2, they
// hash 4 kB three times as fast.
#if defined(__x86_64__) && __has_include(<xxh_x86dispatch.h>)
#include <xxh_x86dispatch.h>
#endif

#include "base/check.h"

namespace pando::base {

uint64_t Hash64(std::string_view bytes, uint64_t seed) {
  return XXH3_64bits_withSeed(bytes.data(), bytes.size(), seed);
}

struct Hasher::State {
  ~State() { XXH3_freeState(xxh3); }
  XXH3_state_t* const xxh3 = XXH3_createState();
};

Hasher::Hasher() : state_(std::make_unique<State>()) {
  CHECK(state_->xxh3 != nullptr);
  XXH3_64bits_reset(state_->xxh3);
}

Hasher::~Hasher() = default;

void Hasher::Add(std::string_view bytes) {
  XXH3_64bits_update(state_->xxh3, bytes.data(), bytes.size());
}

uint64_t Hasher::value() const { return XXH3_64bits_digest(state_->xxh3); }

}  // namespace pando::base
