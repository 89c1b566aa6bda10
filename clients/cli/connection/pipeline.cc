#include "cli/connection/pipeline.h"

#include <cstddef>
#include <utility>
#include <vector>

namespace pando::cli {
namespace {

constexpr size_t kOutstandingMax = 4'096;
constexpr size_t kOutstandingBytesMax = 16 << 20;

}  // namespace

void Pipeline::Send(v1::PipelineOperation operation, OnAnswer on_answer) {
  if (!status_.ok()) return;
  const absl::StatusOr<client::internal::Sessionless*> sender = connection_.Client();
  status_ = sender.status();
  if (!sender.ok()) return;
  const ConnectionOptions& options = connection_.options();
  if (reads_ && advanced_ < options.min_revision)
    (*sender)->Advance(advanced_ = options.min_revision);
  unanswered_.push_back({operation.ByteSizeLong(), std::move(on_answer)});
  bytes_ += unanswered_.back().bytes;
  (*sender)->Send(std::move(operation), reads_ && !options.stale,
                  [answers = answers_](absl::StatusOr<Answer> answer) {
                    if (!answer.ok()) return answers->End(answer.status());
                    std::vector<Answer> one;
                    one.push_back(*std::move(answer));
                    answers->Put(std::move(one));
                  });
}

absl::Status Pipeline::Run(const std::function<bool()>& send_more) {
  while (status_.ok()) {
    const bool has_room = unanswered_.size() < kOutstandingMax && bytes_ < kOutstandingBytesMax;
    if (has_room && send_more()) continue;
    if (unanswered_.empty()) return status_;
    // All answers that have arrived are taken at once, so that the next operations share a message.
    do {
      status_.Update(TakeAnswer());
    } while (status_.ok() && answers_->size() > 0);
  }
  // This drops the operations that are not answered.
  connection_.StopClient();
  return status_;
}

absl::Status Pipeline::TakeAnswer() {
  const absl::StatusOr<Answer> answer = answers_->Next();
  if (!answer.ok()) return connection_.Failure(answer.status());
  Unanswered first = std::move(unanswered_.front());
  unanswered_.pop_front();
  bytes_ -= first.bytes;
  connection_.Advance(answer->result.revision());
  return first.on_answer(*answer);
}

}  // namespace pando::cli
