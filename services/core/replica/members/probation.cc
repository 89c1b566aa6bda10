#include "replica/members/probation.h"

#include <utility>
#include <variant>

#include "raft/output.h"

namespace pando::replica {
namespace {

bool AreTwoProcessesOfOneMember(const io::PeerHello& a, const io::PeerHello& b) {
  return a.storage == b.storage && !IsSameProcess(a, b);
}

}  // namespace

bool Probation::Add(const io::PeerOpened& caller, base::Instant now) {
  Suspect suspect{.caller = caller, .since = now};
  if (Judge(suspect, now) == Verdict::kMember) return false;
  suspects_.push_back(std::move(suspect));
  return true;
}

void Probation::OnMessages(const io::PeerMessages& messages) {
  for (Suspect& suspect : suspects_) {
    if (suspect.caller.channel != messages.channel) continue;
    for (const io::PeerMessage& message : messages.messages) {
      if (const auto* report = std::get_if<io::Report>(&message)) suspect.report = *report;
    }
  }
}

void Probation::Remove(io::ChannelId channel) {
  std::erase_if(suspects_, [channel](const Suspect& one) { return one.caller.channel == channel; });
}

std::optional<Probation::Decided> Probation::TakeDecided(base::Instant now) {
  for (auto suspect = suspects_.begin(); suspect != suspects_.end(); ++suspect) {
    const std::optional<Verdict> verdict = Judge(*suspect, now);
    if (!verdict) continue;
    Decided decided{std::move(suspect->caller), *verdict};
    suspects_.erase(suspect);
    return decided;
  }
  return std::nullopt;
}

std::optional<Probation::Verdict> Probation::Judge(const Suspect& suspect,
                                                   base::Instant now) const {
  const io::PeerHello& hello = suspect.caller.hello;
  if (const auto found = channels_->all().find(hello.id); found != channels_->all().end()) {
    const Channels::Channel& connected = found->second;
    if (AreTwoProcessesOfOneMember(connected.hello, hello) && now < connected.heard + kSilenceMax) {
      // Messages that arrive on the old channel soon after the caller's Hello may have been sent
      // before a restart. Only later ones prove that two processes are running.
      if (connected.heard < suspect.since + kSilenceMax) return std::nullopt;
      return Verdict::kClone;
    }
  }
  const io::PeerPosition* known = positions_->FindContradiction(hello);
  if (known == nullptr) return Verdict::kMember;
  if (!suspect.report) {
    return now < suspect.since + kSilenceMax ? std::nullopt : std::optional(Verdict::kOldCopy);
  }
  const bool too_late =
      suspect.report->applied >= known->revision || suspect.report->role == raft::Role::kLeader;
  return too_late ? Verdict::kMember : Verdict::kOldCopy;
}

}  // namespace pando::replica
