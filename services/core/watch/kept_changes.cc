// How far back a watch can start. Each namespace has a share of the change log, so that depends on
// the watch's targets and its client.
#include <algorithm>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "acl/oldest_kept.h"
#include "watch/streams.h"

namespace pando::watch {

// Two threads report, so a report may be older than the one before.
void Streams::AddKept(model::Revision oldest_change, const model::KeptHistory* kept) {
  if (kept != nullptr && *kept == kept_) return;
  const model::KeptHistory before = kept_;
  if (kept != nullptr) {
    kept_.Add(*kept);
  } else if (oldest_change) {
    kept_.Add({.after = oldest_change - 1});
  }
  if (kept_ != before) ++kept_version_;
}

model::Revision Streams::oldest() const { return std::min(kept_.after + 1, window_.run().from); }

model::Revision Streams::OldestOf(const model::WatchTarget& target,
                                  const std::vector<model::Identity>& identities) const {
  return std::min(acl::OldestKept(kept_, *namespaces_, target, identities), window_.run().from);
}

model::Revision Streams::OldestOf(const Watch& watch) const {
  model::Revision first = oldest();
  if (kept_.dropped.empty() && kept_.dropped_busy.empty()) return first;
  for (const Watch::Target& target : watch.targets) {
    if (!target.ended) first = std::max(first, OldestOf(target.watch, watch.stream->identities));
  }
  return first;
}

model::Error Streams::Compacted(model::Revision oldest) {
  return {.reason = model::Reason::kCompacted,
          .detail = absl::StrCat("changes before revision ", oldest.value(), " are not kept"),
          .oldest = oldest};
}

model::Error Streams::CheckKept(const Watch& watch) const {
  const Stream& stream = *watch.stream;
  const model::Revision has =
      std::max({watch.after, stream.cursor, stream.rewinds.Through(watch.number)});
  if (has + 1 >= window_.run().from) return {};
  const model::Revision first = OldestOf(watch);
  return has + 1 < first ? Compacted(first) : model::Error();
}

// A chunk lacks the changes that a share has lost, without saying where. The report that came with
// it does.
bool Streams::MayRefillFromDisk(Stream& stream) {
  if (!chunk_has_gaps_ || std::exchange(stream.kept_version, kept_version_) == kept_version_ ||
      stream.cursor + 1 >= kept_.oldest()) {
    return true;
  }
  Review(stream);
  return false;
}

}  // namespace pando::watch
