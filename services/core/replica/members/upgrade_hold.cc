#include "replica/members/upgrade_hold.h"

#include <algorithm>
#include <cstdint>
#include <limits>
#include <optional>
#include <string>

#include "absl/strings/str_cat.h"
#include "model/machine_version.h"

namespace pando::replica {
namespace {

// Returns the highest version that the running process of `member` supports, or nullopt if this
// server does not hear it. A member that is down may come back with any binary.
std::optional<uint32_t> VersionOfProcess(const Context& ctx, const Channels& channels,
                                         const model::Member& member) {
  if (member.id == ctx.options.id) return ctx.options.self.version_max;
  const auto found = channels.all().find(member.id);
  if (found == channels.all().end()) return std::nullopt;
  const Channels::Channel& channel = found->second;
  if (!ctx.IsMember(channel.hello) || ctx.now() >= channel.heard + ctx.silence_max()) {
    return std::nullopt;
  }
  return channel.hello.self.version_max;
}

model::Error CannotFinalize(const model::Member& member, const std::string& why) {
  return {.reason = model::Reason::kInvalidArgument,
          .detail = absl::StrCat("the upgrade cannot be declared final, because member ",
                                 member.id.value(), " ", why)};
}

}  // namespace

uint32_t CommonVersion(const model::Membership& membership) {
  uint32_t common = std::numeric_limits<uint32_t>::max();
  for (const model::Member& member : membership.members) {
    common = std::min(common, member.version_max);
  }
  return common;
}

void ApplyUpgradeHold(const Context& ctx, model::Membership* next) {
  uint32_t reached = ctx.ReachedVersion();
  // Servers that take over from ZooKeeper all begin with this version, whatever their binaries
  // support, and one that has never started keeps it. No release ends with it, so the way back
  // leads to the oldest binary that has been recorded since.
  if (CommonVersion(ctx.raft.membership()) == model::kMoveVersion) {
    reached = std::numeric_limits<uint32_t>::max();
    for (const model::Member& member : ctx.raft.membership().members) {
      if (member.version_max > model::kMoveVersion) reached = std::min(reached, member.version_max);
    }
  }
  for (model::Member& member : next->members) {
    member.version_max = std::min(member.version_max, reached);
  }
}

model::Error ChooseFinalVersion(const Context& ctx, const Channels& channels,
                                model::SetMachineVersion* command) {
  // Otherwise this server may not know all members.
  if (ctx.serving->state() != Serving::State::kServing) return ctx.NotServing();
  uint32_t newest = ctx.options.self.version_max;
  for (const model::Member& member : ctx.raft.membership().members) {
    newest = std::max(newest, VersionOfProcess(ctx, channels, member).value_or(0));
  }
  command->version = newest;
  if (newest <= ctx.state.version()) return {};
  for (const model::Member& member : ctx.raft.membership().members) {
    const std::optional<uint32_t> version = VersionOfProcess(ctx, channels, member);
    if (!version) {
      return CannotFinalize(member, absl::StrCat("is not connected to server ",
                                                 ctx.options.id.value(), ": start or remove it"));
    }
    if (*version < newest) {
      return CannotFinalize(
          member, absl::StrCat("supports only version ", *version, " of the state machine, not ",
                               newest, ": upgrade it"));
    }
  }
  return {};
}

}  // namespace pando::replica
