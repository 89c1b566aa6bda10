// Membership: the servers of the ensemble. A Raft configuration with addresses.
#ifndef PANDO_MODEL_MEMBERSHIP_H_
#define PANDO_MODEL_MEMBERSHIP_H_

#include <cstdint>
#include <string>
#include <vector>

#include "model/ids.h"

namespace pando::model {

// A member's addresses as a ZooKeeper client gave them in a reconfig. They are only shown.
struct Listing {
  std::string peer_address;
  uint32_t election_port = 0;     // 0: there is no listing
  std::string zookeeper_address;  // may be empty

  bool empty() const { return election_port == 0; }
  friend bool operator==(const Listing&, const Listing&) = default;
};

struct Member {
  enum class Role : uint8_t { kVoter = 1, kLearner = 2 };

  ServerId id;
  StorageId storage;
  Role role = Role::kVoter;
  // HOST:PORT as reached from other machines. Host names are resolved at each connect.
  std::string peer_address;
  std::string client_address;
  std::string http_address;
  std::string zookeeper_address;
  // The machine versions that the member's binary supports.
  uint32_t version_min = 0;
  uint32_t version_max = 0;
  Listing listing;
  // A learner that the leader promotes once it has caught up.
  bool becomes_voter = false;

  friend bool operator==(const Member&, const Member&) = default;
};

struct Membership {
  std::vector<Member> members;  // by id, without repeats
  // The storage ids of the last members that were removed or replaced, the oldest first. A server
  // with one of them is not added just because it asks. Empty below kRetiredStoragesVersion.
  std::vector<StorageId> retired = {};

  // Returns null if there is no such member.
  const Member* Find(ServerId id) const {
    for (const Member& member : members) {
      if (member.id == id) return &member;
    }
    return nullptr;
  }
  Member* Find(ServerId id) {
    return const_cast<Member*>(static_cast<const Membership*>(this)->Find(id));
  }
  friend bool operator==(const Membership&, const Membership&) = default;
};

}  // namespace pando::model

#endif  // PANDO_MODEL_MEMBERSHIP_H_
