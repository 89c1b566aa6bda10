// What administrators are told about the watches of this server.
#include <cstddef>
#include <cstdint>
#include <utility>
#include <vector>

#include "watch/streams.h"

namespace pando::watch {
namespace {

// Collects the first watches, as many as fit a response.
class InspectedPage {
 public:
  explicit InspectedPage(size_t watches_max) : watches_max_(watches_max) {}

  bool full() const {
    return result.watches.size() >= watches_max_ || bytes_ >= model::kListPageBytesMax;
  }
  void Add(const Stream& stream, const model::WatchTarget& target) {
    if (full()) return;
    result.watches.push_back(
        {.path = target.path,
         .kind = static_cast<model::InspectedWatches::Watch::Kind>(target.kind),
         .once = target.once,
         .protocol = model::Protocol::kGrpc,
         .session = stream.session,
         .identities = stream.identities});
    bytes_ += target.path.size();
    for (const model::Identity& identity : stream.identities) {
      bytes_ += identity.scheme.size() + identity.id.size();
    }
  }

  model::InspectedWatches result;

 private:
  const size_t watches_max_;
  size_t bytes_ = 0;
};

}  // namespace

model::InspectedWatches Streams::Inspect(const model::WatchFilter& filter) const {
  InspectedPage page(filter.max);
  const auto is_wanted = [&](const Stream& stream) {
    return !stream.is_internal() && (!filter.session || stream.session == filter.session);
  };
  if (filter.path.empty()) {
    for (const auto& [id, stream] : streams_) {
      if (!is_wanted(*stream)) continue;
      page.result.total += static_cast<int64_t>(stream->targets);
      for (const auto& [watch_id, watch] : stream->watches) {
        if (page.full()) break;
        for (const Watch::Target& target : watch->targets) {
          if (!target.ended) page.Add(*stream, target.watch);
        }
      }
    }
    return std::move(page.result);
  }
  std::vector<const TargetIndex::Targets*> found;
  index_.FindWatchersOf(filter.path, &found);
  for (const TargetIndex::Targets* targets : found) {
    for (const auto& [place, watch] : *targets) {
      if (!is_wanted(*watch->stream) || !streams_.contains(place.stream)) continue;
      ++page.result.total;
      page.Add(*watch->stream, watch->targets[place.target - watch->number].watch);
    }
  }
  return std::move(page.result);
}

absl::btree_map<model::SessionId, int64_t> Streams::TargetsBySession() const {
  absl::btree_map<model::SessionId, int64_t> counts;
  for (const auto& [id, stream] : streams_) {
    if (stream->session && stream->targets > 0) {
      counts[stream->session] += static_cast<int64_t>(stream->targets);
    }
  }
  return counts;
}

}  // namespace pando::watch
