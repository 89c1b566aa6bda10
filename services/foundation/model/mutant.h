// Mutants: deliberate bugs that test whether the simulator finds them (docs/simulation.md). At most
// one is active in a process.
//
// Only tests/mutants is built with PANDO_MUTANTS. Elsewhere Is() is the constant false and the
// compiler removes the mutants. A test checks that kMutantMark is in no other binary.
//
//   if (Is(Mutant::kVoteForgotten)) vote_ = {};
#ifndef PANDO_MODEL_MUTANT_H_
#define PANDO_MODEL_MUTANT_H_

#include <cstdint>

namespace pando::model {

enum class Mutant : uint8_t {
  kNone,
  // The log on disk.
  kAckBeforeSync,
  kApplyBeforeSync,
  kSyncSkipped,
  kPromiseBeforeSync,
  // Elections.
  kVoteForgotten,
  kVoteForShorterLog,
  kWipedMemberVotes,
  kPreVoteSkipped,
  kQuorumUnchecked,
  // Replication.
  kRecoveredIsCommitted,
  kPriorTermCounted,
  kLearnerCounted,
  kUnverifiedCommitted,
  kOldAppendCuts,
  kTwoChangesAtOnce,
  // Joining.
  kAnyoneJoins,
  // Repair.
  kNeededDamageSkipped,
  kReplacementKeepsVote,
  kReplacementKeepsProgress,
  kPromotedTooEarly,
  kLiveMemberReplaced,
  kLostDataFounds,
  kRepairEndsEarly,
  // Succession.
  kLaterWritesGivenUp,
  kRivalGoesOn,
  kCopyReplacesOriginal,
  kUnfinishedCounts,
  kRolesFromFlags,
  kRemovalForgotten,
  kRevisionJumpsAddUp,
  kStrangerPrevails,
  kLeasesNotAwaited,
  // Reads.
  kReadBeforeReplay,
  kReadBeforeNoop,
  kReadUnconfirmed,
  kMinRevisionIgnored,
  kCutOffServerAnswers,
  kPageOfLaterRevision,
  // Sessions, commands and watches.
  kLeasesCutShort,
  kLeaseGraceNotLogged,
  kExpiryUnconfirmed,
  kUpkeepOverloaded,
  kWaitingRequestsRenew,
  kLocalClockApplied,
  kMovedSessionWrites,
  kRetryAppliedTwice,
  kRetryLacksData,
  kFifoBroken,
  kEventsSkipped,
  kNamespaceEventLeaks,
  // Locks.
  kStandInOfAnotherDeleted,
  kPlacesShownToSorters,
  kLateAttemptJoins,
  kKeptPlaceGivenUp,
  kCount,
};

#ifdef PANDO_MUTANTS
// Present in every object file that includes this header.
[[gnu::used]] inline constexpr char kMutantMark[] = "this binary has a bug in it on purpose";
inline Mutant active_mutant = Mutant::kNone;
inline bool Is(Mutant mutant) { return active_mutant == mutant; }
#else
constexpr bool Is(Mutant) { return false; }
#endif

}  // namespace pando::model

#endif  // PANDO_MODEL_MUTANT_H_
