#include "replica/watches/initial_state.h"

#include <algorithm>
#include <map>
#include <string>
#include <utility>

#include "absl/container/btree_set.h"
#include "acl/membership.h"
#include "acl/permission.h"
#include "acl/read_filter.h"
#include "base/check.h"
#include "codec/record.h"
#include "model/limits.h"
#include "model/path.h"
#include "model/usage.h"

namespace pando::replica {
namespace {

using Kind = model::WatchTarget::Kind;
using Row = model::WalkResult::Node;

std::pair<std::string_view, Kind> KeyOf(const model::WatchTarget& target) {
  return {target.path, target.kind};
}

// A node may be covered by a target of each kind.
constexpr size_t kVisitsMax = 3 * model::kWalkInTurnNodesMax;

// All nodes are read with this identity. Covers() then checks the client's permissions.
const std::vector<model::Identity> kReader = {acl::kSuper};

// Returns the nodes of one target from memory, or nullopt if they are too many.
std::optional<std::vector<Row>> NodesOf(const machine::Machine& machine,
                                        const model::WatchTarget& target) {
  std::vector<Row> rows;
  switch (target.kind) {
    case Kind::kNode: {
      model::Reply reply = machine.Query({.identities = kReader, .body = model::Get{target.path}});
      auto* node = std::get_if<model::OperationResult>(&reply.result);
      if (node != nullptr) rows.push_back({target.path, node->data.Copy(), node->stat});
      return rows;
    }
    case Kind::kChildren: {
      model::Reply reply =
          machine.Query({.identities = kReader,
                         .body = model::List{.path = target.path,
                                             .page_size = model::kWalkInTurnNodesMax,
                                             .with_stat = true,
                                             .with_data = true}});
      auto* list = std::get_if<model::ListResult>(&reply.result);
      if (list == nullptr) return rows;
      if (!list->next_after.empty()) return std::nullopt;
      for (model::ListResult::Child& child : list->children) {
        rows.push_back({model::JoinPath(target.path, child.name), child.data.Copy(), *child.stat});
      }
      return rows;
    }
    case Kind::kSubtree: {
      model::Reply reply =
          machine.Query({.identities = kReader, .body = model::Walk{.path = target.path}});
      if (reply.error.reason == model::Reason::kTooLarge) return std::nullopt;
      auto* walk = std::get_if<model::WalkResult>(&reply.result);
      if (walk != nullptr) rows = std::move(walk->nodes);
      return rows;
    }
  }
  return rows;
}

size_t Weight(const Row& row) { return sizeof(Row) + row.path.size() + model::DataBytes(row.data); }

// Joins each node record with its directory, which follows it in the order of keys.
class Sink : public io::ScanSink {
 public:
  Sink(InitialState state, InitialState::Receiver receiver)
      : state_(std::move(state)), readable_(state_.identities()), receiver_(std::move(receiver)) {}

  io::TakeResult Take(model::Revision revision,
                      const std::vector<model::RecordWrite>& records) override {
    // The last node waits for its directory, which may be in the next chunk. node_ changes only
    // after a successful write, because refused records are offered again.
    std::optional<model::RecordWrite> node = node_;
    model::WalkResult part;
    for (const model::RecordWrite& record : records) {
      if (acl::IsAcl(record)) {
        CHECK(readable_.Add(record));
        continue;
      }
      const std::optional<codec::NodeName> name = codec::ParseNodeKey(record.key);
      CHECK(name);
      if (name->directory) {
        codec::DirectoryRecord directory;
        CHECK(codec::DecodeDirectory(*record.value, &directory));
        Add(node, &directory, &part);
        node.reset();
      } else {
        Add(node, nullptr, &part);
        node = record;
      }
    }
    // If these are the last records, Finish passes on `node` and cannot wait.
    const bool keeps_much = node && node->value->size() >= model::kLargeResponseBytes;
    if (keeps_much && !receiver_.has_room()) return io::TakeResult::kFull;
    if (!part.nodes.empty() && !receiver_.try_write(revision, std::move(part))) {
      return io::TakeResult::kFull;
    }
    node_ = std::move(node);
    return io::TakeResult::kAccepted;
  }

  void Finish(model::Revision revision, absl::Status status) override {
    if (!status.ok()) {
      receiver_.abort({.reason = status.code() == absl::StatusCode::kDeadlineExceeded
                                     ? model::Reason::kTimeout
                                     : model::Reason::kOverloaded,
                       .detail = std::string(status.message())});
      return;
    }
    // The scan may be of a later revision than that at which the watch was admitted.
    for (const model::WatchTarget& target : state_.targets()) {
      if (readable_.MayEnter(target.path)) continue;
      return receiver_.abort({.reason = model::Reason::kPermissionDenied,
                              .path = target.path,
                              .detail = "the caller is no longer a member of the namespace",
                              .about_namespace = true});
    }
    model::WalkResult rest;
    Add(node_, nullptr, &rest);
    if (!refused_child_.empty()) return receiver_.abort(model::HiddenChildError(refused_child_));
    receiver_.finish(revision, std::move(rest));
  }

 private:
  void Add(const std::optional<model::RecordWrite>& node, const codec::DirectoryRecord* directory,
           model::WalkResult* part) {
    if (!node) return;
    std::string path = codec::ParseNodeKey(node->key)->path();
    codec::NodeRecord record;
    CHECK(codec::DecodeNode(*node->value, &record));
    const bool readable = readable_.Find(record.acl, path) != nullptr;
    if (readable && state_.IsParent(path)) parents_.insert(path);
    const model::Stat stat = codec::StatOf(record, directory);
    const InitialState::Cover cover =
        state_.Covers(path, readable, parents_.contains(std::string(model::ParentPath(path))),
                      stat.ephemeral_owner);
    if (cover.is_refused && refused_child_.empty()) refused_child_ = path;
    if (!cover.covered || !refused_child_.empty()) return;
    Row row{.path = std::move(path)};
    if (cover.with_stat && readable_.MayEnter(row.path)) row.stat = stat;
    if (cover.with_data && record.data) row.data = std::string(*record.data);
    part->nodes.push_back(std::move(row));
  }

