#include "cli/mirror/pando_source.h"

#include <utility>

#include "base/check.h"
#include "base/status.h"
#include "cli/connection/pipeline.h"
#include "cli/connection/server_error.h"
#include "cli/output/acl_text.h"
#include "cli/output/output.h"
#include "cli/subtree/namespaces.h"

namespace pando::cli {
namespace {

constexpr int kPageSize = 10'000;

void PutStat(const v1::Stat& stat, Answer* answer) {
  answer->version = {stat.create_revision(), stat.modify_revision(), stat.acl_version()};
  answer->children_changed = stat.children_revision();
  answer->children_count = stat.children_count();
  answer->counters = CountersOf(stat);
  answer->ephemeral = stat.ephemeral_owner() != 0;
}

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
  // Opens a stream only if there is an operation.
  std::optional<v1::PipelineOperation> first = NextOperation(mirror);
  if (!first) return any;
  PipelineTraffic traffic;
  traffic.reads = true;
  traffic.next = [&] { return first ? std::exchange(first, std::nullopt) : NextOperation(mirror); };
  traffic.on_result = [&](const v1::PipelineOperation& operation,
                          const v1::PipelineResult& result) {
    return TakeResult(operation, result, mirror);
  };
  PANDO_RETURN_IF_ERROR(RunPipeline(&reads_, traffic));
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
    v1::ResponseHeader seen;
    seen.set_revision(revision_);
    reads_.OnResponseHeader(seen);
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

std::optional<v1::PipelineOperation> PandoSource::NextOperation(Mirror* mirror) {
  if (follow_ups_.empty()) {
    if (paused_) return std::nullopt;
    const std::optional<Question> question = mirror->NextQuestion();
    if (!question) return std::nullopt;
    const auto add = [&](bool last) -> v1::PipelineOperation& {
      waiting_.push_back({*question, {}, last});
      return follow_ups_.emplace_back();
    };
    switch (question->kind) {
      case Question::Kind::kStat:
      case Question::Kind::kCounter: {
        v1::GetRequest& get = *add(true).mutable_get();
        get.set_path(question->path);
        get.set_without_data(true);
        break;
      }
      case Question::Kind::kNode:
        add(false).mutable_get()->set_path(question->path);
        add(true).mutable_get_acl()->set_path(question->path);
        break;
      case Question::Kind::kChildren: {
        v1::ListRequest& list = *add(true).mutable_list();
        list.set_path(question->path);
        list.set_page_size(kPageSize);
        break;
      }
      case Question::Kind::kSync:
        add(true).mutable_sync();
        break;
    }
  }
  v1::PipelineOperation operation = std::move(follow_ups_.front());
  follow_ups_.pop_front();
  sent_.push_back(std::move(waiting_.front()));
  waiting_.pop_front();
  return operation;
}

absl::Status PandoSource::TakeResult(const v1::PipelineOperation& operation,
                                     const v1::PipelineResult& result, Mirror* mirror) {
  CHECK(!sent_.empty());
  Pending pending = std::move(sent_.front());
  sent_.pop_front();
  Answer& answer = pending.answer;
  if (result.has_error()) {
    const v1::Reason reason = result.error().reason();
    if (reason != v1::REASON_NO_NODE && reason != v1::REASON_PERMISSION_DENIED) {
      return FinalStatus(ErrorOf(result.error()), /*is_write=*/false);
    }
    answer = {};
    answer.outcome =
        reason == v1::REASON_NO_NODE ? Answer::Outcome::kNoNode : Answer::Outcome::kDenied;
  } else if (result.has_get()) {
    answer.data = DataOf(result.get());
    PutStat(result.get().stat(), &answer);
  } else if (result.has_get_acl()) {
    answer = std::move(node_);
    answer.acl = ToModel(result.get_acl().acl());
    answer.version.acl = answer.counters.acl_version = result.get_acl().stat().acl_version();
  } else if (result.has_list()) {
    // The Stat of the first page counts. The next check finds changes made during the listing.
    if (answer.children_changed == 0) PutStat(result.list().stat(), &answer);
    for (const v1::ListEntry& entry : result.list().entries()) answer.names.push_back(entry.name());
    if (!result.list().next_page_token().empty()) {
      v1::PipelineOperation next = operation;
      next.mutable_list()->set_page_token(result.list().next_page_token());
      follow_ups_.push_back(std::move(next));
      waiting_.push_back(std::move(pending));
      return absl::OkStatus();
    }
  }
  if (pending.last) {
    PANDO_RETURN_IF_ERROR(CatchUp(answer.children_changed, mirror));
    mirror->Answered(pending.question, std::move(answer));
  } else {
    node_ = std::move(answer);
  }
  return absl::OkStatus();
}

}  // namespace pando::cli
