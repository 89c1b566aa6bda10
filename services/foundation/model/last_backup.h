#ifndef PANDO_MODEL_LAST_BACKUP_H_
#define PANDO_MODEL_LAST_BACKUP_H_

#include <chrono>
#include <string_view>

#include "base/time.h"

namespace pando::model {

// A backup job sets this node after each verified backup. Its data is the age at which the backup
// counts as overdue, such as "26h".
inline constexpr std::string_view kBackupPath = "/zookeeper/backup";

struct LastBackup {
  base::WallTime time;  // This is 0 if no backup has been reported.
  std::chrono::milliseconds age_max = std::chrono::hours(26);
};

}  // namespace pando::model

#endif  // PANDO_MODEL_LAST_BACKUP_H_
