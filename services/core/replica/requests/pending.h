// Pending: the commands that this server has numbered and not applied yet, in order.
//
// A numbered command cannot be withdrawn. If its caller's deadline passes, the caller gets an error
// with `maybe_applied`, and the command keeps its place. If it has to be sent again, it is replaced
// by a Noop with the same number, so that the numbers have no gap.
//
// Owned by the replica; core thread only.
#ifndef PANDO_REPLICA_REQUESTS_PENDING_H_
#define PANDO_REPLICA_REQUESTS_PENDING_H_

#include <cstddef>
#include <optional>
#include <utility>
#include <vector>

#include "absl/container/btree_set.h"
#include "base/ring_buffer.h"
#include "base/time.h"
#include "model/command.h"
#include "model/ids.h"
#include "replica/requests/lanes.h"
#include "replica/turn_budget.h"

namespace pando::replica {

struct PendingCommand {
  model::Command command;
  size_t bytes = 0;     // size in memory
  uint64_t growth = 0;  // what it may add to the memory of the state
  Responder responder;
  base::Instant arrived;
  base::Instant deadline = base::kNever;
  bool answered = false;  // its caller's deadline has passed
  bool sent = false;      // to a leader at least once, so it may be applied
};

class Pending {
 public:
  explicit Pending(model::Source source) : source_(source) {}

  // Gives the command its source and the next number, and stores it.
  PendingCommand* Add(PendingCommand&& pending);

  // Removes the command `number`, which was applied. REQUIRES: it is the oldest one.
  void RemoveApplied(model::SourceNumber number);

  // Moves all later deadlines to `deadline`.
  void CapDeadlines(base::Instant deadline);
  // Returns the unanswered commands whose deadline has passed, and marks them as answered. The
  // pointers are valid until any other method is called.
  std::vector<PendingCommand*> TakeExpired(base::Instant now);

  // Returns the next command to send; null if there is none, or this turn has sent enough. Sent()
  // advances to the one after it.
  PendingCommand* NextToSend();
  void Sent();
  void BeginTurn() { budget_.Renew(); }
  bool WaitsForNextTurn() const { return budget_.spent() && unsent() > 0; }
  // All commands must be sent again: the leader has changed, or some may be lost.
  void SendAgain();
  // The size of the commands that were sent, and must not be sent again so far.
  size_t sent_bytes() const { return sent_bytes_; }
  // The number of the others.
  size_t unsent() const { return commands_.size() - (next_ - first_); }
  // Returns the oldest command; null if there is none.
  const PendingCommand* oldest() const { return commands_.empty() ? nullptr : &commands_[0]; }

  base::Instant next_deadline() const {
    return deadlines_.empty() ? base::kNever : deadlines_.begin()->first;
  }
  // The commands from the first of these numbers up to before the second are pending.
  model::SourceNumber first_number() const { return first_; }
  model::SourceNumber end_number() const { return first_ + commands_.size(); }
  size_t size() const { return commands_.size(); }
  size_t bytes() const { return bytes_; }
  uint64_t growth() const { return growth_; }
  model::Source source() const { return source_; }

 private:
  const model::Source source_;
  base::RingBuffer<PendingCommand> commands_;
  size_t bytes_ = 0;              // of all commands
  uint64_t growth_ = 0;           // of all commands
  size_t sent_bytes_ = 0;         // of those before next_
  model::SourceNumber first_{1};  // the number of commands_[0]
  model::SourceNumber next_{1};   // the first that was not sent; at least first_
  absl::btree_set<std::pair<base::Instant, model::SourceNumber>> deadlines_;
  SendBudget budget_;
};

}  // namespace pando::replica

#endif  // PANDO_REPLICA_REQUESTS_PENDING_H_
