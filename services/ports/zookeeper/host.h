#ifndef PANDO_ZOOKEEPER_HOST_H_
#define PANDO_ZOOKEEPER_HOST_H_

#include "io/client.h"
#include "jute/records.h"
#include "zookeeper/denial.h"

namespace pando::zookeeper {

class Connection;

// Receives the requests and events of connections.
class Host {
 public:
  virtual ~Host() = default;
  // Returns false if there is no room. The batch is then untouched, and RetryPost() follows.
  virtual bool Post(Connection* connection, io::RequestBatch&& batch) = 0;
  // The connection now has a session. An older connection of the same session ends.
  virtual void Attached(Connection* connection) = 0;
  virtual void Answered(jute::Opcode type, base::Duration taken, model::Reason reason) = 0;
  virtual void Denied(const Denial& denial) = 0;
};

}  // namespace pando::zookeeper

#endif  // PANDO_ZOOKEEPER_HOST_H_
