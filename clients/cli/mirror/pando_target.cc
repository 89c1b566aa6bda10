#include "cli/mirror/pando_target.h"

#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/status.h"
#include "cli/connection/pipeline.h"
#include "cli/connection/server_error.h"
#include "cli/connection/walk.h"
#include "cli/output/acl_text.h"
#include "cli/output/output.h"
#include "cli/subtree/node.h"
#include "cli/subtree/reads.h"
#include "model/limits.h"
#include "model/path.h"

namespace pando::cli {
namespace {

void SetData(const model::NodeBytes& data, auto* request) {
  if (data) request->set_data(*data);
}

// Describes the error of an operation, without mentioning the transaction around it.
std::string ReasonOf(const v1::OperationError& error) {
  ServerError refusal = ErrorOf(error);
  refusal.metadata.erase("branch");
  refusal.metadata.erase("failed_operation");
  return Describe(refusal);
}

// Returns the operation that made the transaction fail; null if it was refused as a whole.
const v1::TransactOperation* FailedOperation(const v1::TransactRequest& transact,
                                             const v1::OperationError& error) {
  int index = 0;
  const bool named = absl::SimpleAtoi(ErrorOf(error).Metadata("failed_operation"), &index);
  if (!named || index < 0 || index >= transact.then_operations_size()) return nullptr;
  return &transact.then_operations(index);
}

// Returns true if the node is not in the state that the write expects.
bool IsUnexpected(v1::Reason reason) {
  return reason == v1::REASON_NODE_EXISTS || reason == v1::REASON_NO_NODE ||
         reason == v1::REASON_BAD_VERSION;
}

void AppendImportStat(const Write& write, int64_t acl_version, v1::TransactRequest* transact) {
  v1::ImportStatOperation& stat = *transact->add_then_operations()->mutable_import_stat();
  stat.set_path(write.path);
  stat.set_version(write.after.version);
  stat.set_acl_version(acl_version);
  stat.set_next_sequence(write.after.next_sequence);
  if (write.ctime_ms > 0) stat.set_ctime_ms(write.ctime_ms);
  if (write.mtime_ms > 0) stat.set_mtime_ms(write.mtime_ms);
}

void AppendAncestors(std::string_view path, const model::Acl& acl, v1::TransactRequest* transact) {
  v1::CreateRequest& create = *transact->add_then_operations()->mutable_create();
  create.set_path(std::string(path));
  create.set_create_parents(true);
  create.set_if_not_exists(true);
  ToProto(acl, create.mutable_acl());
}

// Returns the counters that AppendOperations gives the node.
Counters ReachedBy(const Write& write, bool with_stat) {
  if (with_stat) return write.after;
  Counters reached = write.Unraised();
  if (write.is_new) reached.next_sequence = write.after.next_sequence;
  return reached;
}

}  // namespace

void AppendOperations(const Write& write, bool with_stat, v1::TransactRequest* transact) {
  if (write.kind == Write::Kind::kRemove) {
    transact->add_then_operations()->mutable_delete_()->set_path(write.path);
    return;
  }
  if (write.is_new) {
    v1::CreateRequest& create = *transact->add_then_operations()->mutable_create();
    create.set_path(write.path);
    SetData(write.data, &create);
    ToProto(write.acl, create.mutable_acl());
    create.set_creates_min(write.after.next_sequence);
    if (with_stat) AppendImportStat(write, write.after.acl_version, transact);
    return;
  }
  if (write.sets_data) {
    v1::SetRequest& set = *transact->add_then_operations()->mutable_set();
    set.set_path(write.path);
    SetData(write.data, &set);
    set.set_expected_version(write.before.version);
  }
  // The ACL comes last, because the new one may not let this client import a Stat.
  const int64_t acl_version = ReachedBy(write, with_stat).acl_version - (write.sets_acl ? 1 : 0);
  if (with_stat) AppendImportStat(write, acl_version, transact);
  if (write.sets_acl) {
    v1::SetAclRequest& set_acl = *transact->add_then_operations()->mutable_set_acl();
    set_acl.set_path(write.path);
    ToProto(write.acl, set_acl.mutable_acl());
    set_acl.set_expected_acl_version(acl_version);
  }
}

std::string ObjectionTo(const Write& write) {
  if (write.kind == Write::Kind::kRemove) return "";
  const absl::Status valid = model::ValidatePath(write.path);
  if (!valid.ok()) return std::string(valid.message());
  if (write.bytes() > model::kValueBytesHardMax) {
    return absl::StrCat("more than the ", BytesText(model::kValueBytesHardMax),
                        " that a node can hold");
  }
  size_t acl_bytes = 0;
  for (const model::AclEntry& entry : write.acl) {
    if (!IsText(entry.identity.scheme) || !IsText(entry.identity.id)) {
      return "its ACL has an id that is not text";
    }
    acl_bytes += entry.identity.scheme.size() + entry.identity.id.size();
  }
  if (acl_bytes > model::kAclBytesMax || write.acl.size() > model::kAclEntriesMax) {
    return absl::StrCat("its ACL has more than ", model::kAclEntriesMax, " entries or ",
                        BytesText(model::kAclBytesMax));
  }
  return "";
}

absl::StatusOr<Inventory> PandoInventory(Connection* connection, const std::string& path) {
  const absl::StatusOr<bool> exists = NodeExists(connection, path);
  if (!exists.ok()) return exists.status();
  Inventory inventory;
  if (!*exists) return inventory;
  v1::WalkRequest request;
  request.set_path(path);
  request.set_with_acl(true);
  PANDO_RETURN_IF_ERROR(Walk(connection, request, [&](const v1::WalkEntry& entry) {
    if (entry.stat().ephemeral_owner() == 0 && !subtree::IsSystemPath(entry.path())) {
      model::NodeBytes data = DataOf(entry);
      NormalizeRoot(entry.path(), &data);
      inventory.emplace_hint(inventory.end(), entry.path(),
                             FingerprintOf(data, ToModel(entry.acl()), CountersOf(entry.stat())));
    }
    return absl::OkStatus();
  }));
  return inventory;
}

PandoTarget::PandoTarget(Connection* connection, Options options)
    : connection_(*connection), options_(std::move(options)) {}

absl::Status PandoTarget::Prepare() {
  const absl::StatusOr<bool> exists =
      NodeExists(&connection_, std::string(model::ParentPath(options_.top)));
  if (!exists.ok()) return exists.status();
  top_lacks_parent_ = !*exists;
  if (!options_.dry_run) return absl::OkStatus();
  absl::StatusOr<QuotaForecast> quotas = QuotaForecast::Read(&connection_, options_.top);
  if (quotas.ok()) quotas_ = *std::move(quotas);
  return quotas.status();
}

absl::StatusOr<bool> PandoTarget::Exchange(Mirror* mirror,
                                           const std::function<absl::Status()>& meanwhile) {
  if (!mirror->has_writes()) return false;
  if (!std::exchange(prepared_, true)) PANDO_RETURN_IF_ERROR(Prepare());
  absl::Status failure;
  PipelineTraffic traffic;
  traffic.next = [&]() -> std::optional<v1::PipelineOperation> {
    if (failure.ok()) failure = meanwhile();
    std::optional<Job> job = failure.ok() ? NextJob(mirror) : std::nullopt;
    if (!job) return std::nullopt;
    return OperationOf(sent_.emplace_back(*std::move(job)));
  };
  traffic.on_result = [&](const v1::PipelineOperation& operation,
                          const v1::PipelineResult& result) {
    CHECK(!sent_.empty());
    Job job = std::move(sent_.front());
    sent_.pop_front();
    if (job.step == Step::kWrite) {
      TakeWriteResult(std::move(job), operation, result, mirror);
    } else {
      TakeReadResult(std::move(job), result, mirror);
    }
    return failure;
  };
  PANDO_RETURN_IF_ERROR(RunPipeline(&connection_, traffic));
  PANDO_RETURN_IF_ERROR(failure);
  return true;
}

std::optional<PandoTarget::Job> PandoTarget::NextJob(Mirror* mirror) {
  if (!follow_ups_.empty()) {
    Job job = std::move(follow_ups_.front());
    follow_ups_.pop_front();
    return job;
  }
  while (std::optional<Write> write = mirror->NextWrite()) {
    const std::string objection = ObjectionTo(*write);
    if (objection.empty()) return Job{.write = *std::move(write)};
    mirror->Written(*write, objection);
  }
  return std::nullopt;
}

v1::PipelineOperation PandoTarget::OperationOf(const Job& job) const {
  const Write& write = job.current();
  v1::PipelineOperation operation;
  if (job.step == Step::kReadData) {
    operation.mutable_get()->set_path(write.path);
    return operation;
  }
  if (job.step == Step::kReadAcl) {
    operation.mutable_get_acl()->set_path(write.path);
    return operation;
  }
  v1::TransactRequest* transact = operation.mutable_transact();
  if (write.is_new && write.path == options_.top && top_lacks_parent_) {
    AppendAncestors(model::ParentPath(write.path), model::OpenAcl(), transact);
  }
  if (options_.dry_run) AppendPretended(write, transact);
  AppendOperations(write, /*with_stat=*/job.obstacle.empty(), transact);
  if (!options_.dry_run) return operation;
  // At least one of these fails.
  for (const int64_t version : {0, 1}) {
    v1::CheckOperation& check = *transact->add_then_operations()->mutable_check();
    check.set_path("/");
    check.set_expected_version(version);
  }
  return operation;
}

void PandoTarget::AppendPretended(const Write& write, v1::TransactRequest* transact) const {
  const std::string_view path = write.is_new ? model::ParentPath(write.path) : write.path;
  const model::Acl* acl = rehearsal_.AclOf(path);
  if (acl == nullptr) return;
  AppendAncestors(path, *acl, transact);
  if (write.kind != Write::Kind::kCount) return;
  // The Stat needs ADMIN permission, as this does, but not in the transaction that creates the
  // node.
  v1::SetAclRequest& set_acl = *transact->add_then_operations()->mutable_set_acl();
  set_acl.set_path(write.path);
  ToProto(*acl, set_acl.mutable_acl());
}

void PandoTarget::TakeWriteResult(Job job, const v1::PipelineOperation& operation,
                                  const v1::PipelineResult& result, Mirror* mirror) {
  if (!result.has_error()) return Complete(job, mirror);
  const v1::Reason reason = result.error().reason();
  const v1::TransactOperation* failed = FailedOperation(operation.transact(), result.error());
  const Write::Kind kind = job.write.kind;
  if (kind == Write::Kind::kRemove && reason == v1::REASON_NO_NODE) return Complete(job, mirror);
  // A dry run finds the target without its earlier writes.
  if (options_.dry_run && ((failed != nullptr && failed->has_check()) || IsUnexpected(reason) ||
                           reason == v1::REASON_NOT_EMPTY)) {
    return Complete(job, mirror);
  }
  if (kind == Write::Kind::kPut && IsUnexpected(reason) && !job.revised) {
    job.step = Step::kReadData;
    return follow_ups_.push_back(std::move(job));
  }
  const bool is_unsupported = reason == v1::REASON_INVALID_ARGUMENT;
  const bool is_of_stat = is_unsupported || (failed != nullptr && failed->has_import_stat());
  if (kind == Write::Kind::kRemove || !job.obstacle.empty() || !is_of_stat) {
    return mirror->Written(job.write, ReasonOf(result.error()));
  }
  job.obstacle = is_unsupported ? "Pando cannot raise counters until all its servers are upgraded"
                                : ReasonOf(result.error());
  Continue(std::move(job), mirror);
}

void PandoTarget::TakeReadResult(Job job, const v1::PipelineResult& result, Mirror* mirror) {
  if (result.has_get()) {
    job.found.data = DataOf(result.get());
    NormalizeRoot(job.write.path, &job.found.data);
    job.found.counters = CountersOf(result.get().stat());
    job.step = Step::kReadAcl;
    return follow_ups_.push_back(std::move(job));
  }
  if (result.has_get_acl()) {
    job.found.acl = ToModel(result.get_acl().acl());
  } else if (result.error().reason() == v1::REASON_NO_NODE) {
    job.found.outcome = Answer::Outcome::kNoNode;
  } else {
    return mirror->Written(job.write, ReasonOf(result.error()));
  }
  job.revised = Revised(job.write, job.found);
  Continue(std::move(job), mirror);
}

void PandoTarget::Continue(Job job, Mirror* mirror) {
  const Write& write = job.current();
  if (!write.is_new && ReachedBy(write, job.obstacle.empty()) == write.before) {
    return Complete(job, mirror);
  }
  job.step = Step::kWrite;
  follow_ups_.push_back(std::move(job));
}

void PandoTarget::Complete(const Job& job, Mirror* mirror) {
  if (options_.dry_run) {
    const std::string excess = quotas_.Admit(job.write);
    if (!excess.empty()) return mirror->Written(job.write, excess);
    rehearsal_.Accept(job.write);
  }
  mirror->WrittenWith(job.write, ReachedBy(job.current(), job.obstacle.empty()), job.obstacle);
}

}  // namespace pando::cli
