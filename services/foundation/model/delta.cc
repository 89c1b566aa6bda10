#include "model/delta.h"

#include <algorithm>

#include "model/limits.h"

namespace pando::model {

char* Delta::Append(size_t key_bytes, std::optional<size_t> value_bytes) {
  const size_t content_bytes = key_bytes + value_bytes.value_or(0);
  const size_t bytes = sizeof(Header) + content_bytes;
  char* at = inline_.data() + inline_bytes_;
  if (blocks_.empty() && bytes <= kInlineBytes - inline_bytes_) {
    inline_bytes_ += static_cast<uint32_t>(bytes);
  } else {
    at = AllocateInBlock(bytes);
  }
  const Header header{static_cast<uint32_t>(key_bytes),
                      static_cast<uint32_t>(value_bytes ? *value_bytes + 1 : 0)};
  std::memcpy(at, &header, sizeof header);
  ++size_;
  bytes_ += sizeof(RecordWrite) + content_bytes;
  return at + sizeof header;
}

// A block never grows, because that would copy it. Each new one is as large as all writes before
// it, within a limit, so that the unused memory stays below the charged memory.
char* Delta::AllocateInBlock(size_t bytes) {
  constexpr size_t kSharedBlockBytesMax = 64 * kKiB;
  if (blocks_.empty() || blocks_.back().capacity() - blocks_.back().size() < bytes) {
    const size_t usual = std::min(bytes_, kSharedBlockBytesMax);
    blocks_.emplace_back().reserve(std::max(bytes, usual));
  }
  Block& block = blocks_.back();
  block.resize(block.size() + bytes);
  return &block[block.size() - bytes].value;
}

void Delta::Add(std::string_view key, std::optional<std::string_view> value) {
  char* const at = Append(key.size(), value ? std::optional(value->size()) : std::nullopt);
  key.copy(at, key.size());
  if (value) value->copy(at + key.size(), value->size());
}

std::vector<RecordWrite> Delta::Copy() const {
  std::vector<RecordWrite> writes;
  writes.reserve(size_);
  ForEach([&](const RecordView& write) {
    writes.push_back({std::string(write.key), std::optional<std::string>(write.value)});
  });
  return writes;
}

}  // namespace pando::model
