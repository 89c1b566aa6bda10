// These are the facts by which the servers of two ensembles of one line decide which of them goes
// on (docs/protocols.md). A line is an ensemble with all successors that restores and recoveries
// have made of it.
#ifndef PANDO_MODEL_SUCCESSION_H_
#define PANDO_MODEL_SUCCESSION_H_

#include <compare>
#include <cstddef>
#include <cstdint>
#include <vector>

#include "model/ids.h"
#include "model/membership.h"

namespace pando::model {

// A successor remembers this many of the ensembles before it.
inline constexpr size_t kPredecessorsMax = 16;

// This is the place of an entry in a log. The order is the one in which Raft compares logs.
struct LogPosition {
  Term term = {};
  Revision revision = {};
  // NOLINTNEXTLINE(modernize-use-nullptr)
  friend auto operator<=>(const LogPosition&, const LogPosition&) = default;
};

// This names a write by the server that has taken it from a client. The order is that of the writes
// of one data directory.
struct WriteNumber {
  StartCount start = {};
  SourceNumber number = {};
  // NOLINTNEXTLINE(modernize-use-nullptr)
  friend auto operator<=>(const WriteNumber&, const WriteNumber&) = default;
};

// This is what the source of a successor has known of one member. Positions in a log alone would
// not do, because copies and old volumes elect leaders of their own, and use the same positions
// again.
struct MemberTrace {
  StartCount start = {};     // This is the member's newest start.
  WriteNumber written = {};  // This is the member's newest write in the source's data.
  Revision applied = {};     // The member has reported this revision as applied.
  friend bool operator==(const MemberTrace&, const MemberTrace&) = default;
};

// A Predecessor says exactly which data a finished command has given up.
struct Predecessor {
  ClusterId cluster = {};
  uint64_t founded = 0;  // This is as in EnsembleSummary.
  // A member has no storage id and no peer address here if the command has seen it give up its
  // data.
  Membership members = {};
  // These are in the order of `members`.
  std::vector<MemberTrace> traces = {};
  // This is the end of the newest log that the command has seen.
  LogPosition given_up = {};
  // The source is the data directory whose server has built the successor. These three say how far
  // it had come. If it is known to have come further, the successor was built on a copy of it.
  StorageId source = {};
  StartCount source_start = {};
  LogPosition source_end = {};
  friend bool operator==(const Predecessor&, const Predecessor&) = default;
};

// This is what a server keeps on its disk about the line of its ensemble.
struct Lineage {
  ClusterId cluster = {};
  // The newest comes first. All servers of a successor have the same list, which never changes.
  std::vector<Predecessor> predecessors = {};
  // If this is set, the server has met that ensemble, and serves no more with its present data.
  ClusterId stopped_for = {};
  friend bool operator==(const Lineage&, const Lineage&) = default;
};

// A server tells this about its ensemble when it calls another server, and when it refuses a call
// from another ensemble.
struct EnsembleSummary {
  Lineage lineage = {};
  // This is the root's ctime, which tells apart two foundings with one --cluster-id. It is only
  // ever compared for equality.
  uint64_t founded = 0;
  uint64_t voters = 0;
  bool has_leader = false;
  bool has_writes = false;  // A client has written since the ensemble began.
  // The server has proof that this successor was built on a copy of a data directory.
  ClusterId exposed_copy = {};
  friend bool operator==(const EnsembleSummary&, const EnsembleSummary&) = default;
};

}  // namespace pando::model

#endif  // PANDO_MODEL_SUCCESSION_H_
