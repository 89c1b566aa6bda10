#include "store/change_summary.h"

#include <algorithm>
#include <map>

#include "base/wire.h"
#include "store/change_block.h"

namespace pando::store {
namespace {

constexpr uint32_t kFooterMagic = 0x324d5553;        // "SUM2"
constexpr uint32_t kTieredFooterMagic = 0x344d5553;  // "SUM4"

using DroppedByShare = std::map<model::NamespaceId, model::Revision>;

void WriteDropped(const DroppedByShare& dropped, base::Writer* writer) {
  writer->Varint(dropped.size());
  for (const auto& [space, revision] : dropped) writer->Varints(space.value(), revision.value());
}

DroppedByShare ReadDropped(base::Reader* reader) {
  DroppedByShare dropped;
  for (size_t left = reader->Count(2); left > 0; --left) {
    const model::NamespaceId space(reader->Varint());
    dropped[space] = model::Revision(reader->Varint());
  }
  return dropped;
}

void WritePaths(const model::ChangedPaths& paths, base::Writer* writer) {
  writer->Varint(paths.entries().size());
  for (const model::ChangedPaths::Entry& entry : paths.entries()) {
    writer->Bytes(entry.text);
    writer->Varint(entry.newest.value());
    writer->Bool(entry.is_prefix);
  }
}

model::ChangedPaths ReadPaths(base::Reader* reader) {
  model::ChangedPaths paths;
  for (size_t left = reader->Count(3); left > 0; --left) {
    const std::string_view text = reader->Bytes();
    const model::Revision newest(reader->Varint());
    paths.Add(text, newest, reader->Bool());
  }
  return paths;
}

codec::ShareUse ReadUse(base::Reader* reader, bool has_tiers) {
  codec::ShareUse use{model::NamespaceId(reader->Varint()), reader->Varint(),
                      model::Revision(reader->Varint())};
  if (!has_tiers) return use;
  use.tier = static_cast<codec::Tier>(reader->Byte());
  if (use.tier > codec::Tier::kDeletion) reader->Fail();
  use.paths = ReadPaths(reader);
  return use;
}

}  // namespace

SegmentSummary WithoutTiers(const SegmentSummary& summary) {
  SegmentSummary plain{.last = summary.last,
                       .last_sequence = summary.last_sequence,
                       .spans = summary.spans,
                       .losses = {.dropped = summary.losses.dropped},
                       .has_tiers = false};
  for (BlockSpan& span : plain.spans) span.is_all_busy = false;
  for (const codec::ShareUse& use : summary.shares)
    codec::AddUse({use.space, use.bytes, use.last}, &plain.shares);
  for (const auto& [space, paths] : summary.losses.dropped_busy)
    plain.losses.dropped[space] = summary.losses.AllChangesAfter(space);
  plain.losses.dropped_deletions = plain.losses.dropped;
  return plain;
}

bool IsLost(const codec::ShareUse& use, const model::KeptHistory& kept) {
  if (use.tier == codec::Tier::kBusy) return use.last <= kept.AllChangesAfter(use.space);
  if (use.tier == codec::Tier::kOrdinary) return use.last <= kept.OrdinaryChangesAfter(use.space);
  return use.last <= kept.DeletionsAfter(use.space);
}

void AddLoss(const SegmentSummary& summary, const codec::ShareUse& use, model::KeptHistory* kept) {
  if (use.tier == codec::Tier::kBusy) return kept->dropped_busy[use.space].Add(use.paths);
  kept->dropped[use.space] = std::max(kept->OrdinaryChangesAfter(use.space), use.last);
  if (use.tier == codec::Tier::kDeletion || !summary.has_tiers)
    kept->dropped_deletions[use.space] = std::max(kept->DeletionsAfter(use.space), use.last);
}

std::string EncodeSummary(uint64_t sequence, const SegmentSummary& summary) {
  std::string bytes;
  base::Writer writer(&bytes);
  writer.Varints(summary.last.value(), summary.last_sequence, summary.spans.size());
  for (const BlockSpan& span : summary.spans) {
    writer.Varints(span.after.value(), span.offset);
    writer.Signed(span.newest.ms);
    writer.Fixed64(span.share_bits);
    if (summary.has_tiers) writer.Bool(span.is_all_busy);
  }
  writer.Varint(summary.shares.size());
  for (const codec::ShareUse& use : summary.shares) {
    writer.Varints(use.space.value(), use.bytes, use.last.value());
    if (!summary.has_tiers) continue;
    writer.Byte(static_cast<uint8_t>(use.tier));
    WritePaths(use.paths, &writer);
  }
  WriteDropped(summary.losses.dropped, &writer);
  if (summary.has_tiers) {
    WriteDropped(summary.losses.dropped_deletions, &writer);
    writer.Varint(summary.losses.dropped_busy.size());
    for (const auto& [space, paths] : summary.losses.dropped_busy) {
      writer.Varint(space.value());
      WritePaths(paths, &writer);
    }
  }
  const auto size = static_cast<uint32_t>(bytes.size());
  writer.Fixed32(summary.has_tiers ? kTieredFooterMagic : kFooterMagic);
  writer.Fixed32(size);
  Seal(sequence, &bytes);
  return bytes;
}

std::optional<size_t> SummaryBytes(std::string_view footer) {
  if (footer.size() != kSegmentFooterBytes) return std::nullopt;
  base::Reader reader(footer);
  const uint32_t magic = reader.Fixed32();
  if (magic != kFooterMagic && magic != kTieredFooterMagic) return std::nullopt;
  return reader.Fixed32() + kSegmentFooterBytes;
}

bool DecodeSummary(std::string_view bytes, uint64_t sequence, SegmentSummary* summary) {
  if (bytes.size() < kSegmentFooterBytes || !Sealed(bytes, sequence)) return false;
  const size_t footer = bytes.size() - kSegmentFooterBytes;
  if (SummaryBytes(bytes.substr(footer)) != bytes.size()) return false;
  const bool has_tiers = base::Reader(bytes.substr(footer)).Fixed32() == kTieredFooterMagic;
  base::Reader reader(bytes.substr(0, footer));
  *summary = {.last = model::Revision(reader.Varint()),
              .last_sequence = reader.Varint(),
              .has_tiers = has_tiers};
  summary->spans.resize(reader.Count(11));
  for (BlockSpan& span : summary->spans) {
    span = {model::Revision(reader.Varint()), reader.Varint(), {reader.Signed()}, reader.Fixed64()};
    span.is_all_busy = has_tiers && reader.Bool();
  }
  for (size_t left = reader.Count(3); left > 0; --left)
    codec::AddUse(ReadUse(&reader, has_tiers), &summary->shares);
  model::KeptHistory& losses = summary->losses;
  losses.dropped = ReadDropped(&reader);
  losses.dropped_deletions = has_tiers ? ReadDropped(&reader) : losses.dropped;
  for (size_t left = has_tiers ? reader.Count(2) : 0; left > 0; --left) {
    const model::NamespaceId space(reader.Varint());
    losses.dropped_busy[space] = ReadPaths(&reader);
  }
  const auto out_of_order = [](const BlockSpan& a, const BlockSpan& b) {
    return a.after >= b.after;
  };
  return reader.done() && summary->last_sequence >= sequence &&
         std::adjacent_find(summary->spans.begin(), summary->spans.end(), out_of_order) ==
             summary->spans.end();
}

}  // namespace pando::store
