#include "replica/members/bootstrap.h"

#include <algorithm>
#include <chrono>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "model/lineage.h"

namespace pando::replica {
namespace {

// After this time the caller is told which servers are missing. It may then repeat the command.
constexpr base::Duration kBootstrapTimeout = std::chrono::seconds(3);
constexpr base::Duration kBootstrapRequestInterval = std::chrono::seconds(1);
// How long a server takes part in the formation after the last sign of a command.
constexpr base::Duration kBootstrapPermission = 3 * kBootstrapRequestInterval;

std::string DescribeConfiguredId(model::ClusterId cluster) {
  return cluster ? "the --cluster-id " + model::ClusterIdText(cluster) : "no id in --cluster-id";
}

}  // namespace

void Bootstrap::Add(base::Instant deadline, Responder responder) {
  if (commands_.empty()) agreed_.clear();
  commands_.push_back({std::move(responder), std::min(deadline, ctx_.now() + kBootstrapTimeout)});
  next_request_ = ctx_.now();
}

std::string Bootstrap::FindObstacle() const {
  if (ctx_.options.initial_membership.members.empty()) {
    return "it has --join, so it waits to be added to an ensemble that exists";
  }
  if (ctx_.life->has_lost_data())
    return "it has lost the data of an ensemble that exists, and waits for that";
  // Without an id, nothing shows that the calling ensemble is not the one whose data is missing.
  const bool may_have_ensemble = ctx_.known_ensembles->refused() && !ctx_.options.cluster;
  return may_have_ensemble ? ctx_.known_ensembles->DescribeRefused(ctx_.options) : "";
}

void Bootstrap::On(const io::PeerHello& from, const io::BootstrapRequest& request) {
  std::string refusal;
  if (ctx_.state.cluster()) {
    refusal = "it has the data of the ensemble " + model::ClusterIdText(ctx_.state.cluster());
  } else if (request.cluster != ctx_.options.cluster) {
    refusal = absl::StrCat("it has ", DescribeConfiguredId(ctx_.options.cluster), ", and server ",
                           from.id.value(), " has ", DescribeConfiguredId(request.cluster));
  } else if (refusal = FindObstacle(); refusal.empty()) {
    if (ctx_.options.initial_membership.Find(from.id) == nullptr) {
      refusal = "its --initial-cluster is " + lifecycle::ListText(ctx_.options.initial_membership);
    }
  }
  if (refusal.empty() && request.all_agreed) founding_.Permit(ctx_.now() + kBootstrapPermission);
  ctx_.Enqueue(from.id, io::BootstrapReply{std::move(refusal)});
}

void Bootstrap::On(const io::PeerHello& from, const io::BootstrapReply& reply) {
  if (commands_.empty() || agreed_.contains(from.id)) return;
  if (!reply.refusal.empty()) {
    // Once an earlier command has begun the formation, a server may refuse because that has
    // succeeded.
    if (ctx_.life->forming() == nullptr || ctx_.life->IsPermittedAt(ctx_.now())) return;
    return RefuseAll({.reason = model::Reason::kInvalidArgument,
                      .detail = absl::StrCat("server ", from.id.value(),
                                             " cannot found an ensemble: ", reply.refusal)});
  }
  agreed_.insert(from.id);
  if (DescribeSilent().empty()) next_request_ = ctx_.now();
}

void Bootstrap::Tick() {
  if (commands_.empty()) return;
  if (ctx_.shutting_down()) return RefuseAll(ctx_.NotServing());
  if (ctx_.state.cluster()) {
    for (const Command& command : std::exchange(commands_, {})) {
      ctx_.Answer(command.responder, {},
                  {.revision = ctx_.state.applied(), .result = ctx_.raft.membership()});
    }
    return;
  }
  if (const std::string obstacle = FindObstacle(); !obstacle.empty()) {
    return RefuseAll({.reason = model::Reason::kInvalidArgument,
                      .detail = absl::StrCat("server ", ctx_.options.id.value(),
                                             " cannot found an ensemble: ", obstacle)});
  }
  const std::string silent = DescribeSilent();
  if (ctx_.now() >= next_request_) AskOthers({ctx_.options.cluster, silent.empty()});
  std::erase_if(commands_, [&](const Command& command) {
    if (ctx_.now() < command.until) return false;
    model::Error error = ctx_.NotServing();
    if (!silent.empty()) {
      error.detail = "a bootstrap needs all servers of --initial-cluster; no answer from " + silent;
    }
    ctx_.Refuse(command.responder, std::move(error));
    return true;
  });
  if (silent.empty() && !commands_.empty()) founding_.Permit(ctx_.now() + kBootstrapPermission);
}

base::Instant Bootstrap::next_deadline() const {
  base::Instant next = base::kNever;
  for (const Command& command : commands_) next = std::min({next, next_request_, command.until});
  return next;
}

std::string Bootstrap::DescribeSilent() const {
  std::string text;
  for (const model::Member& member : ctx_.options.initial_membership.members) {
    if (member.id == ctx_.options.id || agreed_.contains(member.id)) continue;
    absl::StrAppend(&text, text.empty() ? "" : ", ", "server ", member.id.value(), " at ",
                    member.peer_address);
  }
  return text;
}

void Bootstrap::AskOthers(const io::BootstrapRequest& request) {
  next_request_ = ctx_.now() + kBootstrapRequestInterval;
  for (const model::Member& member : ctx_.options.initial_membership.members) {
    if (channels_.Of(member.id) != nullptr) ctx_.Enqueue(member.id, request);
  }
}

void Bootstrap::RefuseAll(const model::Error& error) {
  for (const Command& command : std::exchange(commands_, {})) ctx_.Refuse(command.responder, error);
}

}  // namespace pando::replica
