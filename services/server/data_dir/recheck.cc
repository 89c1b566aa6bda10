#include "data_dir/recheck.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "absl/strings/str_cat.h"
#include "data_dir/repair.h"
#include "posix/clock.h"
#include "posix/posix_disk.h"
#include "posix/uncached_disk.h"
#include "store/set_aside.h"

namespace pando::server {
namespace {

// The pause is this many times as long as the last check, because the server may be receiving its
// data on the same disk.
constexpr int kPausePerCheck = 4;

}  // namespace

absl::Status CheckSound(io::Disk* disk) {
  const absl::StatusOr<Verified> verified = VerifyDataDir(disk);
  if (!verified.ok()) return verified.status();
  if (!verified->files.damages.empty()) return absl::DataLossError(verified->files.damages.front());
  return verified->files.tree_is_readable ? absl::OkStatus()
                                          : absl::DataLossError("the tree is missing");
}

absl::Status VerifyUncached(const std::string& dir, const std::function<bool()>& goes_on) {
  const absl::StatusOr<std::unique_ptr<posix::PosixDisk>> disk =
      posix::PosixDisk::Open(dir, posix::PosixDisk::IfMissing::kFail, 0);
  if (!disk.ok()) return disk.status();
  (*disk)->WaitWithoutLimit();
  posix::UncachedDisk uncached(disk->get(), [&](size_t) { return goes_on(); });
  return CheckSound(&uncached);
}

Recheck::Recheck(std::string data_dir, std::function<void()> on_sound)
    : data_dir_(std::move(data_dir)),
      on_sound_(std::move(on_sound)),
      thread_("pando-recheck", [this] { Run(); }) {}

void Recheck::Cancel() {
  const base::MutexLock lock(&mutex_);
  cancelled_ = true;
  cancelled_changed_.NotifyAll();
}

void Recheck::Run() {
  const auto goes_on = [this] { return Pause(base::Duration(0)); };
  for (base::Duration pause = kRecheckInterval; Pause(pause);) {
    const base::Instant started = posix::Now();
    if (VerifyUncached(absl::StrCat(data_dir_, "/", store::kDamagedDir), goes_on).ok() && goes_on())
      return on_sound_();
    pause = std::max(kRecheckInterval, (posix::Now() - started) * kPausePerCheck);
  }
}

bool Recheck::Pause(base::Duration duration) {
  const base::Instant until = posix::Now() + duration;
  const base::MutexLock lock(&mutex_);
  while (!cancelled_ && posix::Now() < until) {
    cancelled_changed_.WaitFor(&mutex_, until - posix::Now());
  }
  return !cancelled_;
}

}  // namespace pando::server
