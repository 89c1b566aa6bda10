// Common code of the fuzz targets. Each file <name>_fuzz.cc is a target. Its FUZZ(bytes) { … } is
// called with arbitrary bytes and must return. A failed CHECK, a sanitizer's report or a hang is a
// finding. The preset "fuzz" builds each target with libFuzzer. All others link them together
// with replay.cc, which runs the inputs in corpus/<name>/ as a test.
#ifndef PANDO_TESTS_FUZZ_FUZZ_H_
#define PANDO_TESTS_FUZZ_FUZZ_H_

#include <cstddef>
#include <cstdint>
#include <limits>
#include <string>
#include <string_view>

#include "base/check.h"
#include "base/wire.h"

#ifdef PANDO_FUZZ_REPLAY
// All targets are one unit, in which CMake defines PANDO_FILE as another name for each file.
#define PANDO_FUZZ_PASTE(name, file) name##file
#define PANDO_FUZZ_UNIQUE(name, file) PANDO_FUZZ_PASTE(name, file)
#define FUZZ(bytes)                                                         \
  static void PANDO_FUZZ_UNIQUE(Fuzz, PANDO_FILE)(std::string_view bytes);  \
  static const bool PANDO_FUZZ_UNIQUE(kRegistered, PANDO_FILE) =            \
      pando::fuzz::Register(__FILE__, PANDO_FUZZ_UNIQUE(Fuzz, PANDO_FILE)); \
  static void PANDO_FUZZ_UNIQUE(Fuzz, PANDO_FILE)(std::string_view bytes)
#else
#define FUZZ(bytes)                                                         \
  static void Fuzz(std::string_view bytes);                                 \
  extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) { \
    Fuzz({reinterpret_cast<const char*>(data), size});                      \
    return 0;                                                               \
  }                                                                         \
  static void Fuzz(std::string_view bytes)
#endif

namespace pando::fuzz {

// Makes the target in the source file `file` known to replay.cc. Returns true.
bool Register(std::string_view file, void (*target)(std::string_view bytes));

// Checks that encoding a decoded value yields the same bytes. For formats in which each value has
// only one encoding. Returns false if `bytes` cannot be decoded.
template <class T>
bool ComesBack(std::string_view bytes, bool (*decode)(std::string_view, T*),
               std::string (*encode)(const T&)) {
  T value;
  if (!decode(bytes, &value)) return false;
  CHECK(encode(value) == bytes);
  return true;
}

// Choices: uses the fuzzer's bytes as decisions. After the last byte, all decisions are 0.
class Choices {
 public:
  explicit Choices(std::string_view bytes) : bytes_(bytes) {}

  bool more() const { return !bytes_.at_end(); }
  uint8_t Byte() { return bytes_.Byte(); }
  bool Yes() { return (Byte() & 1) != 0; }
  size_t Below(size_t bound) { return Byte() % bound; }
  // Returns small numbers mostly, and often edge cases.
  uint64_t Number() {
    const uint8_t kind = Byte();
    if (kind < 0xe0) return kind & 7;
    if (kind < 0xf0) return bytes_.Fixed64();
    constexpr uint64_t top = uint64_t{1} << 63;
    constexpr uint64_t edges[] = {top, top - 1, top + 1, ~uint64_t{0}, uint64_t{1} << 32, 1'000};
    return edges[kind % (sizeof(edges) / sizeof(edges[0]))];
  }
  int64_t Signed() { return static_cast<int64_t>(Number()); }
  // Returns at most 255 bytes, or fewer at the end.
  std::string_view Bytes() {
    size_t size = Byte();
    std::string_view rest = base::Reader(bytes_).Rest();
    if (size > rest.size()) size = rest.size();
    return bytes_.Raw(size);
  }

 private:
  base::Reader bytes_;
};

}  // namespace pando::fuzz

#endif  // PANDO_TESTS_FUZZ_FUZZ_H_
