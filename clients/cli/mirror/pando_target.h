// PandoTarget: a tree in Pando as the target of a Mirror.
//
// A write states the versions that it expects, so it cannot count twice if it is sent again. If it
// finds others, the node is read, and what is left to do is written. Not thread-safe.
#ifndef PANDO_CLIENTS_CLI_MIRROR_PANDO_TARGET_H_
#define PANDO_CLIENTS_CLI_MIRROR_PANDO_TARGET_H_

#include <deque>
#include <functional>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "cli/connection/connection.h"
#include "cli/mirror/mirror.h"
#include "cli/mirror/quota_forecast.h"
#include "cli/mirror/rehearsal.h"
#include "pando/v1/tree.pb.h"

namespace pando::cli {

// Appends the operations of `write`. Without `with_stat` they need neither ADMIN permission nor a
// server that can import a Stat, and raise only the sequence number of a new node.
void AppendOperations(const Write& write, bool with_stat, v1::TransactRequest* transact);

// Returns why Pando would refuse the write, as far as the client can tell, or "". Nodes that cannot
// be encoded in a message must not be sent, because they would break the stream on every attempt.
std::string ObjectionTo(const Write& write);

// Returns `path` and its descendants at one revision. Empty if the node does not exist.
absl::StatusOr<Inventory> PandoInventory(Connection* connection, const std::string& path);

class PandoTarget {
 public:
  struct Options {
    std::string top;       // missing ancestors are created
    bool dry_run = false;  // see Rehearsal
  };
  // `connection` must outlive this object.
  PandoTarget(Connection* connection, Options options);

  // Applies all writes of the mirror. Calls `meanwhile` in between, to continue with the source.
  // Returns true if there was a write.
  absl::StatusOr<bool> Exchange(Mirror* mirror, const std::function<absl::Status()>& meanwhile);

 private:
  enum class Step { kWrite, kReadData, kReadAcl };
  // A write of the mirror. It has one operation at a time.
  struct Job {
    Write write;
    std::optional<Write> revised;  // once the node has been read
    Step step = Step::kWrite;
    Answer found;
    std::string obstacle;  // why the Stat was refused; the next attempt leaves it out

    const Write& current() const { return revised ? *revised : write; }
  };

  absl::Status Prepare();
  std::optional<Job> NextJob(Mirror* mirror);
  v1::PipelineOperation OperationOf(const Job& job) const;
  void AppendPretended(const Write& write, v1::TransactRequest* transact) const;
  void TakeWriteResult(Job job, const v1::PipelineOperation& operation,
                       const v1::PipelineResult& result, Mirror* mirror);
  void TakeReadResult(Job job, const v1::PipelineResult& result, Mirror* mirror);
  // Writes the job's current write, unless nothing is left of it.
  void Continue(Job job, Mirror* mirror);
  void Complete(const Job& job, Mirror* mirror);

  Connection& connection_;
  const Options options_;
  bool prepared_ = false;
  bool top_lacks_parent_ = false;
  std::deque<Job> follow_ups_;  // sent before new writes
  std::deque<Job> sent_;
  // For a dry run.
  Rehearsal rehearsal_;
  QuotaForecast quotas_;
};

}  // namespace pando::cli

#endif  // PANDO_CLIENTS_CLI_MIRROR_PANDO_TARGET_H_
