#include "replica/requests/lanes.h"

#include <algorithm>
#include <limits>
#include <utility>
#include <variant>

#include "base/check.h"
#include "base/in_place.h"

namespace pando::replica {

namespace {

constexpr size_t kUnlimitedBytes = std::numeric_limits<size_t>::max();
// The approximate size of an encoded reply without its data and names.
constexpr size_t kReplyOverheadBytes = 96;

// Returns the number of results in `reply` that are each encoded like a reply of their own.
size_t PartsOf(const model::Reply& reply) {
  if (const auto* transaction = std::get_if<model::TransactionResult>(&reply.result)) {
    return transaction->results.size();
  }
  if (const auto* many = std::get_if<model::ManyResult>(&reply.result)) return many->parts.size();
  const auto* stats = std::get_if<model::StatsResult>(&reply.result);
  return stats == nullptr ? 0 : stats->stats.size();
}

auto CompletionOf(uint64_t tag, model::Revision stream_revision, model::Reply* reply) {
  return base::InPlace([=] { return io::Completion{tag, stream_revision, std::move(*reply)}; });
}

}  // namespace

Responder Lanes::Expect(const std::shared_ptr<io::ReplySink>& sink, uint64_t tag, model::LaneId id,
                        size_t batch_size) {
  ++outstanding_;
  if (!id) return {sink, tag, id, 0};
  Lane& lane = lanes_[id];
  if (lane.sink == nullptr) lane.sink = sink;
  lane.batch_size = batch_size;
  lane.slots.emplace_back();
  return {nullptr, tag, id, lane.first_slot + lane.slots.size() - 1};
}

bool Lanes::MayRead(const Responder& responder) const {
  if (!responder.lane) return true;
  const auto found = lanes_.find(responder.lane);
  CHECK(found != lanes_.end());
  return found->second.first_slot == responder.slot && !found->second.full;
}

void Lanes::Answer(const Responder& responder, model::Reply&& reply,
                   model::Revision stream_revision) {
  CHECK(outstanding_ > 0);
  --outstanding_;
  if (!responder.lane) {
    const size_t bytes = model::BytesOf(reply);
    io::Completion& completion =
        CompletionsOf(responder.sink, 1)
            .emplace_back(CompletionOf(responder.tag, stream_revision, &reply));
    if (bytes >= model::kLargeResponseBytes) {
      completion.memory = ChargeFor(completion.reply, bytes, responder.tenant);
    }
    return;
  }
  const auto found = lanes_.find(responder.lane);
  CHECK(found != lanes_.end());
  Lane& lane = found->second;
  CHECK(responder.slot >= lane.first_slot);
  if (responder.tenant) lane.tenant = responder.tenant;
  if (!lane.holding.empty() && lane.holding.erase(responder.slot) > 0) {
    --obstacles_;
    released_.push_back(responder.lane);
  }
  if (responder.slot != lane.first_slot) {
    Slot& slot = lane.slots[static_cast<size_t>(responder.slot - lane.first_slot)];
    CHECK(slot.early == nullptr);
    slot.early =
        std::make_unique<io::Completion>(CompletionOf(responder.tag, stream_revision, &reply));
    return;
  }
  AnswerFront(&lane, responder.tag, stream_revision, std::move(reply));
  while (!lane.slots.empty() && lane.slots.front().early != nullptr) {
    io::Completion& early = *lane.slots.front().early;
    AnswerFront(&lane, early.tag, early.stream_revision, std::move(early.reply));
  }
  CallFront(&lane);
  if (lane.closed && lane.slots.empty()) lanes_.erase(found);
}

[[gnu::flatten]] void Lanes::AnswerFront(Lane* lane, uint64_t tag, model::Revision stream_revision,
                                         model::Reply&& reply) {
  if (!lane->closed) {
    const size_t bytes = model::BytesOf(reply);
    lane->unread_bytes += bytes;
    lane->uncharged_bytes += bytes + (1 + PartsOf(reply)) * kReplyOverheadBytes;
    io::Completion& completion = CompletionsOf(lane->sink, lane->batch_size)
                                     .emplace_back(CompletionOf(tag, stream_revision, &reply));
    bool fills = lane->unread_bytes > unread_bytes_max_;
    if (lane->uncharged_bytes >= io::kChargedBytesMin) {
      completion.memory =
          ChargeFor(completion.reply, std::exchange(lane->uncharged_bytes, 0), lane->tenant);
      fills = fills || (unread_bytes_max_ != kUnlimitedBytes && completion.memory->IsShort());
    }
    if (fills && !lane->full) {
      lane->full = completion.lane_full = true;
      ++obstacles_;
    }
  }
  lane->slots.pop_front();
  ++lane->first_slot;
}

// A large value is charged to the reply even while the reply shares it with the tree. After the
// next write to the node, only the reply keeps that memory alive.
[[gnu::noinline]] std::shared_ptr<const io::Charge> Lanes::ChargeFor(const model::Reply& reply,
                                                                     size_t bytes,
                                                                     io::Tenant tenant) const {
  auto charge = std::make_shared<io::Charge>(memory_, io::MemoryUse::kReplies, tenant);
  const auto* node = std::get_if<model::OperationResult>(&reply.result);
  const auto* list = std::get_if<model::NamesResult>(&reply.result);
  if (node != nullptr && model::DataBytes(node->data.view()) >= base::kSharedBytesMin) {
    charge->AddShared(node->data->data(), node->data->size());
    bytes -= node->data->size();
  } else if (list != nullptr && list->names.shared() != nullptr) {
    charge->AddShared(list->names.shared().get(), list->names.heap_bytes());
    bytes -= list->names.bytes();
  } else if (const auto* page = std::get_if<model::ListResult>(&reply.result)) {
    bytes += page->children.size() * sizeof(model::ListResult::Child);
  }
  charge->Set(bytes);
  return charge;
}

// A read that holds back the requests behind it can wait until the lane is drained.
void Lanes::CallFront(Lane* lane) {
  if (lane->slots.empty() || lane->slots.front().read == 0) return;
  if (lane->full && lane->holding.contains(lane->first_slot)) return;
  fronts_.push_back(std::exchange(lane->slots.front().read, 0));
}

void Lanes::RunAtFront(const Responder& responder, uint64_t read) {
  CHECK(read != 0);
  CHECK(!MayRead(responder));
  Lane& lane = lanes_.at(responder.lane);
  lane.slots[static_cast<size_t>(responder.slot - lane.first_slot)].read = read;
  // Later writes already wait for the request before this read. They lose little by waiting for
  // this read too, which can then be postponed if the lane fills.
  if (lane.holding.contains(responder.slot - 1)) HoldBack(responder);
  HoldBackIfFar(responder);
}

std::vector<uint64_t> Lanes::TakeFronts() { return std::exchange(fronts_, {}); }

// --- Requests that are held back --------------------------------------------------------------

void Lanes::HoldBack(const Responder& responder) {
  if (!responder.lane) return;
  if (lanes_.at(responder.lane).holding.insert(responder.slot).second) ++obstacles_;
}

void Lanes::HoldBackIfFar(const Responder& responder) {
  if (!responder.lane) return;
  const Lane& lane = lanes_.at(responder.lane);
  const bool far = responder.slot - lane.first_slot >= model::kLaneReadsAheadMax;
  if (far || lane.full) HoldBack(responder);
}

bool Lanes::HoldsBack(model::LaneId id) const {
  if (obstacles_ == 0) return false;
  const auto found = lanes_.find(id);
  if (found == lanes_.end()) return false;
  const Lane& lane = found->second;
  return lane.full || !lane.holding.empty() || !lane.held.empty();
}

void Lanes::Hold(Held held) {
  CHECK(HoldsBack(held.responder.lane));
  const uint64_t slot = held.responder.slot;
  lanes_.at(held.responder.lane).held.emplace(slot, std::move(held));
  ++obstacles_;
}

void Lanes::HoldWhileOverloaded(Held held) {
  Lane& lane = lanes_.at(held.responder.lane);
  lane.overloaded = true;
  const bool is_large = held.arrival.batch_bytes >= io::kChargedBytesMin;
  overloaded_[{held.responder.tenant, is_large}].push_back(held.responder.lane);
  const uint64_t slot = held.responder.slot;
  lane.held.emplace(slot, std::move(held));
  ++obstacles_;
}

bool Lanes::ResumeNext(absl::FunctionRef<bool(const Held&)> may_go) {
  if (overloaded_.empty()) return false;
  auto queue = is_turn_over_ ? overloaded_.upper_bound(last_resumed_)
                             : overloaded_.lower_bound(last_resumed_);
  for (size_t left = overloaded_.size(); left > 0; --left, ++queue) {
    if (queue == overloaded_.end()) queue = overloaded_.begin();
    const model::LaneId id = queue->second.front();
    if (IsHeldByOverload(id)) {
      Lane& lane = lanes_.at(id);
      if (!may_go(lane.held.begin()->second)) continue;
      lane.overloaded = false;
      released_.push_back(id);
      last_resumed_ = queue->first;
      is_turn_over_ = false;
    }
    queue->second.pop_front();
    if (queue->second.empty()) overloaded_.erase(queue);
    return true;
  }
  is_turn_over_ = true;
  return false;
}

bool Lanes::IsHeldByOverload(model::LaneId id) const {
  const auto found = lanes_.find(id);
  return found != lanes_.end() && found->second.overloaded;
}

std::vector<Lanes::Held> Lanes::TakeHeld(model::LaneId id) {
  Lane& lane = lanes_.at(id);
  std::vector<Held> all;
  for (auto& [slot, held] : lane.held) all.push_back(std::move(held));
  obstacles_ -= all.size();
  lane.held.clear();
  lane.overloaded = false;
  return all;
}

std::optional<Lanes::Held> Lanes::TakeReleased() {
  for (; !released_.empty(); released_.pop_front()) {
    const auto found = lanes_.find(released_.front());
    if (found == lanes_.end()) continue;
    Lane& lane = found->second;
    const auto next = lane.held.begin();
    if (next == lane.held.end() || lane.full || lane.overloaded) continue;
    if (!lane.holding.empty() && *lane.holding.begin() < next->first) continue;
    Held held = std::move(next->second);
    lane.held.erase(next);
    --obstacles_;
    return held;
  }
  return std::nullopt;
}

// --- Adapters ---------------------------------------------------------------------------------

void Lanes::Drained(model::LaneId id) {
  const auto found = lanes_.find(id);
  if (found == lanes_.end()) return;
  Lane& lane = found->second;
  lane.unread_bytes = 0;
  if (!std::exchange(lane.full, false)) return;
  --obstacles_;
  released_.push_back(id);
  CallFront(&lane);
}

void Lanes::LiftLimit() {
  unread_bytes_max_ = kUnlimitedBytes;
  std::vector<model::LaneId> full;
  for (const auto& [id, lane] : lanes_) {
    if (lane.full) full.push_back(id);
  }
  std::sort(full.begin(), full.end());  // must not depend on hash order
  for (const model::LaneId id : full) Drained(id);
}

void Lanes::Close(model::LaneId id) {
  Drained(id);
  const auto found = lanes_.find(id);
  if (found == lanes_.end()) return;
  found->second.closed = true;
  found->second.sink = nullptr;
  if (found->second.slots.empty()) lanes_.erase(found);
}

bool Lanes::IsClosed(model::LaneId id) const {
  const auto found = lanes_.find(id);
  return found != lanes_.end() && found->second.closed;
}

size_t Lanes::outstanding(model::LaneId id) const {
  const auto found = lanes_.find(id);
  return found == lanes_.end() ? 0 : found->second.slots.size();
}

std::vector<io::Completion>& Lanes::CompletionsOf(const std::shared_ptr<io::ReplySink>& sink,
                                                  size_t expected) {
  constexpr size_t kReservedMax = 32;
  if (!batches_.empty() && batches_.back().sink == sink) return batches_.back().completions;
  const auto [place, fresh] = batch_of_.try_emplace(sink.get(), batches_.size());
  if (fresh) {
    batches_.push_back({sink, {}});
    batches_.back().completions.reserve(std::min(expected, kReservedMax));
  }
  return batches_[place->second].completions;
}

std::vector<io::Egress::Batch> Lanes::TakeBatches() {
  batch_of_.clear();
  return std::exchange(batches_, {});
}

}  // namespace pando::replica
