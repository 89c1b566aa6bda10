// The metrics that show a server's status.
#ifndef PANDO_ADMIN_STATUS_METRICS_H_
#define PANDO_ADMIN_STATUS_METRICS_H_

#include "admin/exposition.h"
#include "admin/status.h"

namespace pando::admin {

void CollectStatus(const Status& status, Exposition* out);

}  // namespace pando::admin

#endif  // PANDO_ADMIN_STATUS_METRICS_H_
