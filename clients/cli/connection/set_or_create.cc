#include "cli/connection/set_or_create.h"

namespace pando::cli {
namespace {

// Others may create and delete the node between two requests.
constexpr int kSetOrCreateAttemptsMax = 10;

}  // namespace

// Set and Create are separate requests, because a transaction would need the permissions for both,
// whichever of them it applies.
absl::StatusOr<v1::Stat> SetOrCreate(Connection* connection, const v1::SetRequest& set,
                                     IfMissing if_missing) {
  absl::Status status;
  for (int attempt = 0; attempt < kSetOrCreateAttemptsMax; ++attempt) {
    v1::SetResponse changed;
    status = connection->Call(CallKind::kWrite, &v1::TreeService::Stub::Set, set, &changed);
    if (status.ok()) return changed.stat();
    if (if_missing == IfMissing::kFail || connection->refusal().reason != "NO_NODE") break;

    v1::CreateRequest create;
    create.set_path(set.path());
    if (set.has_data()) create.set_data(set.data());
    create.set_kind(v1::NODE_KIND_PERSISTENT);
    create.set_create_parents(if_missing == IfMissing::kCreateWithParents);
    v1::CreateResponse created;
    status = connection->Call(CallKind::kWrite, &v1::TreeService::Stub::Create, create, &created);
    if (status.ok()) return created.stat();
    if (connection->refusal().reason != "NODE_EXISTS") break;
  }
  return status;
}

absl::Status CreateIfMissing(Connection* connection, const std::string& path) {
  v1::CreateRequest create;
  create.set_path(path);
  create.set_create_parents(true);
  create.set_if_not_exists(true);
  return connection->Call(CallKind::kRepeatableWrite, &v1::TreeService::Stub::Create, create)
      .status();
}

}  // namespace pando::cli
