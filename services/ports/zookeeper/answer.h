// Answer: converts replies of the core to ZooKeeper's.
#ifndef PANDO_ZOOKEEPER_ANSWER_H_
#define PANDO_ZOOKEEPER_ANSWER_H_

#include <cstdint>
#include <string>
#include <vector>

#include "base/rope.h"
#include "jute/records.h"
#include "model/acl.h"
#include "model/reply.h"
#include "zookeeper/translate.h"

namespace pando::zookeeper {

// Appends the reply to the request described by `pending`. `reply` is the core's last answer to
// it.
void AppendAnswer(const PendingRequest& pending, const model::Reply& reply, int64_t zxid,
                  base::Rope* out);

// Appends the reply to whoAmI.
void AppendWhoAmI(const PendingRequest& pending, const std::vector<model::Identity>& identities,
                  int64_t zxid, std::string* out);

}  // namespace pando::zookeeper

#endif  // PANDO_ZOOKEEPER_ANSWER_H_
