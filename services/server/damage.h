// Damage that this process has found in its data dir, as the log, the metrics and /diagnostics
// show it.
#ifndef PANDO_SERVER_DAMAGE_H_
#define PANDO_SERVER_DAMAGE_H_

#include <cstdint>
#include <optional>
#include <string>

#include "admin/metrics.h"
#include "base/mutex.h"
#include "base/time.h"

namespace pando::server {

// CURRENT counts as part of the tree.
enum class DamagedPart : uint8_t { kLog, kTree, kSnapshot, kChanges, kIdentity };
const char* PartName(DamagedPart part);

struct Damage {
  DamagedPart part = DamagedPart::kLog;
  std::string what;  // names the file
};

// Thread-safe.
class DamageRecord {
 public:
  struct Summary {
    uint64_t files = 0;
    std::optional<DamagedPart> last_part;
    base::Instant last_at;  // set if `last_part` is
    bool set_aside = false;
  };

  // `metrics` must outlive this object.
  explicit DamageRecord(admin::Metrics* metrics) : metrics_(*metrics) {}

  // Logs and counts one damaged file.
  void Add(const Damage& damage) PANDO_EXCLUDES(mutex_);
  // Notes whether the data dir has files that were set aside.
  void SetHasSetAside(bool has) PANDO_EXCLUDES(mutex_);
  Summary summary() const PANDO_EXCLUDES(mutex_);

 private:
  admin::Metrics& metrics_;
  mutable base::Mutex mutex_;
  Summary summary_ PANDO_GUARDED_BY(mutex_);
};

}  // namespace pando::server

#endif  // PANDO_SERVER_DAMAGE_H_
