#include "store/change_block.h"

#include <algorithm>
#include <iterator>
#include <memory>
#include <utility>

#include "base/check.h"
#include "base/hash.h"
#include "base/wire.h"

namespace pando::store {
namespace {

constexpr uint64_t kSegmentMagic = 0x3130474843444e50;  // "PNDCHG01"
constexpr uint32_t kBlockMagic = 0x314b4c42;            // "BLK1"

// All changes of format 1 are outside namespaces.
bool DecodeBodyOfFormat1(std::string_view body, const codec::ChangeFilter& wanted,
                         ChangeBatches* batches) {
  ChangeBatches all;
  if (!codec::DecodeChangeBatches(body, &all)) return false;
  const auto is_wanted = [&wanted](const model::Change& change) {
    return !wanted || wanted(change.space, change.path, codec::Tier::kOrdinary);
  };
  for (auto& batch : all) {
    if (std::none_of(batch->changes.begin(), batch->changes.end(), is_wanted)) continue;
    if (!std::all_of(batch->changes.begin(), batch->changes.end(), is_wanted)) {
      auto part = std::make_shared<model::ChangeBatch>();
      part->revision = batch->revision;
      std::copy_if(batch->changes.begin(), batch->changes.end(), std::back_inserter(part->changes),
                   is_wanted);
      batch = std::move(part);
    }
    batches->push_back(std::move(batch));
  }
  return true;
}

}  // namespace

void Seal(uint64_t sequence, std::string* bytes) {
  base::Writer(bytes).Fixed64(base::Hash64(*bytes, sequence));
}

bool Sealed(std::string_view bytes, uint64_t sequence) {
  const size_t body = bytes.size() - sizeof(uint64_t);
  base::Reader reader(bytes.substr(body));
  return reader.Fixed64() == base::Hash64(bytes.substr(0, body), sequence);
}

std::string EncodeSegmentHeader(const SegmentHeader& header) {
  std::string bytes;
  base::Writer writer(&bytes);
  writer.Fixed64(kSegmentMagic);
  writer.Fixed32(header.format);
  writer.Fixed32(header.generation);
  writer.Fixed64(header.sequence);
  writer.Fixed64(header.after.value());
  writer.Fixed64(static_cast<uint64_t>(header.created.ms));
  Seal(header.sequence, &bytes);
  CHECK(bytes.size() == kSegmentHeaderBytes);
  return bytes;
}

bool DecodeSegmentHeader(std::string_view bytes, uint64_t sequence, SegmentHeader* header) {
  if (bytes.size() != kSegmentHeaderBytes || !Sealed(bytes, sequence)) return false;
  base::Reader reader(bytes);
  const uint64_t magic = reader.Fixed64();
  header->format = reader.Fixed32();
  header->generation = reader.Fixed32();
  header->sequence = reader.Fixed64();
  header->after = model::Revision(reader.Fixed64());
  header->created = {static_cast<int64_t>(reader.Fixed64())};
  const bool known = (header->format >= 2 && header->format <= kChangeLogFormat) ||
                     (header->format == 1 && header->generation == 0);
  return magic == kSegmentMagic && known && header->sequence == sequence;
}

std::string EncodeBlock(uint64_t sequence, model::Revision after, model::Revision last,
                        const ChangeBatches& batches, codec::LoggedAfter logged_after,
                        codec::ChangeTally* tally, const codec::ShareUses& earlier) {
  CHECK(after < last);
  // Encoding the body behind space reserved for the header avoids a copy.
  std::string block(kBlockHeaderBytes, '\0');
  *tally = codec::EncodeChanges(batches, logged_after, &block, earlier);
  const std::string_view body = std::string_view(block).substr(kBlockHeaderBytes);
  std::string header;
  base::Writer writer(&header);
  writer.Fixed32(kBlockMagic);
  writer.Fixed32(static_cast<uint32_t>(body.size()));
  writer.Fixed64(after.value());
  writer.Fixed64(last.value());
  writer.Fixed64(base::Hash64(body, sequence));
  Seal(sequence, &header);
  CHECK(header.size() == kBlockHeaderBytes);
  block.replace(0, kBlockHeaderBytes, header);
  return block;
}

bool DecodeBlockHeader(std::string_view bytes, uint64_t sequence, BlockHeader* header) {
  if (bytes.size() != kBlockHeaderBytes || !Sealed(bytes, sequence)) return false;
  base::Reader reader(bytes);
  const uint32_t magic = reader.Fixed32();
  header->body_bytes = reader.Fixed32();
  header->after = model::Revision(reader.Fixed64());
  header->last = model::Revision(reader.Fixed64());
  header->body_checksum = reader.Fixed64();
  return magic == kBlockMagic && header->after < header->last;
}

bool DecodeBlockBody(std::string_view body, const SegmentHeader& segment, const BlockHeader& header,
                     const codec::ChangeFilter& wanted, ChangeBatches* batches,
                     codec::ChangeTally* tally) {
  if (body.size() != header.body_bytes) return false;
  if (base::Hash64(body, segment.sequence) != header.body_checksum) return false;
  ChangeBatches block;
  const bool decoded = segment.format == 1 ? DecodeBodyOfFormat1(body, wanted, &block)
                                           : codec::DecodeChanges(body, wanted, &block, tally);
  if (!decoded) return false;
  model::Revision before = header.after;
  for (const auto& batch : block) {
    if (batch->revision <= before || batch->revision > header.last) return false;
    before = batch->revision;
  }
  std::move(block.begin(), block.end(), std::back_inserter(*batches));
  return true;
}

}  // namespace pando::store
