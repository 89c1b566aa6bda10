// The password of a ZooKeeper session. It is in no file: ZooKeeper derives it from the session's id
// and a constant, so anyone who knows the id can.
#ifndef PANDO_ACL_SESSION_PASSWORD_H_
#define PANDO_ACL_SESSION_PASSWORD_H_

#include <cstdint>
#include <string>

namespace pando::acl {

// 16 bytes.
std::string SessionPassword(uint64_t session);

}  // namespace pando::acl

#endif  // PANDO_ACL_SESSION_PASSWORD_H_
