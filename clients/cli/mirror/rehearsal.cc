#include "cli/mirror/rehearsal.h"

#include "model/path.h"

namespace pando::cli {

void Rehearsal::Accept(const Write& write) {
  if (write.kind == Write::Kind::kRemove) {
    nodes_.erase(write.path);
  } else if (write.is_new || (write.sets_acl && nodes_.contains(write.path))) {
    nodes_[write.path] = &*acls_.insert(write.acl).first;
  }
}

const model::Acl* Rehearsal::AclOf(std::string_view path) const {
  const auto found = nodes_.find(path);
  return found == nodes_.end() ? nullptr : found->second;
}

std::string_view Rehearsal::RealAncestor(std::string_view path) const {
  while (path != "/" && nodes_.contains(path)) path = model::ParentPath(path);
  return path;
}

}  // namespace pando::cli
