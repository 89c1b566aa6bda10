// Retired: the storage ids of former members. A removed server may still ask to join, through a
// member that does not know of its removal, and must not be added again.
//
// Remembers the last kRemembered since the start of this process. From kRetiredStoragesVersion on,
// the leader also writes them into the membership, where they outlast restarts and repairs.
#ifndef PANDO_REPLICA_MEMBERS_RETIRED_H_
#define PANDO_REPLICA_MEMBERS_RETIRED_H_

#include <algorithm>
#include <cstddef>
#include <vector>

#include "model/ids.h"
#include "model/membership.h"

namespace pando::replica {

class Retired {
 public:
  static constexpr size_t kRemembered = 64;

  // Adds to `storages` those of `before` that `next` lacks, and keeps the last kRemembered.
  static void Append(const model::Membership& before, const model::Membership& next,
                     std::vector<model::StorageId>* storages) {
    for (const model::Member& member : before.members) {
      const model::Member* still = next.Find(member.id);
      if (!member.storage || (still != nullptr && still->storage == member.storage)) continue;
      storages->push_back(member.storage);
      if (storages->size() > kRemembered) storages->erase(storages->begin());
    }
  }

  // Must be called with every new membership.
  void Update(const model::Membership& membership) {
    Append(last_, membership, &storages_);
    last_ = membership;
  }
  bool Has(model::StorageId storage) const {
    return storage && std::ranges::count(storages_, storage) != 0;
  }

 private:
  model::Membership last_;
  std::vector<model::StorageId> storages_;
};

}  // namespace pando::replica

#endif  // PANDO_REPLICA_MEMBERS_RETIRED_H_
