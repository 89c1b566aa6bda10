// sim_mutants [NAME…]: tests that the simulator finds each intentional bug (mutant), or the given
// ones, within a limited number of seeds, starting at 1. Then runs these seeds without the bugs,
// which must pass.
// sim_mutants --trace NAME SEED: runs one of them, and prints what happens.
//
// Prints which check found each mutant, and with which seed. Exit status 1: one was not found.
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <iterator>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "model/mutant.h"
#include "sim/cluster.h"
#include "sim/overload_run.h"
#include "sim/successions/random_run.h"

namespace {

using pando::model::Mutant;

enum class Kind : uint8_t { kCluster, kSuccessions, kOverload };

struct Hunt {
  Mutant mutant;
  const char* name;
  uint64_t seeds_max;
  Kind kind = Kind::kCluster;  // This is the kind of run whose seeds find it.
};

constexpr Hunt kHunts[] = {
    {Mutant::kAckBeforeSync, "ack-before-sync", 40},
    {Mutant::kApplyBeforeSync, "apply-before-sync", 120},
    {Mutant::kSyncSkipped, "sync-skipped", 20},
    {Mutant::kPromiseBeforeSync, "promise-before-sync", 60},
    {Mutant::kVoteForgotten, "vote-forgotten", 20},
    {Mutant::kVoteForShorterLog, "vote-for-shorter-log", 60},
    {Mutant::kWipedMemberVotes, "wiped-member-votes", 120},
    {Mutant::kPreVoteSkipped, "pre-vote-skipped", 20},
    {Mutant::kQuorumUnchecked, "quorum-unchecked", 20},
    {Mutant::kRecoveredIsCommitted, "recovered-is-committed", 60},
    {Mutant::kPriorTermCounted, "prior-term-counted", 60},
    {Mutant::kLearnerCounted, "learner-counted", 60},
    {Mutant::kUnverifiedCommitted, "unverified-committed", 60},
    {Mutant::kOldAppendCuts, "old-append-cuts", 20},
    {Mutant::kTwoChangesAtOnce, "two-changes-at-once", 150},
    {Mutant::kAnyoneJoins, "anyone-joins", 60},
    {Mutant::kNeededDamageSkipped, "needed-damage-skipped", 60},
    {Mutant::kReplacementKeepsVote, "replacement-keeps-vote", 60},
    {Mutant::kReplacementKeepsProgress, "replacement-keeps-progress", 60},
    {Mutant::kPromotedTooEarly, "promoted-too-early", 60},
    {Mutant::kLiveMemberReplaced, "live-member-replaced", 120},
    {Mutant::kLostDataFounds, "lost-data-founds", 60},
    {Mutant::kRepairEndsEarly, "repair-ends-early", 120},
    {Mutant::kLaterWritesGivenUp, "later-writes-given-up", 100, Kind::kSuccessions},
    {Mutant::kRivalGoesOn, "rival-goes-on", 100, Kind::kSuccessions},
    {Mutant::kCopyReplacesOriginal, "copy-replaces-original", 40, Kind::kSuccessions},
    {Mutant::kUnfinishedCounts, "unfinished-counts", 100, Kind::kSuccessions},
    {Mutant::kRolesFromFlags, "roles-from-flags", 40, Kind::kSuccessions},
    {Mutant::kRemovalForgotten, "removal-forgotten", 40, Kind::kSuccessions},
    {Mutant::kRevisionJumpsAddUp, "revision-jumps-add-up", 100, Kind::kSuccessions},
    {Mutant::kStrangerPrevails, "stranger-prevails", 40, Kind::kSuccessions},
    {Mutant::kLeasesNotAwaited, "leases-not-awaited", 40, Kind::kSuccessions},
    {Mutant::kReadBeforeReplay, "read-before-replay", 20},
    {Mutant::kReadBeforeNoop, "read-before-noop", 300},
    {Mutant::kReadUnconfirmed, "read-unconfirmed", 200},
    {Mutant::kMinRevisionIgnored, "min-revision-ignored", 120},
    {Mutant::kCutOffServerAnswers, "cut-off-server-answers", 60},
    {Mutant::kPageOfLaterRevision, "page-of-later-revision", 20},
    {Mutant::kLeasesCutShort, "leases-cut-short", 20},
    {Mutant::kLeaseGraceNotLogged, "lease-grace-not-logged", 60},
    {Mutant::kExpiryUnconfirmed, "expiry-unconfirmed", 250},
    {Mutant::kUpkeepOverloaded, "upkeep-overloaded", 5, Kind::kOverload},
    {Mutant::kWaitingRequestsRenew, "waiting-requests-renew", 5, Kind::kOverload},
    {Mutant::kLocalClockApplied, "local-clock-applied", 20},
    {Mutant::kMovedSessionWrites, "moved-session-writes", 20},
    {Mutant::kRetryAppliedTwice, "retry-applied-twice", 20},
    {Mutant::kRetryLacksData, "retry-lacks-data", 60},
    {Mutant::kFifoBroken, "fifo-broken", 30},
    {Mutant::kEventsSkipped, "events-skipped", 120},
    {Mutant::kNamespaceEventLeaks, "namespace-event-leaks", 120},
    {Mutant::kStandInOfAnotherDeleted, "stand-in-of-another-deleted", 60},
    {Mutant::kPlacesShownToSorters, "places-shown-to-sorters", 60},
    {Mutant::kLateAttemptJoins, "late-attempt-joins", 60},
    {Mutant::kKeptPlaceGivenUp, "kept-place-given-up", 60},
};
static_assert(std::size(kHunts) + 1 == static_cast<size_t>(Mutant::kCount));

// A seed that takes longer does not count as found. Its process is killed, and the test fails.
constexpr unsigned kSecondsMax = 60;

struct Outcome {
  bool passed = false;
  bool found = false;  // a check has aborted it
  std::string words;   // its message
};

std::string FirstLine(const std::string& text) { return text.substr(0, text.find('\n')); }

void RunSeed(const Hunt& hunt, uint64_t seed, const pando::sim::TraceLine& trace) {
  if (hunt.kind == Kind::kSuccessions) {
    pando::sim::RunSuccessions(seed, trace);
  } else if (hunt.kind == Kind::kOverload) {
    pando::sim::RunOverload(seed);
  } else {
    pando::sim::RunCluster(seed, trace);
  }
}

// Runs a seed in a separate process, because failed checks abort it.
Outcome Run(const Hunt& hunt, Mutant mutant, uint64_t seed) {
  int ends[2];
  if (pipe(ends) != 0) std::exit(2);
  std::fflush(stdout);
  const pid_t pid = fork();
  if (pid < 0) std::exit(2);
  if (pid == 0) {
    dup2(ends[1], STDERR_FILENO);
    close(ends[0]);
    close(ends[1]);
    alarm(kSecondsMax);
    pando::model::active_mutant = mutant;
    RunSeed(hunt, seed, nullptr);
    std::_Exit(0);
  }
  close(ends[1]);
  std::string said;
  char buffer[4096];
  for (ssize_t bytes; (bytes = read(ends[0], buffer, sizeof buffer)) > 0;) {
    said.append(buffer, static_cast<size_t>(bytes));
  }
  close(ends[0]);
  int status = 0;
  if (waitpid(pid, &status, 0) != pid) std::exit(2);
  return {.passed = WIFEXITED(status) && WEXITSTATUS(status) == 0,
          .found = WIFSIGNALED(status) && WTERMSIG(status) == SIGABRT,
          .words = FirstLine(said)};
}

// Returns the seed that found the mutant, or 0.
uint64_t Find(const Hunt& hunt) {
  for (uint64_t seed = 1; seed <= hunt.seeds_max; ++seed) {
    const Outcome outcome = Run(hunt, hunt.mutant, seed);
    if (outcome.passed) continue;
    std::printf("%-24s seed %3llu of %3llu: %s\n", hunt.name, static_cast<unsigned long long>(seed),
                static_cast<unsigned long long>(hunt.seeds_max), outcome.words.c_str());
    return outcome.found ? seed : 0;
  }
  std::printf("%-24s NOT FOUND within %llu seeds\n", hunt.name,
              static_cast<unsigned long long>(hunt.seeds_max));
  return 0;
}

const Hunt* HuntOf(std::string_view name) {
  for (const Hunt& hunt : kHunts) {
    if (hunt.name == name) return &hunt;
  }
  std::fprintf(stderr, "there is no mutant %s. The mutants are:\n", std::string(name).c_str());
  for (const Hunt& hunt : kHunts) std::fprintf(stderr, "  %s\n", hunt.name);
  std::exit(2);
}

int Trace(const Hunt& hunt, uint64_t seed) {
  pando::model::active_mutant = hunt.mutant;
  RunSeed(hunt, seed, [](const std::string& line) {
    std::printf("%s\n", line.c_str());
    std::fflush(stdout);  // a violation aborts
  });
  return 0;
}

}  // namespace

int main(int argc, char** argv) {
  if (argc == 4 && std::strcmp(argv[1], "--trace") == 0) {
    return Trace(*HuntOf(argv[2]), std::strtoull(argv[3], nullptr, 10));
  }
  std::set<const Hunt*> hunts;
  for (int i = 1; i < argc; ++i) hunts.insert(HuntOf(argv[i]));
  std::vector<std::pair<const Hunt*, uint64_t>> finders;
  int got_away = 0;
  for (const Hunt& hunt : kHunts) {
    if (argc > 1 && !hunts.contains(&hunt)) continue;
    const uint64_t seed = Find(hunt);
    got_away += seed == 0;
    const auto is_same = [&](const auto& one) {
      return one.first->kind == hunt.kind && one.second == seed;
    };
    if (seed != 0 && std::ranges::none_of(finders, is_same)) finders.emplace_back(&hunt, seed);
  }
  for (const auto& [hunt, seed] : finders) {
    const Outcome outcome = Run(*hunt, Mutant::kNone, seed);
    if (outcome.passed) continue;
    std::printf("seed %llu fails without a mutant: %s\n", static_cast<unsigned long long>(seed),
                outcome.words.c_str());
    ++got_away;
  }
  return got_away == 0 ? 0 : 1;
}
