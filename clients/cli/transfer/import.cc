#include "cli/transfer/import.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "base/status.h"
#include "cli/connection/pipeline.h"
#include "cli/connection/server_error.h"
#include "cli/files/files.h"
#include "cli/output/output.h"
#include "model/limits.h"

namespace pando::cli {
namespace {

// Sends a Create for each entry, which is sufficient for a first import. If the node exists, a
// second operation follows: a Set for a file, or for a folder a transaction that sets null data
// unless it is null already. All operations are idempotent.
class Importer {
 public:
  Importer(Connection* connection, Progress* progress, SkippedPaths* skipped)
      : pipeline_(connection), progress_(*progress), skipped_(*skipped) {}

  absl::StatusOr<TransferSummary> Run(const std::vector<ImportEntry>& entries) {
    auto next = entries.begin();
    PANDO_RETURN_IF_ERROR(pipeline_.Run([&] {
      if (next == entries.end()) return false;
      Create(*next++);
      return true;
    }));
    return summary_;
  }

 private:
  void Send(const ImportEntry& entry, v1::PipelineOperation operation) {
    pipeline_.Send(std::move(operation), [this, &entry](const Pipeline::Answer& answer) {
      return OnResult(entry, answer.operation, answer.result);
    });
  }

  void Skip(const ImportEntry& entry, std::string reason) {
    skipped_.Add(entry.relative, std::move(reason));
    progress_.Step(0);
  }

  void Create(const ImportEntry& entry) {
    // The root always exists, and an import does not change its data.
    if (entry.node == "/") return progress_.Step(0);
    v1::PipelineOperation operation;
    v1::CreateRequest& create = *operation.mutable_create();
    create.set_path(entry.node);
    if (entry.is_folder) {
      create.set_if_not_exists(true);
      create.set_create_parents(true);
      return Send(entry, std::move(operation));
    }
    absl::StatusOr<std::string> bytes = ReadRegularFile(entry.file, model::kValueBytesHardMax);
    if (!bytes.ok()) {
      return Skip(entry, absl::IsOutOfRange(bytes.status())
                             ? absl::StrCat("more than the ", BytesText(model::kValueBytesHardMax),
                                            " that a node can hold")
                             : std::string(bytes.status().message()));
    }
    create.set_data(*std::move(bytes));
    Send(entry, std::move(operation));
  }

  absl::Status OnResult(const ImportEntry& entry, const v1::PipelineOperation& operation,
                        const v1::PipelineResult& result) {
    const std::string& data =
        operation.has_set() ? operation.set().data() : operation.create().data();
    const v1::Reason reason = result.error().reason();
    if (result.create().existed()) {
      Send(entry, ClearOperation(entry.node));
    } else if (!result.has_error()) {
      ++(entry.is_folder ? summary_.folders : summary_.files);
      summary_.bytes += data.size();
      progress_.Step(data.size());
    } else if (!entry.is_folder && reason == v1::REASON_NODE_EXISTS) {
      v1::PipelineOperation set;
      set.mutable_set()->set_path(entry.node);
      set.mutable_set()->set_data(data);
      Send(entry, std::move(set));
    } else if (!entry.is_folder && reason == v1::REASON_TOO_LARGE) {
      Skip(entry, "more than --max-value-bytes of the server");
    } else {
      return base::Annotate(FinalStatus(ErrorOf(result.error()), /*is_write=*/true),
                            "import stopped");
    }
    return absl::OkStatus();
  }

  // Sets null data on an existing node, without a change if it is null already.
  static v1::PipelineOperation ClearOperation(const std::string& path) {
    v1::PipelineOperation operation;
    v1::TransactRequest& transact = *operation.mutable_transact();
    v1::Compare& compare = *transact.add_compares();
    compare.set_path(path);
    compare.set_subject(v1::COMPARE_SUBJECT_DATA);
    compare.set_relation(v1::COMPARE_RELATION_NOT_EQUAL);
    transact.add_then_operations()->mutable_set()->set_path(path);
    return operation;
  }

  Pipeline pipeline_;
  Progress& progress_;
  SkippedPaths& skipped_;
  TransferSummary summary_;
};

}  // namespace

absl::StatusOr<TransferSummary> ImportEntries(Connection* connection,
                                              const std::vector<ImportEntry>& entries,
                                              Progress* progress, SkippedPaths* skipped) {
  return Importer(connection, progress, skipped).Run(entries);
}

}  // namespace pando::cli
