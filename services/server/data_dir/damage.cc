#include "data_dir/damage.h"

#include <utility>

#include "base/check.h"
#include "base/log.h"
#include "posix/clock.h"

namespace pando::server {

const char* PartName(DamagedPart part) {
  switch (part) {
    case DamagedPart::kLog:
      return "log";
    case DamagedPart::kTree:
      return "tree";
    case DamagedPart::kSnapshot:
      return "snapshot";
    case DamagedPart::kChanges:
      return "changes";
    case DamagedPart::kIdentity:
      return "identity";
  }
  CHECK(false);
}

void DamageRecord::Add(const Damage& damage) {
  base::Log(base::Severity::kWarning, "found damage in the data directory; check the disk",
            {{"part", PartName(damage.part)}, {"damage", damage.what}});
  const base::MutexLock lock(&mutex_);
  ++summary_.files;
  summary_.last_part = damage.part;
  summary_.last_at = posix::Now();
  metrics_.Set(admin::Gauge::kDamageTimestamp, posix::WallNow().ms / 1'000);
  metrics_.Add(admin::Counter::kDamagedFiles);
}

void DamageRecord::SetHasSetAside(bool has) {
  const base::MutexLock lock(&mutex_);
  summary_.set_aside = has;
  metrics_.Set(admin::Gauge::kSetAside, has ? 1 : 0);
}

void DamageRecord::SetKept(std::vector<KeptData> kept) {
  const base::MutexLock lock(&mutex_);
  summary_.kept = std::move(kept);
}

DamageRecord::Summary DamageRecord::summary() const {
  const base::MutexLock lock(&mutex_);
  return summary_;
}

}  // namespace pando::server
