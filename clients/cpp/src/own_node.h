// Checks a session's own ephemeral node while no watch reports its deletion.
#ifndef PANDO_CLIENTS_CPP_SRC_OWN_NODE_H_
#define PANDO_CLIENTS_CPP_SRC_OWN_NODE_H_

#include <cstdint>
#include <functional>
#include <string>

#include "core.h"

namespace pando::client {

// Asks over the Pipeline whether the session still has the node at `path`, even if an ACL hides it.
// Unless `create_revision` is 0, a node that was created at another revision does not count. `done`
// is not called if no server says so. For the session's thread.
void CheckOwnNode(Core* core, const std::string& path, int64_t create_revision,
                  std::function<void(bool exists)> done);

}  // namespace pando::client

#endif  // PANDO_CLIENTS_CPP_SRC_OWN_NODE_H_
