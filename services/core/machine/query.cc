// Reads, answered from memory at the applied revision.
#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "acl/permission.h"
#include "acl/scheme.h"
#include "base/check.h"
#include "base/overloaded.h"
#include "machine/execution.h"
#include "machine/gate.h"
#include "machine/inspection.h"
#include "machine/later_page.h"
#include "machine/machine.h"
#include "machine/stand_ins.h"
#include "model/limits.h"
#include "model/mutant.h"
#include "model/path.h"
#include "model/usage.h"
#include "model/zookeeper.h"
#include "tree/walk.h"

namespace pando::machine {
namespace {

using model::Error;
using model::Reason;
using model::Reply;

struct Found {
  const tree::Node* node = nullptr;
  Error error;
};

// Finds the node that a query is about and checks that the caller may read it.
template <class Body>
Found Find(const State& state, const Permissions& permissions, const Body& body) {
  Found found;
  found.node = state.tree().Find(body.path);
  if (found.node == nullptr) {
    found.error = NoNodeOrInvalidPath(state, body.path);
  } else {
    found.error = permissions.Check(acl::Needs(body), body.path, *found.node);
  }
  return found;
}

bool MayRead(const Permissions& permissions, const tree::Node& node) {
  return permissions.Allow(Traits<model::Get>::kNeed.permissions, node);
}

// REQUIRES: the caller may enter `parent`. A child whose path is too long for a namespace is in the
// same one, which spares a copy of that path for each child.
bool MayEnterChild(const Permissions& permissions, std::string_view parent,
                   const tree::Node& child) {
  return parent.size() >= model::kRootBytesMax ||
         permissions.MayEnter(model::JoinPath(parent, child.name()));
}

Reply Answer(const State&, const Permissions&, const model::GetRevision&) { return {}; }

Reply Answer(const State& state, const Permissions& permissions, const model::Get& get) {
  Reply reply = Reply::With<model::OperationResult>();
  Error error =
      ReadNode(state, permissions, get, std::get_if<model::OperationResult>(&reply.result));
  if (!error.ok()) reply = Reply::Failure(std::move(error));
  return reply;
}

Reply Answer(const State& state, const Permissions& permissions, const model::GetAcl& get) {
  Found found = Find(state, permissions, get);
  if (!found.error.ok()) return Reply::Failure(std::move(found.error));
  model::Acl acl = acl::RedactAcl(permissions.identities(), *state.AclOf(found.node->acl()));
  Reply reply;
  reply.result = model::AclResult{std::move(acl), found.node->stat()};
  return reply;
}

// Each name is in the memory of its own node, and so a cache miss. This lets the misses of a list's
// first names overlap. More of them would push each other out of the cache.
[[gnu::flatten]] void PrefetchNames(const tree::Children& children,
                                    tree::Children::const_iterator child, size_t count) {
  constexpr size_t kNamesMax = 2'000;
  const auto end = children.end();
  for (count = std::min(count, kNamesMax); count > 0 && child != end; --count, ++child) {
    __builtin_prefetch(child->node);
  }
}

// Calls `add` with each child of the page, and returns the name after which the next page begins. A
// page ends when it reaches its limit of children or of bytes, but holds at least one child.
[[gnu::flatten]] std::string VisitPage(const tree::Children& children, const model::List& list,
                                       const auto& add) {
  const size_t page = PageSizeOf(list);
  auto child = list.after < list.prefix ? children.lower_bound(list.prefix)
                                        : children.upper_bound(list.after);
  if (list.prefix.empty()) PrefetchNames(children, child, page);
  const size_t stat_bytes = list.with_stat ? sizeof(model::Stat) : 0;
  size_t count = 0;
  size_t bytes = 0;
  std::string_view last;
  for (const auto end = children.end(); child != end; ++child, ++count) {
    const tree::Node& node = *child->node;
    if (!list.prefix.empty() && !node.name().starts_with(list.prefix)) break;
    bytes += node.name().size() + stat_bytes + (list.with_data ? node.data_bytes() : 0);
    if (count == page || (count > 0 && bytes > model::kListPageBytesMax)) return std::string(last);
    add(node);
    last = node.name();
  }
  return {};
}

// READ on the parent shows all names; stat and data of a child require READ on that child.
model::ListResult::Child RowOf(const State& state, const Permissions& permissions,
                               const model::List& list, const tree::Node& parent,
                               const tree::Node& node) {
  model::ListResult::Child row{.name = std::string(node.name())};
  if (!MayRead(permissions, node) ||
      (!state.namespaces()->empty() && !MayEnterChild(permissions, list.path, node))) {
    row.is_refused = list.needs_every_child;
    return row;
  }
  const codec::NodeRecord record = node.record();
  if (list.with_stat) {
    row.stat = node.stat(record);
    row.is_numbered_by_zookeeper_client =
        record.owner && IsNumberedByZooKeeperClient(state, parent, node);
  }
  if (list.with_data) row.data = node.ShareData(record);
  return row;
}

// Returns `reply`, or the error of its first refused child.
Reply UnlessRefused(const model::List& list, Reply reply) {
  const auto* page = std::get_if<model::ListResult>(&reply.result);
  if (page == nullptr || !list.needs_every_child) return reply;
  const auto child = std::ranges::find_if(page->children, &model::ListResult::Child::is_refused);
  if (child == page->children.end()) return reply;
  return Reply::Failure({.reason = Reason::kPermissionDenied,
                         .path = model::JoinPath(list.path, child->name),
                         .detail = "the caller may not read this child's data: list without data"});
}

Reply Answer(const State& state, const Permissions& permissions, const model::List& list) {
  Found found = Find(state, permissions, list);
  if (!found.error.ok()) return Reply::Failure(std::move(found.error));
  const tree::Directory* directory = found.node->directory();
  if (!list.with_stat && !list.with_data) {
    const auto fill = [&](model::NamesResult* page) {
      const tree::Children& children = directory->children();
      if (!children.empty() && list.prefix.empty()) {
        const size_t count = std::min(children.size(), PageSizeOf(list));
        const size_t bytes = children.name_bytes() * count / children.size();
        page->names.Reserve(count, std::min(bytes, model::kListPageBytesMax));
      }
      page->next_after =
          VisitPage(children, list, [&](const tree::Node& node) { page->names.Add(node.name()); });
    };
    return {.result = state.shared_lists().Answer(list, *found.node, fill)};
  }
  model::ListResult result{.parent = found.node->stat()};
  if (directory == nullptr) return {.result = std::move(result)};
  result.next_after = VisitPage(directory->children(), list, [&](const tree::Node& node) {
    result.children.push_back(RowOf(state, permissions, list, *found.node, node));
  });
  return UnlessRefused(list, {.result = std::move(result)});
}

// See later_page.h. `changes` is as for Machine::LaterPage.
Reply AnswerLaterPage(const State& state, const Permissions& permissions, const model::List& list,
                      const Machine::ChangesSince& changes) {
  Found found = Find(state, permissions, list);
  if (!found.error.ok()) return Reply::Failure(std::move(found.error));
  const model::Stat now = found.node->stat();
  const model::Stat& then = list.first_page->parent;
  if (now.create_revision != then.create_revision) return Reply::Failure(ListChanged(list));
  const bool has_same_names = now.children_revision == then.children_revision;
  if (has_same_names && !list.with_stat && !list.with_data) return Answer(state, permissions, list);
  model::List with_stat = list;
  with_stat.with_stat = true;
  if (const std::optional<std::vector<const model::ChangeBatch*>> batches = changes()) {
    const auto row_of = [&](const tree::Node& child) {
      return RowOf(state, permissions, with_stat, *found.node, child);
    };
    return UnlessRefused(list, RewindPage(state, permissions, list, *found.node, row_of, *batches));
  }
  if (!has_same_names) return Reply::Failure(ListChanged(list));
  Reply reply = Answer(state, permissions, with_stat);
  if (!reply.ok()) return reply;
  auto& page = std::get<model::ListResult>(reply.result);
  if (!IsUnchangedSince(page, list.first_page->revision)) return Reply::Failure(ListChanged(list));
  for (model::ListResult::Child& child : page.children) {
    if (!list.with_stat) child.stat.reset();
  }
  return reply;
}

// Omits each node that the caller may not read, but not what is below it: a walk shows the same
// nodes as a watch of the subtree.
class Walker {
 public:
  Walker(const State& state, const Permissions& permissions, const model::Walk& walk)
      : state_(state), permissions_(permissions), walk_(walk) {}

