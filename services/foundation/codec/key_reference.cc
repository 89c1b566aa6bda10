#include "codec/key_reference.h"

#include "base/check.h"
#include "base/hash.h"
#include "base/wire.h"
#include "codec/record.h"
#include "model/path.h"

namespace pando::codec {
namespace {

constexpr char kReferenceMark = '\xff';

std::string ReferencedKey(KeyReference::Of of, std::string_view changed_path) {
  if (of == KeyReference::Of::kNode) return NodeKey(changed_path);
  return DirectoryKey(of == KeyReference::Of::kDirectory ? changed_path
                                                         : model::ParentPath(changed_path));
}

}  // namespace

std::string EncodeKeyReference(KeyReference reference) {
  std::string bytes = {kReferenceMark, static_cast<char>(reference.of)};
  base::Writer(&bytes).Fixed32(reference.change);
  return bytes;
}

void ResolveKeyReferences(const model::ChangeBatch& changes, model::Delta* delta) {
  bool any = false;
  delta->ForEach(
      [&](const model::RecordView& write) { any |= write.key.starts_with(kReferenceMark); });
  if (!any) return;
  model::Delta resolved;
  delta->ForEach([&](const model::RecordView& write) {
    if (!write.key.starts_with(kReferenceMark)) return resolved.Add(write.key, write.value);
    base::Reader reader(write.key.substr(1));
    const auto of = static_cast<KeyReference::Of>(reader.Byte());
    const uint32_t change = reader.Fixed32();
    CHECK(reader.done());
    CHECK(change < changes.changes.size());
    resolved.Add(ReferencedKey(of, changes.changes[change].path), write.value);
  });
  *delta = std::move(resolved);
}

// Hashes the parts of the key as NodeKey and DirectoryKey join them, and the values as RecordDigest
// does.
uint64_t DigestOfWrite(KeyReference::Of of, std::string_view path,
                       std::optional<std::string_view> before,
                       std::optional<std::string_view> after) {
  constexpr char kKind = static_cast<char>(RecordKind::kNode);
  constexpr std::string_view kZero("\0", 1);
  const std::string_view name = model::LastName(path);
  base::Hasher key;
  key.Add({&kKind, 1});
  key.Add(path.substr(0, path.size() - name.size() - 1));
  key.Add(kZero);
  key.Add(name);
  if (of != KeyReference::Of::kNode) key.Add(kZero);
  const uint64_t seed = key.value();
  return (after ? base::Hash64(*after, seed) : 0) - (before ? base::Hash64(*before, seed) : 0);
}

}  // namespace pando::codec
