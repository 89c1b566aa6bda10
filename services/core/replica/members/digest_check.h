// DigestCheck compares the members' states, with the logic of replica/members/digests.h. Each
// member sends the digest of its state to the leader, which sends the majority's digest to all. A
// server whose own digest differs from that stops.
//
// Owned by the replica; core thread only.
#ifndef PANDO_REPLICA_MEMBERS_DIGEST_CHECK_H_
#define PANDO_REPLICA_MEMBERS_DIGEST_CHECK_H_

#include <cstdint>

#include "io/peers.h"
#include "model/ids.h"
#include "replica/context.h"
#include "replica/members/digests.h"

namespace pando::replica {

class DigestCheck {
 public:
  explicit DigestCheck(Context& ctx) : ctx_(ctx) {}

  void OnApplied(model::Revision revision) {
    if (Digests::IsDue(revision)) Report(revision);
  }
  void On(const io::PeerHello& from, const io::DigestReport& report);
  void On(const io::PeerHello& from, const io::DigestVerdict& verdict);
  // Called when this server becomes the leader.
  void ForgetReports() { digests_.ForgetReports(); }
  // Counts the reported digests again. Called on the leader when the membership has changed.
  void Recount();

  // Returns true if the members' digests differ so that none can reach a majority.
  bool split() const { return digests_.split(); }
  uint64_t mismatches() const { return mismatches_; }

 private:
  void Report(model::Revision revision);
  void Count(model::ServerId from, const io::DigestReport& report);
  void SendVerdict(const io::DigestVerdict& verdict);
  void StopForWrongState();

  Context& ctx_;
  Digests digests_;
  uint64_t mismatches_ = 0;
};

}  // namespace pando::replica

#endif  // PANDO_REPLICA_MEMBERS_DIGEST_CHECK_H_
