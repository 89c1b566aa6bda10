// Agreement: how the servers that replace a ZooKeeper ensemble choose the data to start with.
//
//   waiting ── a quorum is replaced ──► fenced ── a quorum has accepted a plan ──► decided ──► done
//      └─────────────────────── another server has decided ──────────────────────────┘
//
// Once a quorum of ZooKeeper's voters is fenced, ZooKeeper commits nothing more, and the newest of
// them has every committed write. Two quorums can have different newest servers, so the choice is
// one instance of Paxos. The proposer is always the server that has the value which Paxos requires,
// and a server accepts a plan only when it has the plan's data on its disk.
//
// Servers send no commands. Each publishes a Report, and reads those of the others. Pure.
#ifndef PANDO_TAKEOVER_AGREEMENT_H_
#define PANDO_TAKEOVER_AGREEMENT_H_

#include <compare>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>

#include "model/ids.h"
#include "model/membership.h"

namespace pando::takeover {

// How far a ZooKeeper's data reaches, in the order of ZooKeeper's own election.
struct Position {
  uint64_t epoch = 0;
  uint64_t zxid = 0;
  friend auto operator<=>(const Position&,
                          const Position&) = default;  // NOLINT(modernize-use-nullptr): no pointer
};

struct Ballot {
  uint64_t round = 0;  // 0: there is none
  model::ServerId proposer;
  friend auto operator<=>(const Ballot&,
                          const Ballot&) = default;  // NOLINT(modernize-use-nullptr): no pointer
};

// The first state of the ensemble.
struct Plan {
  model::ServerId source;  // whose data it has; none if no server had any
  Position position;
  model::Membership members;  // each voter with the storage id that it will have
  friend bool operator==(const Plan&, const Plan&) = default;
};

enum class Phase : uint8_t { kWaiting, kFenced, kDecided, kDone };

// What a server must remember. From kFenced on, it is the content of the fence.
struct Record {
  Phase phase = Phase::kWaiting;
  Ballot promised;
  Ballot accepted;
  Plan plan;  // the one that is accepted or decided; without members if there is none
  friend bool operator==(const Record&, const Record&) = default;
};

struct Report {
  model::ServerId id;
  model::Membership configured;  // as in its zoo.cfg; a wildcard address is empty
  // None for an observer, and for a voter without data. That one may have lost writes which it has
  // acknowledged, so it counts for no quorum.
  std::optional<Position> position;
  Record record;
  friend bool operator==(const Report&, const Report&) = default;
};

struct Rules {
  size_t quorum = 0;
  // The promised ballot has made no progress for a while, so this server may begin a higher one.
  bool may_preempt = false;
  uint64_t random = 0;  // for storage ids
};

// Returns the next record of `self`, which may be the same. `others` are the voters that answer;
// their reports may be old. Before the caller publishes the record, it must store the data of its
// plan, and then the record. REQUIRES: `self` has not decided.
Record NextRecord(const Report& self, std::span<const Report> others, const Rules& rules);

// Says why `other` does not count for a quorum of `self`, or returns "".
std::string WhyNotCounted(const Report& self, const Report& other);

}  // namespace pando::takeover

#endif  // PANDO_TAKEOVER_AGREEMENT_H_
