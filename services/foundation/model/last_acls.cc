#include "model/last_acls.h"

#include <algorithm>
#include <iterator>

namespace pando::model {

void LastAcls::AddDeletion(const Change& change) {
  if (*change.acl == OpenAcl()) return;
  deletions_.try_emplace({change.path, change.stat.create_revision},
                         Deletion{change.revision, change.space, change.acl});
}

const Acl* LastAcls::Find(std::string_view path, Revision revision) const {
  if (deletions_.empty()) return nullptr;
  const auto later = deletions_.upper_bound({std::string(path), revision});
  if (later == deletions_.begin()) return nullptr;
  const auto& [node, deletion] = *std::prev(later);
  // One transaction may have both created and deleted the node.
  const bool existed = revision < deletion.revision || revision == node.second;
  return node.first == path && existed ? deletion.acl.get() : nullptr;
}

Revision LastAcls::NextToRead(Revision wanted) const {
  return wanted < known_from_ && read_ ? read_->through + 1 : wanted;
}

void LastAcls::AddRead(Revision from, Revision through,
                       std::span<const std::shared_ptr<const ChangeBatch>> batches) {
  const bool continues = read_ && read_->through + 1 == from;
  if (!continues && from >= known_from_) return;
  const Revision first = continues ? read_->from : from;
  read_.reset();
  if (through < from) return;
  for (const auto& batch : batches) Add(*batch);
  if (through + 1 >= known_from_) {
    known_from_ = std::min(known_from_, first);
  } else {
    read_ = Range{first, through};
  }
}

void LastAcls::Merge(LastAcls earlier) {
  if (earlier.deletions_.size() > deletions_.size()) deletions_.swap(earlier.deletions_);
  deletions_.merge(earlier.deletions_);
  known_from_ = std::min(known_from_, earlier.known_from_);
}

bool LastAcls::Forget(const KeptHistory& kept, Revision end) {
  const auto is_dropped = [&](const auto& entry) {
    const Deletion& deletion = entry.second;
    return deletion.revision < end && deletion.revision <= kept.DeletionsAfter(deletion.space);
  };
  if (std::erase_if(deletions_, is_dropped) == 0) return false;
  ++generation_;
  return true;
}

void LastAcls::Restart() {
  deletions_.clear();
  ++generation_;
}

}  // namespace pando::model
