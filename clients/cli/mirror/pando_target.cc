#include "cli/mirror/pando_target.h"

#include <optional>
#include <utility>

#include "base/status.h"
#include "cli/connection/walk.h"
#include "cli/output/acl_text.h"
#include "cli/output/output.h"
#include "cli/subtree/node.h"
#include "cli/subtree/reads.h"
#include "model/path.h"

namespace pando::cli {
namespace {

void AppendAncestors(std::string_view path, const model::Acl& acl, v1::TransactRequest* transact) {
  v1::CreateRequest& create = *transact->add_then_operations()->mutable_create();
  create.set_path(std::string(path));
  create.set_create_parents(true);
  create.set_if_not_exists(true);
  ToProto(acl, create.mutable_acl());
}

}  // namespace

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
  WriteTraffic traffic;
  traffic.next = [&] {
    if (failure.ok()) failure = meanwhile();
    return failure.ok() ? mirror->NextWrite() : std::nullopt;
  };
  traffic.on_outcome = [&](const Write& write, const WriteReport& outcome) {
    Report(write, outcome, mirror);
    return failure;
  };
  traffic.prepend = [this](const Write& write, v1::TransactRequest* transact) {
    if (write.is_new && write.path == options_.top && top_lacks_parent_) {
      AppendAncestors(model::ParentPath(write.path), /*acl=*/{}, transact);
    }
    if (options_.dry_run) AppendPretended(write, transact);
  };
  traffic.dry_run = options_.dry_run;
  PANDO_RETURN_IF_ERROR(RunWrites(&connection_, traffic));
  PANDO_RETURN_IF_ERROR(failure);
  return true;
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

void PandoTarget::Report(const Write& write, const WriteReport& outcome, Mirror* mirror) {
  if (!outcome.refusal.empty()) return mirror->Written(write, outcome.refusal);
  if (options_.dry_run) {
    const std::string excess = quotas_.Admit(write);
    if (!excess.empty()) return mirror->Written(write, excess);
    rehearsal_.Accept(write);
  }
  mirror->WrittenWith(write, outcome.reached, outcome.obstacle);
}

}  // namespace pando::cli
