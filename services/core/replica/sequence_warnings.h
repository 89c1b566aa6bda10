// SequenceWarnings: tells the operator of nodes that come near the end of their sequence numbers.
//
// Owned by Reports; core thread only.
#ifndef PANDO_REPLICA_SEQUENCE_WARNINGS_H_
#define PANDO_REPLICA_SEQUENCE_WARNINGS_H_

#include <chrono>
#include <vector>

#include "base/time.h"
#include "model/sequence.h"
#include "replica/context.h"

namespace pando::replica {

class SequenceWarnings {
 public:
  static constexpr base::Duration kReminderInterval = std::chrono::hours(24);

  explicit SequenceWarnings(Context& ctx) : ctx_(ctx) {}

  // Warns of a node when the machine first lists it, when its sequence numbers run out, and once in
  // each kReminderInterval. Does nothing while the state is on the worker.
  void Update();
  // Returns the nodes that were near the end of their sequence numbers at the last Update.
  const std::vector<model::HighSequence>& listed() const { return listed_; }

 private:
  Context& ctx_;
  std::vector<model::HighSequence> listed_;
  base::Instant next_reminder_;
};

}  // namespace pando::replica

#endif  // PANDO_REPLICA_SEQUENCE_WARNINGS_H_
