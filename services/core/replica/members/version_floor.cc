#include "replica/members/version_floor.h"

#include "absl/strings/str_cat.h"
#include "base/exit.h"

namespace pando::replica {

const io::PeerHello* FindMemberBelowFloor(const Context& ctx, const Channels& channels) {
  if (ctx.ReachedVersion() >= ctx.options.version_floor) return nullptr;
  for (const auto& [id, channel] : channels.all()) {
    const bool is_older = channel.hello.self.version_max <= ctx.options.version_floor;
    if (is_older && ctx.IsMember(channel.hello)) return &channel.hello;
  }
  return nullptr;
}

void StopBelowFloor(Context& ctx, const io::PeerHello& other) {
  const bool is_too_old = other.self.version_max < ctx.options.version_floor;
  ctx.Stop(
      base::ExitStatus::kBinaryTooOld,
      absl::StrCat("server ", other.id.value(),
                   is_too_old ? " runs a release before 0.6.0"
                              : " runs release 0.6.0, but the upgrade to it is not final",
                   ". First upgrade all servers to 0.6.0, this one too, and run `pando "
                   "finalize-upgrade`. Or stop all servers, and start them with this release"));
}

}  // namespace pando::replica
