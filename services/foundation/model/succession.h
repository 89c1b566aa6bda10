// These are the facts by which the servers of two ensembles of one line decide which of them goes
// on (docs/protocols.md). A line is an ensemble with all successors that restores and recoveries
// have made of its data directories. An ensemble that merely has its backup begins another line.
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

// The position of an entry in a log. Positions compare as Raft compares logs: by term, then by
// revision.
struct LogPosition {
  Term term = {};
  Revision revision = {};
  // NOLINTNEXTLINE(modernize-use-nullptr)
  friend auto operator<=>(const LogPosition&, const LogPosition&) = default;
};

// Identifies a write among those that one server has accepted from clients: by the server's start
// count, and the write's number within that start. Only the writes of one data directory can be
// compared.
struct WriteNumber {
  StartCount start = {};
  SourceNumber number = {};
  // NOLINTNEXTLINE(modernize-use-nullptr)
  friend auto operator<=>(const WriteNumber&, const WriteNumber&) = default;
};

// What the source of a successor knew about one member. Log positions alone cannot identify the
// member's data, because copies and old volumes elect leaders of their own, which use the same
// positions again.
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
  // The members of the replaced ensemble. If the command has seen a member give up its data, that
  // member has no storage id and no peer address here.
  Membership members = {};
  // These are in the order of `members`.
  std::vector<MemberTrace> traces = {};
  // This is the end of the newest log that the command has seen.
  LogPosition given_up = {};
  // The source is the data directory whose server has built the successor. These fields are its
  // storage id, and its start count and the end of its log at that time. If that directory is later
  // known to have got further, the successor must have been built on a copy of it.
  StorageId source = {};
  StartCount source_start = {};
  LogPosition source_end = {};
  friend bool operator==(const Predecessor&, const Predecessor&) = default;
};

// This is what a server keeps on its disk about the line of its ensemble.
struct Lineage {
  ClusterId cluster = {};
  // The newest predecessor comes first. All servers of a successor have the same list, which never
  // changes.
  std::vector<Predecessor> predecessors = {};
  // If set, the server has met this rival ensemble, and will not serve again with its present data.
  ClusterId stopped_for = {};
  friend bool operator==(const Lineage&, const Lineage&) = default;
};

// A server sends this summary of its ensemble when it calls another server, and when it refuses a
// call from another ensemble.
struct EnsembleSummary {
  Lineage lineage = {};
  // This is the root's ctime, which tells apart two foundings with one --cluster-id. It is only
  // ever compared for equality.
  uint64_t founded = 0;
  uint64_t voters = 0;
  bool has_leader = false;
  bool has_writes = false;  // A client has written since the ensemble began.
  // If set, the server has proof that the successor with this cluster id was built on a copy of a
  // data directory.
  ClusterId exposed_copy = {};
  friend bool operator==(const EnsembleSummary&, const EnsembleSummary&) = default;
};

}  // namespace pando::model

#endif  // PANDO_MODEL_SUCCESSION_H_
