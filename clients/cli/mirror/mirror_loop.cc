#include "cli/mirror/mirror_loop.h"

#include <algorithm>

#include "absl/status/status.h"
#include "base/status.h"

namespace pando::cli {
namespace {

using Clock = std::chrono::steady_clock;
using std::chrono::milliseconds;

// How often `stopped` is called while the loop is idle.
constexpr milliseconds kMirrorAskEvery{50};

// Computes how many nodes to check again, so that each is checked once per `round`.
class Pace {
 public:
  explicit Pace(milliseconds round) : round_(round), since_(Clock::now()) {}

  size_t Due(size_t nodes) {
    if (round_ <= milliseconds(0)) return 0;
    const std::chrono::duration<double> passed = Clock::now() - since_;
    const double due = static_cast<double>(nodes) * (passed / round_);
    if (due < 1) return 0;
    since_ = Clock::now();
    return std::min(static_cast<size_t>(due), nodes);
  }

 private:
  const milliseconds round_;
  Clock::time_point since_;
};

}  // namespace

absl::Status RunMirrorLoop(Mirror* mirror, const MirrorLoop& loop) {
  Pace pace(loop.recheck);
  bool following = false;
  bool finishing = false;
  while (!mirror->done()) {
    const absl::StatusOr<bool> read = loop.source(mirror);
    if (!read.ok()) return read.status();
    const absl::StatusOr<bool> written = loop.target(mirror);
    if (!written.ok()) return written.status();
    if (mirror->top_is_missing()) return absl::NotFoundError("there is no such node");
    if (!following && mirror->caught_up() && !loop.once) {
      following = true;
      loop.on_following();
    }
    if (!finishing && (loop.stopped() || (loop.once && mirror->caught_up()))) {
      finishing = true;
      loop.on_finishing();
      mirror->Finish();
      continue;
    }
    if (following && !finishing) mirror->RecheckSome(pace.Due(mirror->known()));
    if (!*read && !*written) loop.bell->Wait(kMirrorAskEvery);
  }
  return absl::OkStatus();
}

absl::StatusOr<bool> DiscardWrites(Mirror* mirror) {
  bool any = false;
  while (const std::optional<Write> write = mirror->NextWrite()) {
    mirror->Written(*write, "");
    any = true;
  }
  return any;
}

}  // namespace pando::cli
