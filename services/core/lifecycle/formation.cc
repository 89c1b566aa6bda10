#include "lifecycle/formation.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/host_name.h"

namespace pando::lifecycle {
bool SameList(const model::Membership& a, const model::Membership& b) {
  return std::equal(a.members.begin(), a.members.end(), b.members.begin(), b.members.end(),
                    [](const model::Member& x, const model::Member& y) {
                      return x.id == y.id && base::SameAddress(x.peer_address, y.peer_address);
                    });
}

std::string ListText(const model::Membership& list) {
  std::string text;
  for (const model::Member& member : list.members) {
    absl::StrAppend(&text, text.empty() ? "" : ",", member.id.value(), "=", member.peer_address);
  }
  return text;
}

Forming::Forming(model::ServerId id, const model::Membership& initial, model::Formation recorded)
    : id_(id), initial_(initial), state_(std::move(recorded)) {
  const model::Member* self = initial_.Find(id_);
  CHECK(self != nullptr);
  CHECK(self->storage);
  // The operator may have corrected the list since the last start. What was recorded stays.
  model::Membership members = initial_;
  for (model::Member& member : members.members) {
    const model::Member* known = state_.members.Find(member.id);
    if (known == nullptr || !known->storage) continue;
    std::string address = std::move(member.peer_address);
    member = *known;
    member.peer_address = std::move(address);
  }
  state_.members = std::move(members);
  // Its addresses may have changed since the last start; its storage has not.
  *state_.members.Find(id_) = *self;
}

io::Announce Forming::Announcement() const {
  return {.storage = initial_.Find(id_)->storage, .initial = initial_};
}

bool Forming::OnAnnounce(model::ServerId from, const io::Announce& announce) {
  const model::Member* row = announce.initial.Find(from);
  model::Member* known = state_.members.Find(from);
  if (!SameList(announce.initial, initial_)) {
    disagreeing_.insert(from);
    return false;
  }
  disagreeing_.erase(from);
  if (row == nullptr || known == nullptr || from == id_ || known->storage) return false;
  *known = *row;
  known->storage = announce.storage;
  return true;
}

io::AnnounceReply Forming::ReplyTo(model::ServerId from, const io::Announce& announce) const {
  const model::Member* known = state_.members.Find(from);
  const bool recorded = known != nullptr && known->storage == announce.storage &&
                        SameList(announce.initial, initial_);
  return {.storage = announce.storage, .recorded = recorded};
}

bool Forming::Complete() const { return state_.complete || Missing().empty(); }

std::vector<model::ServerId> Forming::Missing() const {
  std::vector<model::ServerId> missing;
  for (const model::Member& member : state_.members.members) {
    if (member.id == id_) continue;
    if (!member.storage || !recorded_by_.contains(member.id)) missing.push_back(member.id);
  }
  return missing;
}

std::string Forming::DescribeMissing() const {
  if (Missing().empty()) return "the server has just started, and is about to form its ensemble";
  std::string text =
      "the ensemble forms once all servers of --initial-cluster have met; waiting for";
  const char* separator = " ";
  for (const model::ServerId id : Missing()) {
    absl::StrAppend(&text, std::exchange(separator, ", "), "server ", id.value(), " at ",
                    state_.members.Find(id)->peer_address,
                    Disagrees(id) ? " (which has another list)" : "");
  }
  return text;
}

}  // namespace pando::lifecycle
