#include "cli/subtree/plan_writer.h"

#include <algorithm>
#include <cstddef>
#include <deque>
#include <optional>
#include <utility>

#include "acl/scheme.h"
#include "base/hash.h"
#include "base/status.h"
#include "cli/connection/pipeline.h"
#include "cli/connection/server_error.h"
#include "cli/output/acl_text.h"
#include "cli/output/output.h"
#include "cli/output/progress.h"
#include "model/limits.h"

namespace pando::cli::subtree {
namespace {

// Returns the identity that is shared with the fewest others.
model::Identity NarrowestIdentity(const std::vector<model::Identity>& identities) {
  model::Identity narrowest = acl::kAnyone;
  for (const model::Identity& identity : identities) {
    if (acl::IsAuthenticated(identity)) return identity;
    if (identity.scheme == acl::kIpScheme) narrowest = identity;
  }
  return narrowest;
}

// READ lets a second run find the node, if this one is interrupted.
model::Acl InterimAcl(model::Acl acl, const model::Identity& own) {
  acl.push_back({model::kRead | model::kCreate | model::kAdmin, own});
  const bool fits = acl.size() <= model::kAclEntriesMax && acl::BytesOf(acl) <= model::kAclBytesMax;
  return fits ? acl : model::Acl{acl.back()};
}

void FillCreate(const Step& step, const model::Identity& own, v1::CreateRequest* create) {
  const Node& node = step.node;
  create->set_path(node.path);
  if (node.data) create->set_data(*node.data);
  if (node.kind == model::NodeKind::kContainer) create->set_kind(v1::NODE_KIND_CONTAINER);
  if (node.kind == model::NodeKind::kTtl) create->set_kind(v1::NODE_KIND_TTL);
  create->set_ttl_ms(node.ttl_ms);
  create->set_creates_min(node.next_sequence);
  if (step.set_acl_last) {
    ToProto(InterimAcl(node.acl, own), create->mutable_acl());
  } else if (node.acl != model::OpenAcl()) {
    ToProto(node.acl, create->mutable_acl());
  }
}

void FillSetAcl(const Node& node, v1::SetAclRequest* set) {
  set->set_path(node.path);
  ToProto(node.acl, set->mutable_acl());
}

void FillImportStat(const Step& step, v1::ImportStatOperation* stat) {
  const Node& node = step.node;
  stat->set_path(node.path);
  stat->set_version(node.version);
  stat->set_acl_version(std::max<int64_t>(node.acl_version - (step.set_acl_last ? 1 : 0), 0));
  stat->set_next_sequence(node.next_sequence);
  if (node.ctime_ms != 0) stat->set_ctime_ms(node.ctime_ms);
  if (node.mtime_ms != 0) stat->set_mtime_ms(node.mtime_ms);
}

v1::PipelineOperation FirstOperation(const Step& step, const model::Identity& own) {
  v1::PipelineOperation operation;
  if (step.create && !step.set_stat) {
    FillCreate(step, own, operation.mutable_create());
    return operation;
  }
  v1::TransactRequest& transact = *operation.mutable_transact();
  if (step.create) FillCreate(step, own, transact.add_then_operations()->mutable_create());
  if (step.set_acl) FillSetAcl(step.node, transact.add_then_operations()->mutable_set_acl());
  if (step.set_data) {
    v1::SetRequest& set = *transact.add_then_operations()->mutable_set();
    set.set_path(step.node.path);
    if (step.node.data) set.set_data(*step.node.data);
  }
  if (step.set_stat) FillImportStat(step, transact.add_then_operations()->mutable_import_stat());
  return operation;
}

class PlanWriter {
 public:
  PlanWriter(Connection* connection, model::Identity own, Plan* plan, const OnFailure& on_failure)
      : connection_(connection), own_(std::move(own)), plan_(*plan), on_failure_(on_failure) {}

  // All but the ACLs that are set last.
  absl::Status WriteNodes() {
    Progress progress(plan_.steps.size());
    Spool::Reader steps(&plan_.steps);
    absl::Status spooled;
    PipelineTraffic traffic;
    traffic.next = [&]() -> std::optional<v1::PipelineOperation> {
      if (!to_check_.empty()) return NextCheck();
      while (spooled.ok() && steps.Next()) {
        const Step step = DecodeStep(steps.path(), steps.value());
        progress.Step(step.node.data ? step.node.data->size() : 0);
        if (!step.obstacle.empty()) on_failure_(step.node.path, step.obstacle);
        if (step.set_acl_last) spooled = last_acls_.Add(steps.path(), steps.value());
        if (!step.writes_first()) continue;
        sent_.push_back(SentOf(step));
        return FirstOperation(step, own_);
      }
      return std::nullopt;
    };
    traffic.on_result = [this](const v1::PipelineOperation& operation,
                               const v1::PipelineResult& result) {
      return operation.has_get() ? TakeCheck(result) : TakeWrite(result);
    };
    PANDO_RETURN_IF_ERROR(RunPipeline(connection_, traffic));
    return spooled.ok() ? steps.status() : spooled;
  }

