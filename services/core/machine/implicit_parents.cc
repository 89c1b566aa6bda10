// The parents that a lock creates are containers, so that locks leave nothing behind. They become
// persistent once they get data, an ACL or an ordinary child, so that nothing else goes with them.
#include <string_view>

#include "machine/execution.h"
#include "model/machine_version.h"
#include "model/path.h"
#include "model/place_name.h"
#include "model/zookeeper.h"

namespace pando::machine {

bool Execution::JoinsQueue(const model::Create& create) const {
  return create.create_parents && create.kind == model::NodeKind::kEphemeral &&
         state_->Supports(model::kImplicitParentsVersion) &&
         model::IsPlaceName(model::LastName(create.path)) &&
         !model::IsWithin(create.path, model::kZooKeeperPath);
}

[[gnu::noinline]] void Execution::MakeExplicit(std::string_view path) {
  for (;; path = model::ParentPath(path)) {
    codec::NodeRecord record = state_->tree().Find(path)->record();
    if (!record.implicit) return;
    record.implicit = false;
    record.kind = model::NodeKind::kPersistent;
    state_->PutNode(path, record);
  }
}

}  // namespace pando::machine
