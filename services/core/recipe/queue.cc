#include "recipe/queue.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "model/contender.h"
#include "model/limits.h"
#include "model/path.h"
#include "model/usage.h"

namespace pando::recipe {
namespace {

using model::Compare;
using model::kLeasesName;
using model::Reason;

// Data held during a listing. Above this, the data that is not wanted is dropped.
constexpr size_t kHeldBytesMax = 4 * model::kPlacesShownBytesMax;

Compare OwnedBy(const std::string& path, model::SessionId session) {
  return {.path = path,
          .subject = Compare::Subject::kOwner,
          .number = static_cast<int64_t>(session.value())};
}

std::vector<Compare> IsUnchanged(const Place& place) {
  return {OwnedBy(place.path, place.session),
          {.path = place.path,
           .subject = Compare::Subject::kCreateRevision,
           .number = static_cast<int64_t>(place.token.value())},
          {.path = place.path, .subject = Compare::Subject::kVersion, .number = place.version}};
}

}  // namespace

size_t CountHolders(const std::vector<Place>& places) {
  if (places.empty() || places.front().is_behind_contender) return 0;
  const Mode mode = places.front().mode;
  if (mode.kind == Mode::Kind::kExclusive) return 1;
  const size_t max =
      mode.kind == Mode::Kind::kShared ? places.size() : static_cast<size_t>(mode.permits);
  size_t count = 1;
  while (count < std::min(max, places.size()) && places[count].mode == mode &&
         !places[count].is_behind_contender) {
    ++count;
  }
  return count;
}

model::Transaction Join(std::string_view name, const Claim& claim, const model::NodeBytes& data,
                        const model::Acl& acl) {
  const std::string path = PlacePath(name, claim);
  model::Transaction join;
  join.compares = {OwnedBy(path, claim.session)};
  join.else_operations = {model::Create{.path = path,
                                        .data = data,
                                        .kind = model::NodeKind::kEphemeral,
                                        .acl = acl,
                                        .create_parents = true}};
  return join;
}

model::Transaction Keep(const Place& place, const model::NodeBytes& data) {
  return {.compares = IsUnchanged(place),
          .then_operations = {model::Set{.path = place.path, .data = data}}};
}

model::Transaction Leave(const Place& place) {
  return {.compares = IsUnchanged(place), .then_operations = {model::Delete{.path = place.path}}};
}

model::Transaction Release(const std::string& path, model::SessionId session) {
  model::Transaction release;
  release.compares = {OwnedBy(path, session)};
  release.then_operations = {model::Delete{.path = path}};
  // If the place does not exist, this Get makes the transaction fail with NO_NODE.
  release.else_operations = {model::Get{.path = path, .without_data = true}};
  return release;
}

model::Error ReleasedError(const std::string& path, const model::Reply& reply) {
  if (reply.error.reason == Reason::kNoNode) return {};
  if (!reply.ok()) return reply.error;
  const auto* result = std::get_if<model::TransactionResult>(&reply.result);
  CHECK(result != nullptr);
  if (result->compared_true) return {};
  return {
      .reason = Reason::kPermissionDenied,
      .path = path,
      .detail = "this place in the queue belongs to another session, which alone can release it"};
}

// --- Listing ----------------------------------------------------------------------------------

Listing::Listing(std::string name, Data data) : name_(std::move(name)), data_(data) {}

Listing Listing::WithContenders(std::string name) {
  Listing listing(std::move(name));
  listing.with_contenders_ = true;
  return listing;
}

model::List Listing::NextPage() const {
  model::List list{.path = name_,
                   .page_size = model::kListPageMax,
                   .after = after_,
                   .prefix = std::string(with_contenders_ ? "" : kPlacePrefix),
                   .with_stat = true,
                   .with_data = data_ == Data::kOfFirst && !with_contenders_,
                   .first_page = first_page_};
  if (leases_ == Leases::kReading) list.path = model::JoinPath(name_, kLeasesName);
  if (reads_head_) {
    list.path = model::ParentPath(places_.front().path);
    list.page_size = 1;
    list.prefix = model::LastName(places_.front().path);
    list.with_data = true;
  }
  return list;
}

bool Listing::IsError(const model::Reply& reply) {
  return !reply.ok() && reply.error.reason != Reason::kNoNode &&
         reply.error.reason != Reason::kCompacted;
}

bool Listing::Add(model::Reply reply) {
  CHECK(!IsError(reply));
  if (reply.error.reason == Reason::kCompacted) {
    Restart();
    leases_ = Leases::kNone;
    return false;
  }
  if (reply.error.reason == Reason::kNoNode) {
    if (leases_ != Leases::kReading) Restart();
    after_.clear();
    first_page_.reset();
    return EndPages();
  }
  auto* page = std::get_if<model::ListResult>(&reply.result);
  CHECK(page != nullptr);
  if (reads_head_) return AddHead(page);
  if (with_contenders_) AddContenders(*page);
  const bool only_contenders = with_contenders_ && data_ == Data::kOfFirst;
  if (leases_ != Leases::kReading && !only_contenders) AddPlaces(page);
  after_ = std::move(page->next_after);
  if (!first_page_) first_page_ = {reply.revision, page->parent};
  if (!after_.empty()) return false;
  first_page_.reset();
  if (leases_ == Leases::kFound) {
    leases_ = Leases::kReading;
    return false;
  }
  if (data_ != Data::kNone && !with_contenders_ &&
      std::cmp_greater(page->parent.children_count, places_.size())) {
    // List the places again, together with the contenders. If the two came from different listings,
    // a new contender could seem to be ahead of an older place that the first listing did not have
    // yet.
    if (data_ == Data::kOfHead) places_.clear();
    with_contenders_ = true;
    return false;
  }
  return EndPages();
}

bool Listing::EndPages() {
  leases_ = Leases::kNone;
  if (data_ == Data::kOfHead && HasContenderAtHead()) {
    Contender head = *std::exchange(oldest_contender_, std::nullopt);
    places_ = {{.session = head.session, .path = std::move(head.path), .token = head.created}};
  }
  reads_head_ = data_ == Data::kOfHead && !places_.empty();
  return !reads_head_;
}

bool Listing::HasContenderAtHead() const {
  return oldest_contender_ &&
         (places_.empty() || oldest_contender_->created <= places_.front().token);
}

model::Error Listing::CheckNoContender() const {
  if (!HasContenderAtHead()) return {};
  return {
      .reason = Reason::kInvalidArgument,
      .path = name_,
      .detail = absl::StrCat(
          "a ZooKeeper client's recipe, such as one of Curator or kazoo, uses this path (",
          oldest_contender_->path, "), and is first in its queue: ask that recipe who holds it"),
      .foreign_recipe = true};
}

model::Error Listing::CheckNoneHidden() const {
  if (hidden_place_.empty()) return {};
  return {.reason = Reason::kPermissionDenied,
          .path = hidden_place_,
          .detail =
              "the caller may not read this place, so it cannot be told who is first in the "
              "queue: give it READ on the queue's node and all its children"};
}

void Listing::Restart() {
  after_.clear();
  first_page_.reset();
  hidden_place_.clear();
  places_.clear();
  held_bytes_ = 0;
  oldest_contender_.reset();
  if (data_ != Data::kNone) with_contenders_ = false;
  reads_head_ = false;
}

void Listing::AddContenders(const model::ListResult& page) {
  const std::string parent = NextPage().path;
  for (const model::ListResult::Child& child : page.children) {
    if (!child.stat) continue;
    if (leases_ == Leases::kNone && child.name == kLeasesName) leases_ = Leases::kFound;
    if (oldest_contender_ && oldest_contender_->created <= child.stat->create_revision) continue;
    std::string path = model::JoinPath(parent, child.name);
    const model::SessionId owner = child.stat->ephemeral_owner;
    std::optional<std::string_view> queue = model::QueueOfContender(path, static_cast<bool>(owner));
    if (!queue && child.is_numbered_by_zookeeper_client) queue = parent;
    if (queue == name_) {
      oldest_contender_ = Contender{std::move(path), child.stat->create_revision, owner};
    }
  }
}

void Listing::AddPlaces(model::ListResult* page) {
  for (model::ListResult::Child& child : page->children) {
    if (!child.name.starts_with(kPlacePrefix)) continue;
    if (!child.stat && IsPlaceName(child.name)) hidden_place_ = model::JoinPath(name_, child.name);
    // Nodes that are not ephemeral are not places, whatever their names.
    if (!child.stat || !child.stat->ephemeral_owner) continue;
    places_.push_back({.session = child.stat->ephemeral_owner,
                       .path = model::JoinPath(name_, child.name),
                       .token = child.stat->create_revision,
                       .version = child.stat->version,
                       .since = child.stat->ctime,
                       .data_bytes = static_cast<size_t>(child.stat->data_length),
                       .data = child.data.Copy(),
                       .mode = ModeOfPlace(child.name)});
    held_bytes_ += model::DataBytes(places_.back().data);
  }
  if (page->next_after.empty() || held_bytes_ > kHeldBytesMax) SortAndDrop();
}

// Returns false if the place has been given up in the meantime: the next page is then the first.
bool Listing::AddHead(model::ListResult* page) {
  Place& head = places_.front();
  if (page->children.empty() || !page->children[0].stat ||
      page->children[0].stat->create_revision != head.token) {
    Restart();
    return false;
  }
  head.data = page->children[0].data.Copy();
  reads_head_ = false;
  return true;
}

// Places on later pages can only push a place back, so data that is over the limit stays so.
void Listing::SortAndDrop() {
  std::sort(places_.begin(), places_.end(),
            [](const Place& a, const Place& b) { return a.token < b.token; });
  size_t bytes = 0;
  for (size_t i = 1; i < places_.size(); ++i) {
    bytes += places_[i].data_bytes;
    if (bytes > model::kPlacesShownBytesMax) places_[i].data.reset();
  }
  held_bytes_ = std::min(bytes, model::kPlacesShownBytesMax);
}

std::vector<Place> Listing::TakePlaces() {
  for (Place& place : places_)
    place.is_behind_contender = oldest_contender_ && oldest_contender_->created <= place.token;
  return std::exchange(places_, {});
}

}  // namespace pando::recipe
