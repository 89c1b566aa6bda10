#include "sim/raft_invariants.h"

#include <algorithm>
#include <variant>

#include "absl/strings/str_cat.h"
#include "raft/quorum.h"
#include "sim/truth.h"

namespace pando::sim {

void RaftInvariants::OnMessageSent(model::ServerId from, model::StorageId storage,
                                   model::ServerId to, const raft::Message& message) {
  if (const auto* reply = std::get_if<raft::VoteReply>(&message)) {
    if (reply->granted && !reply->pre_vote) RecordVote(from, storage, to, reply->term);
  } else if (const auto* request = std::get_if<raft::VoteRequest>(&message)) {
    // A candidate has voted for itself.
    if (!request->pre_vote) RecordVote(from, storage, from, request->term);
  } else if (const auto* append = std::get_if<raft::AppendReply>(&message)) {
    if (append->accepted) RecordAcknowledgement(from, *append);
  }
}

void RaftInvariants::RecordVote(model::ServerId voter, model::StorageId storage,
                                model::ServerId candidate, model::Term term) {
  votes_[{term, candidate}].insert(storage);
  Promises& promises = promises_[voter];
  if (term > promises.voted_in) {
    promises.voted_in = term;
    promises.candidate = candidate;
  } else if (term == promises.voted_in && candidate != promises.candidate) {
    FailInvariant(absl::StrCat("server ", voter.value(), " votes in term ", term.value(), " for ",
                               promises.candidate.value(), " and for ", candidate.value()));
  }
}

void RaftInvariants::RecordAcknowledgement(model::ServerId from, const raft::AppendReply& reply) {
  Promises& promises = promises_[from];
  if (reply.term > promises.acknowledged_in) {
    promises.acknowledged_in = reply.term;
    promises.acknowledged = reply.match;
  } else if (reply.term == promises.acknowledged_in) {
    promises.acknowledged = std::max(promises.acknowledged, reply.match);
  }
}

void RaftInvariants::Check(model::ServerId server, const raft::Raft& raft,
                           model::Revision committed) {
  CheckPromises(server, raft);
  if (raft.role() != raft::Role::kLeader) return;
  const auto [before, fresh] = committed_before_.try_emplace(raft.term(), raft.committed());
  if (fresh) CheckElected(server, raft);
  // For a leader, known_committed() is at least the first entry of its term. Below that, it may
  // learn of a commit from a snapshot, but not by counting (Raft thesis 3.6.2).
  const bool first_is_committed = raft.committed() >= raft.known_committed();
  const bool news = raft.committed() > before->second && raft.committed() > committed;
  if (!first_is_committed && news) {
    FailInvariant(absl::StrCat("leader ", server.value(), " of term ", raft.term().value(),
                               " calls revision ", raft.committed().value(),
                               " of an earlier term committed"));
  }
}

void RaftInvariants::CheckPromises(model::ServerId server, const raft::Raft& raft) const {
  const auto found = promises_.find(server);
  if (found == promises_.end()) return;
  const Promises& promises = found->second;
  if (raft.term() < std::max(promises.voted_in, promises.acknowledged_in)) {
    FailInvariant(absl::StrCat("server ", server.value(), " was in a later term than ",
                               raft.term().value(), " already"));
  }
  if (raft.term() == promises.voted_in && raft.vote() != promises.candidate) {
    FailInvariant(absl::StrCat("server ", server.value(), " has forgotten its vote for ",
                               promises.candidate.value(), " in term ", raft.term().value()));
  }
  // Within a term, the log keeps everything that was acknowledged to that term's leader.
  if (raft.term() == promises.acknowledged_in && raft.last_index() < promises.acknowledged) {
    FailInvariant(absl::StrCat("server ", server.value(), " has acknowledged revision ",
                               promises.acknowledged.value(), ", and its log ends with ",
                               raft.last_index().value()));
  }
}

void RaftInvariants::CheckElected(model::ServerId server, const raft::Raft& raft) const {
  const auto votes = votes_.find({raft.term(), server});
  size_t voters = 0;
  size_t granted = 0;
  for (const model::Member& member : raft.membership().members) {
    if (member.role != model::Member::Role::kVoter) continue;
    ++voters;
    granted +=
        member.id == server || (votes != votes_.end() && votes->second.contains(member.storage));
  }
  if (granted >= raft::Majority(voters)) return;
  FailInvariant(absl::StrCat("server ", server.value(), " leads in term ", raft.term().value(),
                             " by ", granted, " votes of ", voters));
}

}  // namespace pando::sim
