// Retired: the storage ids of former members. A removed server may still ask to join, through a
// member that does not know of its removal, and must not be added again.
//
// Remembers the last kRemembered since the start of this process.
#ifndef PANDO_REPLICA_MEMBERS_RETIRED_H_
#define PANDO_REPLICA_MEMBERS_RETIRED_H_

#include <algorithm>
#include <cstddef>
#include <deque>

#include "model/ids.h"
#include "model/membership.h"

namespace pando::replica {

class Retired {
 public:
  static constexpr size_t kRemembered = 64;

  // Must be called with every new membership.
  void Update(const model::Membership& membership) {
    for (const model::Member& member : last_.members) {
      const model::Member* still = membership.Find(member.id);
      if (!member.storage || (still != nullptr && still->storage == member.storage)) continue;
      storages_.push_back(member.storage);
      if (storages_.size() > kRemembered) storages_.pop_front();
    }
    last_ = membership;
  }
  bool Has(model::StorageId storage) const {
    return storage && std::find(storages_.begin(), storages_.end(), storage) != storages_.end();
  }

 private:
  model::Membership last_;
  std::deque<model::StorageId> storages_;
};

}  // namespace pando::replica

#endif  // PANDO_REPLICA_MEMBERS_RETIRED_H_
