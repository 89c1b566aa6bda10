// Reader: parses ZooKeeper's serialisation from untrusted bytes. Integers are big endian. Strings,
// buffers and vectors begin with a signed length, where -1 means null.
//
// Never reads out of bounds. After the first failure every read returns zero or an empty value, so
// that a decoder needs to check ok() only once.
#ifndef PANDO_JUTE_READER_H_
#define PANDO_JUTE_READER_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "jute/records.h"
#include "model/acl.h"
#include "model/node.h"

namespace pando::jute {

// Precedes each part of a multi and each of its results. A header with `done` ends them.
struct PartHeader {
  Opcode type = Opcode::kError;
  bool done = false;
  ErrorCode error = ErrorCode::kOk;  // in results only
};

class Reader {
 public:
  // `bytes` must outlive the reader.
  explicit Reader(std::string_view bytes) : rest_(bytes) {}

  bool ok() const { return ok_; }
  size_t left() const { return rest_.size(); }

  uint8_t Byte();
  bool Bool() { return Byte() != 0; }
  int32_t Int();
  int64_t Long();
  std::string String();   // null becomes empty
  std::string NonNull();  // null is a failure
  model::NodeBytes Buffer();
  std::vector<std::string> Strings();         // null becomes empty
  model::Acl Acl();                           // null becomes empty
  model::Acl NonNullAcl();                    // null is a failure
  std::vector<model::Identity> Identities();  // null becomes empty
  // ZooKeeper's Stat of 68 bytes.
  model::Stat Stat();
  PartHeader Part();
  // These allocate nothing. The last two return the number of elements that the vector announces.
  void SkipBuffer();
  size_t SkipStrings();
  size_t SkipAcl();

 private:
  std::string_view Take(size_t bytes);
  // Reads the length of a vector whose elements take at least `each` bytes. Returns nothing if it
  // is null; fails if the remaining bytes cannot hold that many elements.
  std::optional<size_t> Length(size_t each);
  model::Acl AclOf(size_t entries);
  void Fail();

  std::string_view rest_;
  bool ok_ = true;
};

}  // namespace pando::jute

#endif  // PANDO_JUTE_READER_H_