  // Returns false if the subtree is too large to be read in one turn of the core.
  bool Run(const tree::Node& top) {
    return tree::Walk(top, walk_.path, [&](const auto&... visited) { return Visit(visited...); });
  }
  model::WalkResult TakeResult() { return std::move(result_); }

 private:
  tree::Step Visit(const tree::Node& node, const std::string& path, size_t depth) {
    if (++visited_ > model::kWalkInTurnNodesMax) return tree::Step::kStop;
    if (!permissions_.MayEnter(path)) return tree::Step::kSkipChildren;
    if (MayRead(permissions_, node)) Add(node, path);
    if (bytes_ > model::kWalkInTurnBytesMax) return tree::Step::kStop;
    const bool deepest = walk_.max_depth != 0 && depth == walk_.max_depth;
    return deepest ? tree::Step::kSkipChildren : tree::Step::kDescend;
  }
  void Add(const tree::Node& node, const std::string& path) {
    const codec::NodeRecord record = node.record();
    model::WalkResult::Node row{
        .path = path, .stat = node.stat(record), .kind = record.kind, .ttl_ms = record.ttl_ms};
    if (!walk_.without_data && record.data) row.data = std::string(*record.data);
    if (walk_.with_acl)
      row.acl = acl::RedactAcl(permissions_.identities(), *state_.AclOf(record.acl));
    bytes_ += sizeof row + path.size() + model::DataBytes(row.data) + acl::BytesOf(row.acl);
    result_.nodes.push_back(std::move(row));
  }