  const InitialState state_;
  acl::ReadFilter readable_;
  absl::btree_set<std::string> parents_;  // the readable ones among the parents of covered children
  const InitialState::Receiver receiver_;
  // Only the scan thread uses these two.
  std::optional<model::RecordWrite> node_;
  std::string refused_child_;
};

}  // namespace

InitialState::InitialState(std::vector<model::WatchTarget> targets,
                           std::vector<model::Identity> identities, model::SessionId session)
    : targets_(std::move(targets)), identities_(std::move(identities)), session_(session) {
  // Of equal targets, one that wants data comes first and stays.
  std::sort(targets_.begin(), targets_.end(), [](const auto& a, const auto& b) {
    return std::pair(KeyOf(a), b.with_data) < std::pair(KeyOf(b), a.with_data);
  });
  const auto same = [](const auto& a, const auto& b) { return KeyOf(a) == KeyOf(b); };
  targets_.erase(std::unique(targets_.begin(), targets_.end(), same), targets_.end());
}

std::optional<model::WalkResult> InitialState::FromMemory(const machine::Machine& machine) const {
  std::map<std::string, Row> rows;
  size_t bytes = 0;
  size_t visited = 0;  // includes nodes that are hidden from the client, or read twice
  for (const model::WatchTarget& target : targets_) {
    std::optional<std::vector<Row>> some = NodesOf(machine, target);
    if (!some) return std::nullopt;
    visited += some->size();
    if (visited > kVisitsMax) return std::nullopt;
    for (Row& row : *some) {
      const Cover cover = Covers(row.path, machine.MayRead(identities_, row.path),
                                 machine.MayRead(identities_, model::ParentPath(row.path)),
                                 row.stat.ephemeral_owner);
      if (!cover.covered) continue;
      if (cover.is_refused) return std::nullopt;  // The scan reports the error.
      if (!cover.with_data) row.data.reset();
      if (!cover.with_stat || !acl::MayEnter(*machine.namespaces(), row.path, identities_))
        row.stat = {};
      const size_t weight = Weight(row);
      std::string path = row.path;
      if (rows.try_emplace(std::move(path), std::move(row)).second) bytes += weight;
    }
    if (rows.size() > model::kWalkInTurnNodesMax || bytes > model::kWalkInTurnBytesMax) {
      return std::nullopt;
    }
  }
  model::WalkResult result;
  for (auto& [path, row] : rows) result.nodes.push_back(std::move(row));
  return result;
}

std::vector<io::Scan::Range> InitialState::Ranges() const {
  std::vector<codec::KeyRange> ranges = {codec::AclRange()};
  for (const model::WatchTarget& target : targets_) {
    if (target.kind != Kind::kSubtree) ranges.push_back(codec::NodeRange(target.path));
    if (target.kind == Kind::kChildren) ranges.push_back(codec::ChildrenRange(target.path));
    if (target.kind == Kind::kSubtree) {
      for (codec::KeyRange& range : codec::SubtreeRanges(target.path)) {
        ranges.push_back(std::move(range));
      }
    }
  }
  std::sort(ranges.begin(), ranges.end(),
            [](const auto& a, const auto& b) { return a.begin < b.begin; });
  std::vector<io::Scan::Range> merged;
  for (codec::KeyRange& range : ranges) {
    if (!merged.empty() && range.begin <= merged.back().end) {
      merged.back().end = std::max(merged.back().end, range.end);
    } else {
      merged.push_back({std::move(range.begin), std::move(range.end)});
    }
  }
  return merged;
}

std::shared_ptr<io::ScanSink> InitialState::MakeScanSink(Receiver receiver) const {
  return std::make_shared<Sink>(*this, std::move(receiver));
}

std::optional<bool> InitialState::Find(std::string_view path, Kind kind) const {
  const std::pair key(path, kind);
  const auto found = std::lower_bound(
      targets_.begin(), targets_.end(), key,
      [](const model::WatchTarget& target, const auto& wanted) { return KeyOf(target) < wanted; });
  if (found == targets_.end() || KeyOf(*found) != key) return std::nullopt;
  return found->with_data;
}

bool InitialState::IsParent(std::string_view path) const {
  return Find(path, Kind::kChildren).has_value();
}

InitialState::Cover InitialState::Covers(std::string_view path, bool readable, bool parent_readable,
                                         model::SessionId owner) const {
  Cover cover;
  const auto add = [&](std::optional<bool> with_data) {
    cover.covered = cover.covered || with_data.has_value();
    cover.with_data = cover.with_data || (with_data.value_or(false) && readable);
  };
  if (parent_readable && path != "/") {
    const std::optional<bool> with_data = Find(model::ParentPath(path), Kind::kChildren);
    add(with_data);
    cover.is_refused = with_data.value_or(false) && !readable;
  }
  const bool is_own = owner && owner == session_;
  cover.with_stat = readable || is_own;
  if (readable || is_own) add(Find(path, Kind::kNode));
  if (is_own) add(Find(path, Kind::kSubtree));
  if (!readable) return cover;
  for (std::string_view above = path; above != "/"; above = model::ParentPath(above)) {
    add(Find(above, Kind::kSubtree));
  }
  add(Find("/", Kind::kSubtree));
  return cover;
}

}  // namespace pando::replica
