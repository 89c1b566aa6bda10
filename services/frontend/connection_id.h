#ifndef PANDO_FRONTEND_CONNECTION_ID_H_
#define PANDO_FRONTEND_CONNECTION_ID_H_

#include "base/strong.h"

namespace pando::frontend {

// Identifies a connection of one port. A later connection has a higher id.
using ConnectionId = base::Strong<struct ConnectionIdTag>;

}  // namespace pando::frontend

#endif  // PANDO_FRONTEND_CONNECTION_ID_H_
