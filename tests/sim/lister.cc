#include "sim/lister.h"

#include <chrono>
#include <string_view>
#include <utility>
#include <variant>

#include "absl/strings/str_cat.h"
#include "model/path.h"

namespace pando::sim {
namespace {

bool DoesNotServe(const SimServer& server) {
  return server.running() && !std::string_view(server.replica().gauges().not_serving).empty();
}

}  // namespace

void Lister::Start() {
  if (stopping_) return;
  if (!next_.first_page) {
    next_ = {.path = "/", .page_size = 3, .with_data = rng_.Chance(500)};
    children_.clear();
  }
  server_ = context_->pick();
  told_while_not_serving_ = DoesNotServe(*server_) ? context_->acknowledged : model::Revision();
  io::RequestBatch batch{.sink = shared_from_this()};
  batch.requests.push_back(
      {.tag = ++tag_,
       .consistency = io::Consistency::kWhileServing,
       .deadline = context_->schedule->now() + std::chrono::milliseconds(200),
       .body = model::Query{.identities = {{"world", "anyone"}}, .body = next_}});
  server_->Post(std::move(batch));
  context_->schedule->After(std::chrono::milliseconds(rng_.Between(100, 500)),
                            [self = shared_from_this()] { self->Start(); });
}

void Lister::Deliver(std::vector<io::Completion> completions) {
  for (const io::Completion& completion : completions) {
    if (completion.tag != tag_) continue;
    if (completion.reply.ok()) OnPage(completion.reply);
    if (completion.reply.error.reason == model::Reason::kCompacted) next_.first_page.reset();
  }
}

void Lister::OnPage(const model::Reply& reply) {
  if (reply.revision < told_while_not_serving_ && DoesNotServe(*server_)) {
    FailInvariant(absl::StrCat("server ", server_->id().value(),
                               " does not serve, and shows the old revision ",
                               reply.revision.value()));
  }
  model::Stat parent;
  if (const auto* page = std::get_if<model::NamesResult>(&reply.result)) {
    page->names.ForEach([this](std::string_view name) { children_[model::JoinPath("/", name)]; });
    next_.after = page->next_after;
    parent = page->parent;
  } else {
    const auto& rows = std::get<model::ListResult>(reply.result);
    for (const model::ListResult::Child& child : rows.children) {
      children_[model::JoinPath("/", child.name)] = child.data.Copy();
    }
    next_.after = rows.next_after;
    parent = rows.parent;
  }
  if (!next_.first_page) next_.first_page = {reply.revision, parent};
  if (!next_.after.empty()) return;
  CheckList();
  next_.first_page.reset();
}

void Lister::CheckList() {
  const model::Revision revision = next_.first_page->revision;
  std::map<std::string, Register> expected;
  for (const auto& [path, data] : context_->truth->NodesAt(revision)) {
    if (model::ParentPath(path) == "/") expected[path] = next_.with_data ? data : Register();
  }
  if (children_ != expected) {
    FailInvariant(absl::StrCat("the pages of a list are not the state at revision ",
                               revision.value(), ", that of its first page"));
  }
}

}  // namespace pando::sim
