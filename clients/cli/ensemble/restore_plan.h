// This pure function decides which servers `pando restore` restores, and which gets the backup.
#ifndef PANDO_CLIENTS_CLI_ENSEMBLE_RESTORE_PLAN_H_
#define PANDO_CLIENTS_CLI_ENSEMBLE_RESTORE_PLAN_H_

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "cli/ensemble/comparison.h"
#include "cli/ensemble/survey.h"
#include "model/membership.h"

namespace pando::cli {

struct RestorePlan {
  // Returns 0 if no server has the data of the newest ensemble.
  uint64_t cluster() const { return servers.at(first).cluster(); }
  // Returns true if both plans restore the same data directories.
  bool HasSameServers(const RestorePlan& other) const;

  // These members have answered.
  std::map<int64_t, Survey::Answer> servers;
  // This server gets the backup, and builds the successor from it.
  int64_t first = 0;
  // These servers become members although the first server's membership does not have them.
  std::vector<v1::Member> additional_members;
  // These members do not answer.
  std::set<int64_t> silent;
  // These servers of --initial-cluster do not answer, and no endpoint names their hosts.
  std::set<int64_t> left_out;
  // These servers have answered, but were removed from the ensemble. They stay out.
  std::set<int64_t> removed;
  // The backup does not have these empty servers. Only the endpoints and the flags name them.
  std::set<int64_t> new_members;
  // These other servers have voted in the backup's ensemble. No server has data that says what has
  // become of them, and they do not answer.
  std::set<int64_t> missing_voters;
  // These servers keep their data until the successor is finished. Even together with the silent
  // servers, they are no majority of the old ensemble. If the command is interrupted, they and the
  // first server can go on with the old ensemble.
  std::set<int64_t> replaced_last;
  int64_t last_revision = 0;
};

// Returns FAILED_PRECONDITION, with what to do instead, if the servers do not belong together, or
// if those that do not answer could go on as an ensemble and are not in `declared_lost`.
//
// `saved` are the members in the backup, if that is of the servers' ensemble. A server that the
// first server's data does not list gets its role from there, and only otherwise from its flags.
absl::StatusOr<RestorePlan> PlanRestore(const Survey& survey,
                                        const std::vector<std::string>& endpoints,
                                        const std::set<int64_t>& declared_lost,
                                        const model::Membership& saved);

}  // namespace pando::cli

#endif  // PANDO_CLIENTS_CLI_ENSEMBLE_RESTORE_PLAN_H_
