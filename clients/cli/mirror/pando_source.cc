#include "cli/mirror/pando_source.h"

#include <utility>

#include "base/status.h"
#include "cli/connection/server_error.h"
#include "cli/output/acl_text.h"
#include "cli/output/output.h"
#include "cli/subtree/namespaces.h"
#include "cli/subtree/walk_entry.h"

namespace pando::cli {
namespace {

constexpr int kPageSize = 10'000;

}  // namespace

PandoSource::PandoSource(ConnectionOptions options, std::string top, bool no_namespaces,
                         Doorbell* bell)
    : top_(std::move(top)),
      no_namespaces_(no_namespaces),
      bell_(*bell),
      reads_(options),
      watch_(std::move(options)) {}

absl::Status PandoSource::Watch() {
  const absl::StatusOr<client::internal::Sessionless*> streams = watch_.Client();
  if (!streams.ok()) return streams.status();
  v1::WatchRequest request;
  v1::WatchTarget& target = *request.add_targets();
  target.set_path(top_);
  target.set_kind(v1::WATCH_KIND_SUBTREE);
  const auto take = [this](const v1::WatchResponse& message) {
    const std::lock_guard lock(mutex_);
    for (const v1::WatchEvent& event : message.events()) {
      changed_.push_back(event.path());
      revision_ = event.revision();
    }
    progress_ = message.progress_revision();
    in_place_ = true;
    advanced_.notify_one();
    bell_.Ring();
    return absl::OkStatus();
  };
  (*streams)->Watch(std::move(request), {.on_message = take}, [this](const absl::Status& why) {
    if (client::ReasonOf(why) == client::Reason::kClosed) return;
    const std::lock_guard lock(mutex_);
    ended_ = watch_.Failure(why);
    advanced_.notify_one();
    bell_.Ring();
  });
  return absl::OkStatus();
}

absl::StatusOr<bool> PandoSource::Exchange(Mirror* mirror) {
  if (!std::exchange(watching_, true)) PANDO_RETURN_IF_ERROR(Watch());
  paused_ = false;
  const bool any = TakeChanges(mirror);
  {
    const std::lock_guard lock(mutex_);
    PANDO_RETURN_IF_ERROR(ended_);
  }
  if (!AskNext(mirror)) return any;
  PANDO_RETURN_IF_ERROR(pipeline_.Run([&] { return AskNext(mirror); }));
  // The target gets what was read only after this, so a new namespace is noticed in time.
  if (!no_namespaces_) PANDO_RETURN_IF_ERROR(CheckHasNoNamespace());
  return true;
}

absl::Status PandoSource::CheckHasNoNamespace() {
  const absl::StatusOr<subtree::Origin> origin = subtree::ReadOrigin(&reads_, top_);
  if (!origin.ok() || origin->namespaces.empty()) return origin.status();
  return absl::FailedPreconditionError(
      "the ZooKeeper protocol has no namespaces, so outsiders would get into the copy of " +
      origin->namespaces.front().space.path +
      "; use `pando cp -r` for another Pando, or --no-namespaces to leave the nodes to their ACLs");
}

bool PandoSource::TakeChanges(Mirror* mirror) {
  std::vector<std::string> changed;
  {
    const std::lock_guard lock(mutex_);
    if (!in_place_) return false;
    changed.swap(changed_);
    told_ = progress_;
    reads_.Advance(revision_);
  }
  if (!std::exchange(connected_, true)) mirror->Connected();
  for (const std::string& path : changed) mirror->Changed(path);
  return !changed.empty();
}

absl::Status PandoSource::CatchUp(int64_t revision, Mirror* mirror) {
  if (revision <= told_) return absl::OkStatus();
  {
    std::unique_lock lock(mutex_);
    advanced_.wait(lock, [&] { return progress_ >= revision || !ended_.ok(); });
    PANDO_RETURN_IF_ERROR(ended_);
  }
  TakeChanges(mirror);
  paused_ = true;
  return absl::OkStatus();
}

bool PandoSource::AskNext(Mirror* mirror) {
  const std::optional<Question> question = paused_ ? std::nullopt : mirror->NextQuestion();
  if (!question) return false;
  v1::PipelineOperation operation;
  if (question->kind == Question::Kind::kSync) {
    operation.mutable_sync();
  } else if (question->kind == Question::Kind::kChildren) {
    operation.mutable_list()->set_path(question->path);
    operation.mutable_list()->set_page_size(kPageSize);
  } else {
    operation.mutable_get()->set_path(question->path);
    operation.mutable_get()->set_without_data(question->kind != Question::Kind::kNode);
  }
  Ask(operation, *question, {}, mirror);
  if (question->kind == Question::Kind::kNode) {
    operation.mutable_get_acl()->set_path(question->path);
    Ask(std::move(operation), *question, {}, mirror);
  }
  return true;
}

void PandoSource::Ask(v1::PipelineOperation operation, const Question& question, Answer answer,
                      Mirror* mirror) {
  pipeline_.Send(std::move(operation), [this, question, answer = std::move(answer),
                                        mirror](const Pipeline::Answer& got) mutable {
    return TakeResult(got, question, std::move(answer), mirror);
  });
}

absl::Status PandoSource::TakeResult(const Pipeline::Answer& got, const Question& question,
                                     Answer answer, Mirror* mirror) {
  const v1::PipelineResult& result = got.result;
  if (result.has_error()) {
    const v1::Reason reason = result.error().reason();
    if (reason == v1::REASON_COMPACTED && !got.operation.list().page_token().empty()) {
      v1::PipelineOperation first = got.operation;
      first.mutable_list()->clear_page_token();
      Ask(std::move(first), question, {}, mirror);
      return absl::OkStatus();
    }
    if (reason != v1::REASON_NO_NODE && reason != v1::REASON_PERMISSION_DENIED) {
      return FinalStatus(ErrorOf(result.error()), /*is_write=*/false);
    }
    answer = {};
    answer.outcome =
        reason == v1::REASON_NO_NODE ? Answer::Outcome::kNoNode : Answer::Outcome::kDenied;
  } else if (result.has_get()) {
    answer.node = subtree::NodeOf(result.get().stat());
    answer.node.data = DataOf(result.get());
  } else if (result.has_get_acl()) {
    answer = std::move(node_);
    answer.node.acl = ToModel(result.get_acl().acl());
    answer.node.acl_version = result.get_acl().stat().acl_version();
  } else if (result.has_list()) {
    // The Stat of the first page counts. The next check finds changes made during the listing.
    if (answer.node.children_revision == 0) answer.node = subtree::NodeOf(result.list().stat());
    for (const v1::ListEntry& entry : result.list().entries()) answer.names.push_back(entry.name());
    if (!result.list().next_page_token().empty()) {
      v1::PipelineOperation next = got.operation;
      next.mutable_list()->set_page_token(result.list().next_page_token());
      Ask(std::move(next), question, std::move(answer), mirror);
      return absl::OkStatus();
    }
  }
  if (question.kind != Question::Kind::kNode || got.operation.has_get_acl()) {
    PANDO_RETURN_IF_ERROR(CatchUp(answer.node.children_revision, mirror));
    mirror->Answered(question, std::move(answer));
  } else {
    node_ = std::move(answer);
  }
  return absl::OkStatus();
}

}  // namespace pando::cli
