// GroupCommit decides whether a leader lets commands wait until its last batch is committed.
//
// A batch costs every server a sync and two messages, however few commands it has. A command that
// arrives while a batch is being synced has to wait for the disks anyway, so it loses little by
// waiting at the leader. That does not hold if the servers are far apart, and gains nothing if the
// batch is large already or the disks are slow: then commands are proposed at once.
//
// Pure. Owned by Leadership; core thread only.
#ifndef PANDO_REPLICA_REQUESTS_GROUP_COMMIT_H_
#define PANDO_REPLICA_REQUESTS_GROUP_COMMIT_H_

#include <chrono>
#include <cstddef>

#include "base/time.h"
#include "model/ids.h"

namespace pando::replica {

class GroupCommit {
 public:
  // Commands wait only for a batch that was proposed less than this long ago, and only if the last
  // measured batch was committed within this time.
  static constexpr std::chrono::milliseconds kRoundMax{5};
  // Commands do not wait once there are this many of them, or once they have this many bytes.
  static constexpr size_t kCommandsMax = 64;
  static constexpr size_t kBytesMax = size_t{64} << 10;

  // Notes that a batch was proposed whose last entry is `last`.
  void Proposed(base::Instant now, model::Revision last) {
    newest_ = {now, last};
    if (!measured_.last) measured_ = newest_;
  }

  // Returns true if `commands` of `bytes` in all should wait. No timer ends the wait: the commit
  // does, or at the latest the next heartbeat. REQUIRES: called whenever `committed` has risen.
  bool Waits(base::Instant now, model::Revision committed, size_t commands, size_t bytes) {
    if (measured_.last && committed >= measured_.last) {
      quick_ = now - measured_.proposed <= kRoundMax;
      measured_ = {};
    }
    return quick_ && committed < newest_.last && now - newest_.proposed < kRoundMax &&
           commands < kCommandsMax && bytes < kBytesMax;
  }

 private:
  struct Batch {
    base::Instant proposed;
    model::Revision last;
  };

  Batch newest_;
  // The batch whose time to commit is being measured, if any. It is one batch at a time.
  Batch measured_;
  // The last measured batch was committed within kRoundMax.
  bool quick_ = false;
};

}  // namespace pando::replica

#endif  // PANDO_REPLICA_REQUESTS_GROUP_COMMIT_H_
