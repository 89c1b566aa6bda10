// This file describes the damage that this process has found in its data directory, as the log, the
// metrics and /diagnostics show it.
#ifndef PANDO_DATA_DIR_DAMAGE_H_
#define PANDO_DATA_DIR_DAMAGE_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "admin/metrics.h"
#include "base/mutex.h"
#include "base/time.h"
#include "model/restart_cause.h"

namespace pando::server {

using model::Damage;
using model::DamagedPart;
const char* PartName(DamagedPart part);

// This is data that was set aside, and that only an operator may delete.
struct KeptData {
  std::string dir;
  std::string why;
};

// DamageRecord logs and counts the damaged files that any thread finds. Server owns it, and it is
// thread-safe.
//
// Invariant: `last_part` and `last_at` are set exactly if `files` is not zero.
class DamageRecord {
 public:
  struct Summary {
    uint64_t files = 0;
    std::optional<DamagedPart> last_part;
    // This is valid only if `last_part` is set.
    base::Instant last_at;
    bool set_aside = false;
    std::vector<KeptData> kept = {};
  };

  // `metrics` must outlive this object.
  explicit DamageRecord(admin::Metrics* metrics) : metrics_(*metrics) {}

  // Logs and counts one damaged file.
  void Add(const Damage& damage) PANDO_EXCLUDES(mutex_);
  // Records whether the data directory has files that are set aside until a repair ends.
  void SetHasSetAside(bool has) PANDO_EXCLUDES(mutex_);
  void SetKept(std::vector<KeptData> kept) PANDO_EXCLUDES(mutex_);
  Summary summary() const PANDO_EXCLUDES(mutex_);

 private:
  admin::Metrics& metrics_;
  mutable base::Mutex mutex_;
  Summary summary_ PANDO_GUARDED_BY(mutex_);
};

}  // namespace pando::server

#endif  // PANDO_DATA_DIR_DAMAGE_H_
