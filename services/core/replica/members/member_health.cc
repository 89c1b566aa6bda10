#include "replica/members/member_health.h"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "raft/quorum.h"

namespace pando::replica {
namespace {

using model::Health;

// The disk counts as slow if a write to the log has waited this long.
constexpr uint64_t kSlowDiskMs = 1'000;

}  // namespace

bool MemberHealth::UpdateNow() {
  WatchOwnDisk();
  const bool changed = ctx_.IsLeader() && JudgeAll();
  // While a connected member has not caught up, the members are judged in every turn. So that
  // member is reported as healthy no later than its clients see it serve.
  const bool pending = std::any_of(observed_.begin(), observed_.end(), [this](const auto& one) {
    return !one.second.caught_up && (one.first == ctx_.options.id || channels_.Of(one.first));
  });
  next_update_ = pending ? ctx_.now() : ctx_.now() + ctx_.options.raft.heartbeat / 2;
  return changed;
}

void MemberHealth::WatchOwnDisk() {
  own_disk_.Update(ctx_.now(), ctx_.raft.persisted_append(), ctx_.raft.last_append());
  const base::Duration wait = own_disk_.At(ctx_.now());
  disk_wait_ms_ = static_cast<uint64_t>(wait / std::chrono::milliseconds(1));
  if (wait >= ctx_.options.stall_timeout) {
    ctx_.Warn("the disk hangs: a write to the log has waited longer than --stall-timeout");
  } else if (disk_wait_ms_ >= kSlowDiskMs) {
    ctx_.Warn("the disk is slow: a write to the log has waited for more than a second");
  }
}

bool MemberHealth::JudgeAll() {
  const model::Membership& members = ctx_.raft.membership();
  absl::erase_if(observed_, [&](const auto& one) { return members.Find(one.first) == nullptr; });
  std::vector<io::HealthReport::Verdict> verdicts;
  bool changed = members.members.size() != verdicts_.size();
  for (const model::Member& member : members.members) {
    Observed& observed = observed_[member.id];
    if (observed.storage != member.storage) observed = {.storage = member.storage};
    const Health health = Judge(member, &observed);
    observed.caught_up = health == Health::kHealthy;
    verdicts.push_back({member.id, health});
    const Health before = VerdictOn(member.id);
    if (health == before) continue;
    changed = true;
    if (before == Health::kHealthy) {
      ctx_.Warn(absl::StrCat("server ", member.id.value(),
                             " is not healthy: ", model::HealthName(health)));
    }
  }
  SetVerdicts(std::move(verdicts));
  return changed;
}

Health MemberHealth::Judge(const model::Member& member, Observed* observed) const {
  const raft::Progress* progress = ctx_.raft.FindProgress(member.id);  // null for the leader itself
  if (progress == nullptr) {
    observed->disk_wait_ms = disk_wait_ms_;
    observed->behind = ctx_.serving->lags();
    observed->reported = ctx_.now();
  }
  const base::Duration silence_max = ctx_.silence_max();
  const bool slow_disk =
      observed->disk_wait_ms >= kSlowDiskMs && ctx_.now() < observed->reported + silence_max;
  const auto unless_slow_disk = [slow_disk](Health health) {
    return slow_disk ? Health::kSlowDisk : health;
  };
  if (progress != nullptr) {
    const io::PeerHello* hello = channels_.Of(member.id);
    // A slow disk can make a member seem unreachable, because a server answers no heartbeat until
    // the leader's term is on its disk.
    if (hello == nullptr || hello->storage != member.storage ||
        ctx_.now() >= progress->heard + silence_max) {
      observed->lag = {};
      return unless_slow_disk(Health::kUnreachable);
    }
  }
  const bool keeps_up = observed->lag.Update(
      ctx_.now(), progress != nullptr ? progress->match() : ctx_.raft.persisted(),
      ctx_.raft.last_index());
  if (progress != nullptr ? progress->no_space : ctx_.raft.capacity().no_space) {
    return Health::kDiskFull;
  }
  if (observed->behind || observed->lag.At(ctx_.now()) >= ctx_.options.stall_timeout) {
    return unless_slow_disk(Health::kLagging);
  }
  return keeps_up || observed->caught_up ? Health::kHealthy : unless_slow_disk(Health::kCatchingUp);
}

void MemberHealth::SetVerdicts(std::vector<io::HealthReport::Verdict> verdicts) {
  verdicts_ = std::move(verdicts);
  size_t voters = 0;
  voters_healthy_ = learners_healthy_ = 0;
  for (const model::Member& member : ctx_.raft.membership().members) {
    const bool votes = member.role == model::Member::Role::kVoter;
    voters += votes;
    (votes ? voters_healthy_ : learners_healthy_) += VerdictOn(member.id) == Health::kHealthy;
  }
  own_ = VerdictOn(ctx_.options.id);
  const bool goes_on = !ctx_.IsLeader() && voters_healthy_ >= raft::Majority(voters);
  left_behind_ = goes_on ? own_ : Health::kHealthy;
}

void MemberHealth::OnRoleChange() {
  observed_.clear();
  SetVerdicts({});
  next_update_ = ctx_.now();
}

void MemberHealth::On(const io::PeerHello& from, io::HealthReport report) {
  if (from.id == ctx_.raft.leader()) return SetVerdicts(std::move(report.verdicts));
  const auto found = observed_.find(from.id);
  if (found == observed_.end() || found->second.storage != from.storage) return;
  found->second.disk_wait_ms = report.disk_wait_ms;
  found->second.behind = report.behind;
  found->second.reported = ctx_.now();
}

io::HealthReport MemberHealth::Report() const {
  io::HealthReport report{.disk_wait_ms = disk_wait_ms_, .behind = ctx_.serving->lags()};
  if (ctx_.IsLeader()) report.verdicts = verdicts_;
  return report;
}

Health MemberHealth::VerdictOn(model::ServerId id) const {
  for (const io::HealthReport::Verdict& verdict : verdicts_) {
    if (verdict.id == id) return verdict.health;
  }
  return Health::kUnknown;
}

// If the member has just replaced a server with the same id, the last verdict is about that other
// server and does not count.
Health MemberHealth::Of(const model::Member& member) const {
  const auto found = observed_.find(member.id);
  const bool replaced = found != observed_.end() && found->second.storage != member.storage;
  return replaced ? Health::kCatchingUp : VerdictOn(member.id);
}

void MemberHealth::FillIn(Gauges* gauges) const {
  gauges->voters_healthy = voters_healthy_;
  gauges->learners_healthy = learners_healthy_;
  gauges->health = own_;
  gauges->disk_wait_ms = disk_wait_ms_;
}

}  // namespace pando::replica
