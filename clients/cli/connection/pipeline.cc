#include "cli/connection/pipeline.h"

#include <cstddef>
#include <deque>
#include <memory>
#include <utility>
#include <vector>

#include "base/status.h"
#include "pando/client/feed.h"

namespace pando::cli {
namespace {

using client::internal::Sessionless;

constexpr size_t kOutstandingMax = 4'096;
constexpr size_t kOutstandingBytesMax = 16 << 20;

absl::Status ExchangeAll(Connection* connection, Sessionless* sender,
                         const PipelineTraffic& traffic) {
  const auto answers = std::make_shared<client::Feed<Sessionless::Answer>>();
  const auto take = [answers](absl::StatusOr<Sessionless::Answer> answer) {
    if (!answer.ok()) return answers->End(answer.status());
    std::vector<Sessionless::Answer> one;
    one.push_back(*std::move(answer));
    answers->Put(std::move(one));
  };
  const ConnectionOptions& options = connection->options();
  int64_t advanced = 0;
  std::deque<size_t> sizes;  // of the unanswered operations
  size_t bytes = 0;
  for (;;) {
    while (sizes.size() < kOutstandingMax && bytes < kOutstandingBytesMax) {
      std::optional<v1::PipelineOperation> operation = traffic.next();
      if (!operation) break;
      if (traffic.reads && advanced < options.min_revision)
        sender->Advance(advanced = options.min_revision);
      bytes += sizes.emplace_back(operation->ByteSizeLong());
      sender->Send(*std::move(operation), traffic.reads && options.linearizable, take);
    }
    if (sizes.empty()) return absl::OkStatus();
    // All that have come, so that the operations which they cause share a message.
    do {
      const absl::StatusOr<Sessionless::Answer> answer = answers->Next();
      if (!answer.ok()) return connection->Failure(answer.status());
      bytes -= sizes.front();
      sizes.pop_front();
      v1::ResponseHeader seen;
      seen.set_revision(answer->result.revision());
      connection->OnResponseHeader(seen);
      PANDO_RETURN_IF_ERROR(traffic.on_result(answer->operation, answer->result));
    } while (answers->size() > 0);
  }
}

}  // namespace

absl::Status RunPipeline(Connection* connection, const PipelineTraffic& traffic) {
  const absl::StatusOr<Sessionless*> sender = connection->Client();
  if (!sender.ok()) return sender.status();
  const absl::Status status = ExchangeAll(connection, *sender, traffic);
  // Drops the operations that are not answered.
  if (!status.ok()) connection->StopClient();
  return status;
}

}  // namespace pando::cli
