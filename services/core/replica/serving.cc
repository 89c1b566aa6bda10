#include "replica/serving.h"

#include <algorithm>

#include "model/mutant.h"

namespace pando::replica {
namespace {

// Returns true if `condition` has held for `duration` without a break.
bool HasLasted(bool condition, base::Duration duration, base::Instant now,
               std::optional<base::Instant>* since) {
  if (!condition) {
    since->reset();
    return false;
  }
  if (!since->has_value()) *since = now;
  return now - **since >= duration;
}

// Returns the state that follows from the leader's verdict on this server, if any. The verdicts of
// a full disk and of catching up are ignored, because a server knows of both by itself.
std::optional<Serving::State> StateFor(model::Health verdict) {
  switch (verdict) {
    case model::Health::kUnreachable:
      return Serving::State::kUnheard;
    case model::Health::kSlowDisk:
      return Serving::State::kSlowDisk;
    case model::Health::kLagging:
      return Serving::State::kLate;
    default:
      return std::nullopt;
  }
}

}  // namespace

void Serving::Update(base::Instant now, const Facts& facts) {
  if (!start_target_ && facts.committed_in_term) start_target_ = facts.committed;
  has_caught_up_ = facts.has_cluster && start_target_ && facts.applied >= *start_target_;
  state_ = Decide(now, facts);
  if (readable_) return;
  const bool replayed = facts.has_cluster && !facts.rejoining && !facts.doubts_tail &&
                        facts.applied >= std::max(facts.committed, facts.last_recovered_write);
  readable_ = state_ == State::kServing || (state_ == State::kNoLeader && replayed) ||
              Is(model::Mutant::kReadBeforeReplay);
}

Serving::State Serving::Decide(base::Instant now, const Facts& facts) {
  const bool no_leader =
      HasLasted(!facts.has_leader && !facts.halted, no_leader_max_, now, &no_leader_since_);
  const bool disk_full = HasLasted(facts.disk_full, kDiskFullGrace, now, &disk_full_since_);
  // A verdict counts only after it has lasted for a while, because a server that was merely
  // suspended reads outdated verdicts when it resumes.
  const std::optional<State> verdict = facts.rejoining ? std::nullopt : StateFor(facts.left_behind);
  const bool left_behind = HasLasted(verdict.has_value(), no_leader_max_, now, &left_behind_since_);
  if (facts.stopping) return State::kStopping;
  if (facts.halted) return State::kHalted;
  if (facts.stalled) return State::kStalled;
  if (no_leader) {
    lag_ = {};
    return State::kNoLeader;
  }
  if (!facts.has_leader) return state_ == State::kHalted ? State::kStarting : state_;
  if (disk_full) return State::kDiskFull;
  const bool started = has_caught_up_ && !facts.below_floor;
  const bool keeps_up = lag_.Update(now, facts.applied, facts.committed) && started;
  const bool behind = !keeps_up && (lag_.At(now) >= lag_max_ || state_ == State::kBehind);
  if (left_behind && !(behind && verdict == State::kLate)) return *verdict;
  if (behind) return State::kBehind;
  if (keeps_up) return facts.rejoining ? State::kRejoining : State::kServing;
  return state_ == State::kServing ? state_ : State::kCatchingUp;
}

const char* Serving::reason() const {
  switch (state_) {
    case State::kServing:
      return "";
    case State::kStarting:
      return "the server has just started and knows no leader yet";
    case State::kCatchingUp:
      return "the server is catching up with the leader";
    case State::kNoLeader:
      return "the server knows no leader: it cannot reach a majority of the voters";
    case State::kBehind:
      return "the server has fallen behind the leader by more than --stall-timeout";
    case State::kDiskFull:
      return "the server's disk is full and the ensemble goes on without it: free some space";
    case State::kStalled:
      return "the server has worked on one request for longer than --stall-timeout";
    case State::kHalted:
      return "the server waits for an operator's command";
    case State::kUnheard:
      return "the leader does not hear this server: check that it can connect to the leader";
    case State::kSlowDisk:
      return "the server's disk is slow or hangs, and the ensemble goes on without it";
    case State::kLate:
      return "the server's acknowledgements reach the leader later than --stall-timeout allows";
    case State::kRejoining:
      return "the server has caught up, and waits for the leader to give it its place or its vote";
    case State::kStopping:
      return "the server is stopping";
  }
  return "";
}

}  // namespace pando::replica