  // Only once all other writes are answered: one that is sent again would be refused.
  absl::Status WriteLastAcls() {
    if (last_acls_.size() == 0) return absl::OkStatus();
    Progress progress(last_acls_.size());
    Spool::Reader steps(&last_acls_);
    PipelineTraffic traffic;
    traffic.next = [&]() -> std::optional<v1::PipelineOperation> {
      if (!steps.Next()) return std::nullopt;
      const Step step = DecodeStep(steps.path(), steps.value());
      sent_.push_back(SentOf(step));
      v1::PipelineOperation operation;
      FillSetAcl(step.node, operation.mutable_set_acl());
      return operation;
    };
    traffic.on_result = [&](const v1::PipelineOperation&, const v1::PipelineResult& result) {
      progress.Step(0);
      const Sent sent = PopSent();
      // This client had ADMIN, so a denial by the ACL means that an earlier attempt has set it. A
      // node that could not be created is reported already.
      const v1::Reason reason = result.error().reason();
      const bool by_acl =
          reason == v1::REASON_PERMISSION_DENIED && !IsAboutNamespace(ErrorOf(result.error()));
      const bool done = !result.has_error() || by_acl || reason == v1::REASON_NO_NODE;
      return done ? absl::OkStatus() : Refused(sent, result.error());
    };
    PANDO_RETURN_IF_ERROR(RunPipeline(connection_, traffic));
    return steps.status();
  }

 private:
  // An operation that is not answered yet.
  struct Sent {
    std::string path;
    bool create = false;
    bool failed = false;  // counted as such
    uint64_t data_hash = 0;
  };

  static uint64_t HashOf(const model::NodeBytes& data) { return data ? base::Hash64(*data) : 0; }
  static Sent SentOf(const Step& step) {
    return {step.node.path, step.create, !step.obstacle.empty(), HashOf(step.node.data)};
  }

  Sent PopSent() {
    Sent sent = std::move(sent_.front());
    sent_.pop_front();
    return sent;
  }

  absl::Status TakeWrite(const v1::PipelineResult& result) {
    Sent sent = PopSent();
    if (!result.has_error()) return absl::OkStatus();
    if (result.error().reason() != v1::REASON_NODE_EXISTS) return Refused(sent, result.error());
    // Either the operation was sent twice, or another client was faster.
    to_check_.push_back(std::move(sent));
    return absl::OkStatus();
  }

  v1::PipelineOperation NextCheck() {
    v1::PipelineOperation operation;
    operation.mutable_get()->set_path(to_check_.front().path);
    sent_.push_back(std::move(to_check_.front()));
    to_check_.pop_front();
    return operation;
  }

  absl::Status TakeCheck(const v1::PipelineResult& result) {
    const Sent sent = PopSent();
    // The node's own ACL may keep this client from reading it.
    const bool is_ours = result.has_get() ? HashOf(DataOf(result.get())) == sent.data_hash
                                          : result.error().reason() == v1::REASON_PERMISSION_DENIED;
    if (!is_ours) Fail(sent, "another client has written it meanwhile; run the command again");
    return absl::OkStatus();
  }

  absl::Status Refused(const Sent& sent, const v1::OperationError& error) {
    ServerError refusal = ErrorOf(error);
    refusal.metadata.erase("branch");
    refusal.metadata.erase("failed_operation");
    if (error.reason() == v1::REASON_NO_SPACE) return FinalStatus(refusal, /*is_write=*/true);
    Fail(sent,
         error.reason() == v1::REASON_NO_PARENT ? "its parent is missing" : Describe(refusal));
    return absl::OkStatus();
  }

  void Fail(const Sent& sent, const std::string& reason) {
    on_failure_(sent.path, reason);
    uint64_t& planned = sent.create ? plan_.counts.created : plan_.counts.updated;
    if (sent.failed || planned == 0) return;
    --planned;
    ++plan_.counts.failed;
  }

  Connection* const connection_;
  const model::Identity own_;
  Plan& plan_;
  const OnFailure& on_failure_;
  Spool last_acls_;  // steps
  std::deque<Sent> sent_;
  std::deque<Sent> to_check_;
};

}  // namespace

absl::Status WritePlan(Connection* connection, const std::vector<model::Identity>& identities,
                       Plan* plan, const OnFailure& on_failure) {
  if (plan->steps.size() == 0) return absl::OkStatus();
  PlanWriter writer(connection, NarrowestIdentity(identities), plan, on_failure);
  PANDO_RETURN_IF_ERROR(writer.WriteNodes());
  return writer.WriteLastAcls();
}

}  // namespace pando::cli::subtree
