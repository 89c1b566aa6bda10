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
constexpr uint32_t kFooterMagic = 0x324d5553;           // "SUM2"

// Appends a checksum of the header so far.
void Seal(uint64_t sequence, std::string* bytes) {
  base::Writer(bytes).Fixed64(base::Hash64(*bytes, sequence));
}

bool Sealed(std::string_view bytes, uint64_t sequence) {
  const size_t body = bytes.size() - sizeof(uint64_t);
  base::Reader reader(bytes.substr(body));
  return reader.Fixed64() == base::Hash64(bytes.substr(0, body), sequence);
}

// All changes of format 1 are outside namespaces.
bool DecodeBodyOfFormat1(std::string_view body, const codec::ChangeFilter& wanted,
                         ChangeBatches* batches) {
  ChangeBatches all;
  if (!codec::DecodeChangeBatches(body, &all)) return false;
  const auto is_wanted = [&wanted](const model::Change& change) {
    return !wanted || wanted(change.space, change.path);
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
                        const ChangeBatches& batches, model::Revision logged_after,
                        codec::ChangeTally* tally) {
  CHECK(after < last);
  // Encoding the body behind space reserved for the header avoids a copy.
  std::string block(kBlockHeaderBytes, '\0');
  *tally = codec::EncodeChanges(batches, logged_after, &block);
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

std::string EncodeSummary(uint64_t sequence, const SegmentSummary& summary) {
  std::string bytes;
  base::Writer writer(&bytes);
  writer.Varint(summary.last.value());
  writer.Varint(summary.last_sequence);
  writer.Varint(summary.spans.size());
  for (const BlockSpan& span : summary.spans) {
    writer.Varint(span.after.value());
    writer.Varint(span.offset);
    writer.Signed(span.newest.ms);
    writer.Fixed64(span.share_bits);
  }
  writer.Varint(summary.shares.size());
  for (const codec::ShareUse& use : summary.shares) {
    writer.Varint(use.space.value());
    writer.Varint(use.bytes);
    writer.Varint(use.last.value());
  }
  writer.Varint(summary.dropped.size());
  for (const auto& [space, revision] : summary.dropped) {
    writer.Varint(space.value());
    writer.Varint(revision.value());
  }
  const auto size = static_cast<uint32_t>(bytes.size());
  writer.Fixed32(kFooterMagic);
  writer.Fixed32(size);
  Seal(sequence, &bytes);
  return bytes;
}

std::optional<size_t> SummaryBytes(std::string_view footer) {
  base::Reader reader(footer);
  if (footer.size() != kSegmentFooterBytes || reader.Fixed32() != kFooterMagic) return std::nullopt;
  return reader.Fixed32() + kSegmentFooterBytes;
}

bool DecodeSummary(std::string_view bytes, uint64_t sequence, SegmentSummary* summary) {
  if (bytes.size() < kSegmentFooterBytes || !Sealed(bytes, sequence)) return false;
  const size_t footer = bytes.size() - kSegmentFooterBytes;
  if (SummaryBytes(bytes.substr(footer)) != bytes.size()) return false;
  base::Reader reader(bytes.substr(0, footer));
  *summary = {.last = model::Revision(reader.Varint()), .last_sequence = reader.Varint()};
  summary->spans.resize(reader.Count(11));
  for (BlockSpan& span : summary->spans) {
    span = {model::Revision(reader.Varint()), reader.Varint(), {reader.Signed()}, reader.Fixed64()};
  }
  for (size_t left = reader.Count(3); left > 0; --left) {
    codec::AddUse(
        {model::NamespaceId(reader.Varint()), reader.Varint(), model::Revision(reader.Varint())},
        &summary->shares);
  }
  for (size_t left = reader.Count(2); left > 0; --left) {
    const model::NamespaceId space(reader.Varint());
    summary->dropped[space] = model::Revision(reader.Varint());
  }
  const auto out_of_order = [](const BlockSpan& a, const BlockSpan& b) {
    return a.after >= b.after;
  };
  return reader.done() && summary->last_sequence >= sequence &&
         std::adjacent_find(summary->spans.begin(), summary->spans.end(), out_of_order) ==
             summary->spans.end();
}

}  // namespace pando::store
