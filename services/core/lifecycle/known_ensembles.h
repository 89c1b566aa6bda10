// KnownEnsembles says which ensembles a server without data may follow. A leader's call alone
// proves nothing: the server may have been given the address of a dead member of another ensemble.
//
// If the server has --cluster-id, only that id counts. Otherwise one of these must vouch for the
// ensemble:
//
//   - a server that --initial-cluster or --join names, by calling or by answering a call;
//   - the data that the server has set aside;
//   - `pando restore` or `pando recover-quorum`.
//
// A server that was restored from a backup needs none of this, because it accepts only servers that
// were restored from the same backup.
//
// Invariant: an ensemble for which someone has vouched stays accepted until the process ends.
//
// Pure. Only replica::PeerDirectory changes it.
#ifndef PANDO_LIFECYCLE_KNOWN_ENSEMBLES_H_
#define PANDO_LIFECYCLE_KNOWN_ENSEMBLES_H_

#include <string>

#include "absl/container/btree_set.h"
#include "io/event.h"
#include "io/peers.h"
#include "lifecycle/server_view.h"
#include "model/ids.h"

namespace pando::lifecycle {

class KnownEnsembles {
 public:
  // `lost_cluster` is the ensemble of the data that was set aside, or none.
  explicit KnownEnsembles(model::ClusterId lost_cluster) : lost_cluster_(lost_cluster) {}

  void OnAnswered(const ServerView& self, const io::PeerReady& answer);
  void Vouch(model::ClusterId cluster) { vouched_.insert(cluster); }
  // Called for each caller that was accepted.
  void OnAccepted(const ServerView& self, const io::PeerHello& caller);
  // Returns true if this server may become part of the ensemble `cluster`.
  bool Accepts(const Flags& flags, model::ClusterId cluster) const;
  // Returns true if this server may follow the caller or vote for it. A caller that names no
  // ensemble may have opened its channel before its ensemble had an id.
  bool Accepts(const ServerView& self, const io::PeerHello& caller) const;
  // Returns true, once, if a listed server has answered without belonging to an ensemble. It may
  // belong to one by now, which only a new call shows.
  bool TakeOutdatedAnswers();

  // Called when this server, which has no data, has refused a caller of the ensemble `cluster`.
  void OnRefused(model::ClusterId cluster) { refused_ = cluster; }
  // The ensemble of the last such caller, unless it has been accepted since; otherwise none.
  model::ClusterId refused() const { return refused_; }
  // Returns a sentence that names that ensemble, and says what the operator can do.
  std::string DescribeRefused(const Flags& flags) const;

 private:
  model::ClusterId lost_cluster_;
  model::ClusterId refused_;
  absl::btree_set<model::ClusterId> vouched_;
  bool has_answers_without_cluster_ = false;
};

}  // namespace pando::lifecycle

#endif  // PANDO_LIFECYCLE_KNOWN_ENSEMBLES_H_
