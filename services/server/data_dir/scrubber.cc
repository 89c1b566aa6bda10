#include "data_dir/scrubber.h"

#include <algorithm>
#include <utility>

#include "posix/clock.h"

namespace pando::server {
namespace {

constexpr base::Duration kRecheckDelay = std::chrono::milliseconds(100);

bool MeansDamage(const absl::Status& status) {
  return absl::IsDataLoss(status) || absl::IsNotFound(status);
}

}  // namespace

Scrubber::Scrubber(posix::PosixDisk* disk, base::Duration interval, ListFiles list,
                   admin::Metrics* metrics)
    : list_(std::move(list)),
      metrics_(*metrics),
      disk_(disk, [this](size_t bytes) { return Pace(bytes); }),
      thread_("pando-scrub", [this, interval] { Run(interval); }) {}

Scrubber::~Scrubber() {
  const base::MutexLock lock(&mutex_);
  stopping_ = true;
  stopped_.NotifyOne();
}

void Scrubber::Run(base::Duration interval) {
  for (base::Duration pause = std::min(interval, kFirstScrubAfter); Pause(pause) && RunPass();
       pause = interval) {
    metrics_.Add(admin::Counter::kScrubPasses);
  }
}

bool Scrubber::RunPass() {
  std::set<std::string> failed;
  for (const ScrubbedFile& file : list_()) {
    const absl::Status status = file.verify(&disk_);
    if (absl::IsCancelled(status)) return false;
    if (status.ok()) continue;
    failed.insert(file.path);
    if (MeansDamage(status) && !unrepaired_.contains(file.path)) RecheckAndRepair(file.path);
  }
  std::erase_if(unrepaired_, [&](const std::string& path) { return !failed.contains(path); });
  return true;
}

void Scrubber::RecheckAndRepair(const std::string& path) {
  if (!Find(path) || !Pause(kRecheckDelay)) return;
  const std::optional<ScrubbedFile> file = Find(path);
  if (!file) return;
  const absl::Status status = file->verify(&disk_);
  if (!MeansDamage(status) || !Find(path)) return;
  if (!file->repair(status)) unrepaired_.insert(path);
}

std::optional<ScrubbedFile> Scrubber::Find(const std::string& path) const {
  for (ScrubbedFile& file : list_()) {
    if (file.path == path) return std::move(file);
  }
  return std::nullopt;
}

bool Scrubber::Pace(size_t bytes) {
  metrics_.Add(admin::Counter::kScrubBytes, bytes);
  return Pause(base::Duration(std::chrono::seconds(1)) * static_cast<int64_t>(bytes) /
               kScrubBytesPerSecond);
}

bool Scrubber::Pause(base::Duration duration) {
  const base::Instant until = posix::Now() + duration;
  const base::MutexLock lock(&mutex_);
  while (!stopping_ && posix::Now() < until) stopped_.WaitFor(&mutex_, until - posix::Now());
  return !stopping_;
}

}  // namespace pando::server
