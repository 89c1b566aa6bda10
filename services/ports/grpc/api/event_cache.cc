#include "api/event_cache.h"

#include <utility>

#include "api/raw.h"
#include "api/to_proto.h"

namespace pando::api {

const grpc::Slice& EventCache::Serialize(const model::ChangeBatch& batch,
                                         model::StreamBatch::Selected selected, const Root* root) {
  static_assert(model::kRootBytesMax <= UINT16_MAX);
  const Key key(batch.revision, selected.change, selected.with_data, selected.stat,
                static_cast<uint16_t>(root == nullptr ? 0 : root->path().size()));
  if (const auto found = events_.find(key); found != events_.end()) return found->second;

  v1::WatchResponse message;
  const model::Change& change = batch.changes[selected.change];
  ToProto(change, selected.with_data, message.add_events());
  if (selected.stat == model::VisibleStat::kNone) message.mutable_events(0)->clear_stat();
  if (selected.stat == model::VisibleStat::kOwner) {
    ToProto(model::Stat{.ephemeral_owner = change.stat.ephemeral_owner},
            message.mutable_events(0)->mutable_stat());
  }
  if (root != nullptr) root->Strip(&message);
  grpc::Slice event = SerializeMessage(message);
  bytes_ += event.size();
  for (; !events_.empty() && (events_.size() >= kEventsMax || bytes_ > kBytesMax);
       oldest_first_.pop_front()) {
    bytes_ -= events_.extract(oldest_first_.front()).mapped().size();
  }
  oldest_first_.push_back(key);
  return events_.emplace(key, std::move(event)).first->second;
}

}  // namespace pando::api