  const State& state_;
  const Permissions& permissions_;
  const model::Walk& walk_;
  model::WalkResult result_;
  size_t visited_ = 0;
  size_t bytes_ = 0;
};

Reply Answer(const State& state, const Permissions& permissions, const model::Walk& walk) {
  Found found = Find(state, permissions, walk);
  const bool hidden = found.error.reason == Reason::kPermissionDenied;
  if (!found.error.ok() && !hidden) return Reply::Failure(std::move(found.error));
  Walker walker(state, permissions, walk);
  if (!walker.Run(*found.node)) {
    return Reply::Failure({.reason = Reason::kTooLarge,
                           .path = walk.path,
                           .detail = "the subtree is too large for one answer"});
  }
  Reply reply;
  model::WalkResult result = walker.TakeResult();
  if (result.nodes.empty()) return Reply::Failure(std::move(found.error));
  reply.result = std::move(result);
  return reply;
}

Reply Answer(const State& state, const Permissions&, const model::ListSessions&) {
  model::SessionsResult result;
  for (const auto& [id, session] : state.sessions()) {
    result.sessions.push_back({.session = id,
                               .timeout_ms = session.record.timeout_ms,
                               .ephemerals = static_cast<int64_t>(session.ephemerals.size()),
                               .kept_replies = static_cast<int64_t>(session.kept.size()),
                               .attachment = session.record.attachment});
  }
  Reply reply;
  reply.result = std::move(result);
  return reply;
}

bool Wants(model::ListNames::Only only, const tree::Node& node) {
  if (only == model::ListNames::Only::kAll) return true;
  const bool ephemeral = node.record().kind == model::NodeKind::kEphemeral;
  return ephemeral == (only == model::ListNames::Only::kEphemeral);
}

Reply ListWithDetails(const Permissions& permissions, const model::ListNames& list,
                      const tree::Node& parent) {
  model::ListResult result{.parent = parent.stat()};
  if (parent.directory() == nullptr) return {.result = std::move(result)};
  uint64_t data_bytes = 0;
  for (const tree::ChildRef& child : parent.directory()->children()) {
    const tree::Node& node = *child.node;
    if (!Wants(list.only, node)) continue;
    if (!MayRead(permissions, node) || !MayEnterChild(permissions, list.path, node)) {
      return Reply::Failure({.reason = Reason::kPermissionDenied,
                             .path = model::JoinPath(list.path, node.name()),
                             .detail = "the caller may not read this child"});
    }
    model::ListResult::Child& row = result.children.emplace_back();
    row.name = node.name();
    if (list.with_stat) row.stat = node.stat();
    if (list.with_data) row.data = node.data_bytes() == 0 ? "" : node.ShareData(node.record());
    data_bytes += model::DataBytes(row.data.view());
    if (data_bytes > list.data_bytes_max) {
      return Reply::Failure({.reason = Reason::kTooLarge,
                             .path = list.path,
                             .detail = "the children have too much data for one answer",
                             .limit = model::LimitKind::kReplySize});
    }
  }
  return {.result = std::move(result)};
}

void AddAllButPlaces(const model::ListNames& list, const tree::Children& children,
                     model::NamesResult* result) {
  for (const tree::ChildRef& child : children) {
    const tree::Node& node = *child.node;
    if (Wants(list.only, node) && !IsPlace(node)) result->names.Add(node.name());
  }
}

Reply Answer(const State& state, const Permissions& permissions, const model::ListNames& list) {
  Found found = Find(state, permissions, list);
  if (!found.error.ok()) return Reply::Failure(std::move(found.error));
  if (list.with_stat || list.with_data) return ListWithDetails(permissions, list, *found.node);
  const auto fill = [&](model::NamesResult* result) {
    const tree::Children& children = found.node->directory()->children();
    PrefetchNames(children, children.begin(), children.size());
    if (list.only == model::ListNames::Only::kAll) {
      result->names.Reserve(children.size(), children.name_bytes());
    }
    if (HidesPlaces(state, *found.node)) return AddAllButPlaces(list, children, result);
    for (const tree::ChildRef& child : children) {
      if (Wants(list.only, *child.node)) result->names.Add(child.node->name());
    }
  };
  return {.result = state.shared_lists().Answer(list, *found.node, fill)};
}

Reply Answer(const State& state, const Permissions& permissions,
             const model::CountDescendants& count) {
  Found found = Find(state, permissions, count);
  if (!found.error.ok()) return Reply::Failure(std::move(found.error));
  model::CountResult result{.nodes = found.node->usage().nodes - 1};
  for (const model::Namespace* space : state.namespaces()->Within(count.path)) {
    if (permissions.MayEnter(space->path)) continue;
    for (const std::string& top : {space->path, model::kQuotaPath + space->path}) {
      const int64_t nodes = state.tree().UsageOf(top).nodes;
      if (nodes > 0 && model::IsWithin(top, count.path)) result.nodes -= nodes - 1;
    }
  }
  return {.result = result};
}

Reply Answer(const State& state, const Permissions& permissions,
             const model::ListEphemerals& list) {
  model::NamesResult result;
  if (const session::Session* session = state.FindSession(list.session)) {
    for (auto path = session->ephemerals.lower_bound(list.prefix);
         path != session->ephemerals.end() && absl::StartsWith(*path, list.prefix); ++path) {
      if (permissions.MayEnter(*path)) result.names.Add(*path);
    }
  }
  Reply reply;
  reply.result = std::move(result);
  return reply;
}

Reply Answer(const State& state, const Permissions& permissions, const model::GetStats& get) {
  model::StatsResult result;
  for (const std::string& path : get.paths) {
    std::optional<model::Stat>& stat = result.stats.emplace_back();
    if (!CheckPath(state, path).ok()) continue;
    const bool enters = permissions.MayEnter(path);
    const tree::Node* node = enters ? state.tree().Find(path) : nullptr;
    if (node != nullptr) stat = node->stat();
    if (!enters || (node != nullptr && !MayRead(permissions, *node))) {
      result.hidden.push_back(result.stats.size() - 1);
    }
  }
  Reply reply;
  reply.result = std::move(result);
  return reply;
}

Reply Answer(const State& state, const Permissions& permissions,
             const model::ListNamespaces& list) {
  return Inspect(state, permissions, list);
}

model::ManyResult::Part AsPart(Reply&& reply) {
  if (!reply.ok()) return std::move(reply.error);
  if (auto* names = std::get_if<model::NamesResult>(&reply.result)) return std::move(*names);
  if (auto* list = std::get_if<model::ListResult>(&reply.result)) return std::move(*list);
  return std::get<model::OperationResult>(std::move(reply.result));
}

}  // namespace

// Each read passes the gate of its own namespace.
Reply Machine::AnswerEach(const model::Query& query, const model::ReadMany& many) const {
  model::Query one{.identities = query.identities, .session = query.session};
  model::ManyResult result;
  for (const auto& read : many.reads) {
    std::visit([&one](const auto& body) { one.body = body; }, read);
    Reply reply = Query(one);
    result.bytes += model::BytesOf(reply);
    if (result.bytes > many.bytes_max) {
      return Reply::Failure({.reason = Reason::kTooLarge,
                             .detail = "the results are too large for one answer",
                             .limit = model::LimitKind::kReplySize});
    }
    result.parts.push_back(AsPart(std::move(reply)));
  }
  return {.result = std::move(result)};
}

Reply Machine::Query(const model::Query& query) const {
  if (!namespaces()->empty() && !std::holds_alternative<model::ReadMany>(query.body)) {
    const model::Namespace* space = std::visit(
        [this](const auto& body) { return machine::NamespaceOf(*namespaces(), body); }, query.body);
    if (space != nullptr) {
      Error error = CheckEntry(*space, query.session, query.identities);
      if (!error.ok()) return {.revision = applied_, .error = std::move(error)};
    }
  }
  return AnswerQuery(query);
}

Reply Machine::LaterPage(const model::Query& query, ChangesSince changes) const {
  if (Is(model::Mutant::kPageOfLaterRevision)) return Query(query);
  const auto& list = std::get<model::List>(query.body);
  if (const model::Namespace* space = machine::NamespaceOf(*namespaces(), list)) {
    Error error = CheckEntry(*space, query.session, query.identities);
    if (!error.ok()) return {.revision = applied_, .error = std::move(error)};
  }
  Reply reply = AnswerLaterPage(state_, Permissions(state_, query.identities), list, changes);
  reply.revision = applied_;
  const model::Stat& parent = list.first_page->parent;
  if (auto* names = std::get_if<model::NamesResult>(&reply.result)) names->parent = parent;
  if (auto* rows = std::get_if<model::ListResult>(&reply.result)) rows->parent = parent;
  return reply;
}

Reply Machine::AnswerQuery(const model::Query& query) const {
  const Permissions permissions(state_, query.identities);
  Reply reply = std::visit(
      base::Overloaded{
          [&](const model::ReadMany& many) { return AnswerEach(query, many); },
          [&](const model::InspectSessions& inspect) { return Inspect(state_, applied_, inspect); },
          [&](const auto& body) { return Answer(state_, permissions, body); }},
      query.body);
  reply.revision = applied_;
  return reply;
}

std::optional<model::Stat> Machine::StatOf(std::string_view path) const {
  const tree::Node* node = state_.tree().Find(path);
  return node == nullptr ? std::nullopt : std::optional<model::Stat>(node->stat());
}

const model::Acl* Machine::AclOf(std::string_view path) const {
  const tree::Node* node = state_.tree().Find(path);
  return node == nullptr ? nullptr : state_.AclOf(node->acl()).get();
}

bool Machine::MayRead(const std::vector<model::Identity>& identities, std::string_view path) const {
  const tree::Node* node = state_.tree().Find(path);
  const Permissions permissions(state_, identities);
  return node != nullptr && permissions.MayEnter(path) && machine::MayRead(permissions, *node);
}

}  // namespace pando::machine
