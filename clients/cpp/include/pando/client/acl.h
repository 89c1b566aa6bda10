// The text form of ACL entries, which is that of the command line and of ZooKeeper's tools:
//
//   SCHEME:ID:PERMISSIONS    digest:ann:7aBcD…=:rw   world:anyone:r   auth::cdrwa
//
// with c, d, r, w, a for CREATE, DELETE, READ, WRITE, ADMIN.
#ifndef PANDO_CLIENTS_CPP_INCLUDE_PANDO_CLIENT_ACL_H_
#define PANDO_CLIENTS_CPP_INCLUDE_PANDO_CLIENT_ACL_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "pando/v1/common.pb.h"

namespace pando::client {

// As in requests: *request.mutable_acl() = acl.
using Acl = google::protobuf::RepeatedPtrField<v1::AclEntry>;

// kInvalidAcl: an entry does not have that form. The servers check schemes and ids.
absl::StatusOr<Acl> ParseAcl(const std::vector<std::string>& entries);

}  // namespace pando::client

#endif  // PANDO_CLIENTS_CPP_INCLUDE_PANDO_CLIENT_ACL_H_
