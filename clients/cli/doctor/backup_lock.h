// The servers know that a backup was saved, but not whether it still exists. So a process that can
// see the backups' volume or bucket holds a lock for as long as it finds a backup there. The lock
// is released when that process ends, and thus also when the volume's machine is lost.
#ifndef PANDO_CLIENTS_CLI_DOCTOR_BACKUP_LOCK_H_
#define PANDO_CLIENTS_CLI_DOCTOR_BACKUP_LOCK_H_

#include <string>

#include "cli/connection/connection.h"
#include "cli/doctor/examination.h"
#include "cli/doctor/report.h"

namespace pando::cli::doctor {

// Completes the check of backups in `report`: if the servers know of a backup, someone must hold
// the lock `path`. The holder has a few seconds to notice a backup that has just been saved.
void CheckBackupLock(Connection* connection, const Examination& examination,
                     const std::string& path, Report* report);

}  // namespace pando::cli::doctor

#endif  // PANDO_CLIENTS_CLI_DOCTOR_BACKUP_LOCK_H_
