// Method: the table of all RPCs and the access that each requires. An RPC without an entry does not
// compile, and a test compares the table with the protos.
#ifndef PANDO_API_METHOD_H_
#define PANDO_API_METHOD_H_

#include <cstdint>
#include <string_view>

namespace pando::api {

enum class Access : uint8_t {
  kAnyone,   // no requirement
  kNode,     // for each node involved: a role in its namespace, and the permission (acl::Need)
  kSession,  // the token of the session named in the header
  kAdmin,    // the identity super, or one of AccessPolicy::administrators
  kMember,   // an administrator; others get only the namespaces in which they have a role
  kGrantor,  // an administrator, or the role admin in the namespace
};

// Such calls are audited, whatever their outcome.
constexpr bool IsAdministration(Access access) {
  return access == Access::kAdmin || access == Access::kGrantor;
}
// Otherwise the method ignores a call's root: its paths are those of the whole tree.
constexpr bool HasRoot(Access access) {
  return !IsAdministration(access) && access != Access::kMember;
}

// What the metrics and the audit log show of a method.
enum class Counted : uint8_t { kByCall, kByOperation };

struct Method {
  std::string_view name;
  Access access;
  Counted counted = Counted::kByCall;
};

inline constexpr Method kMethods[] = {
    {"TreeService/Create", Access::kNode},
    {"TreeService/Get", Access::kNode},
    {"TreeService/Set", Access::kNode},
    {"TreeService/Delete", Access::kNode},
    {"TreeService/List", Access::kNode},
    {"TreeService/Walk", Access::kNode},
    {"TreeService/GetAcl", Access::kNode},
    {"TreeService/SetAcl", Access::kNode},
    {"TreeService/Transact", Access::kNode},
    {"TreeService/Watch", Access::kNode},
    {"TreeService/WatchMany", Access::kNode},
    {"TreeService/Sync", Access::kAnyone},
    {"TreeService/WhoAmI", Access::kAnyone},
    {"TreeService/Pipeline", Access::kNode, Counted::kByOperation},
    {"SessionService/Open", Access::kAnyone},
    {"SessionService/KeepAlive", Access::kSession, Counted::kByOperation},
    {"SessionService/Attach", Access::kSession},
    {"SessionService/Close", Access::kSession},
    {"SessionService/List", Access::kAdmin},
    {"LockService/Lock", Access::kNode},
    {"LockService/Unlock", Access::kSession},
    {"LockService/Describe", Access::kNode},
    {"ElectionService/Campaign", Access::kNode},
    {"ElectionService/Resign", Access::kSession},
    {"ElectionService/Leader", Access::kNode},
    {"ElectionService/Observe", Access::kNode},
    {"HoldService/Hold", Access::kNode},
    {"HoldService/Release", Access::kSession},
    {"HistoryService/ListChanges", Access::kNode},
    {"HistoryService/GetAtRevision", Access::kNode},
    {"NamespaceService/CreateNamespace", Access::kAdmin},
    {"NamespaceService/UpdateNamespace", Access::kAdmin},
    {"NamespaceService/DeleteNamespace", Access::kAdmin},
    {"NamespaceService/ListNamespaces", Access::kMember},
    {"NamespaceService/Grant", Access::kGrantor},
    {"NamespaceService/Revoke", Access::kGrantor},
    {"NamespaceService/GetRoot", Access::kAnyone},
    {"InspectionService/ListSessions", Access::kAdmin},
    {"InspectionService/GetSession", Access::kAdmin},
    {"InspectionService/KillSession", Access::kAdmin},
    {"InspectionService/ListWatches", Access::kAdmin},
    {"InspectionService/GetActivity", Access::kAdmin},
    {"ClusterService/Status", Access::kAdmin},
    {"ClusterService/ListMembers", Access::kAdmin},
    {"ClusterService/AddMember", Access::kAdmin},
    {"ClusterService/PromoteMember", Access::kAdmin},
    {"ClusterService/RemoveMember", Access::kAdmin},
    {"ClusterService/TransferLeadership", Access::kAdmin},
    {"ClusterService/Snapshot", Access::kAdmin},
    {"ClusterService/Digest", Access::kAdmin},
    {"ClusterService/FinalizeMove", Access::kAdmin},
    {"ClusterService/Bootstrap", Access::kAdmin},
    {"ClusterService/RecoverQuorum", Access::kAdmin},
    {"ClusterService/FinalizeUpgrade", Access::kAdmin},
    {"ClusterService/UploadBackup", Access::kAdmin},
    {"ClusterService/Restore", Access::kAdmin},
    {"ClusterService/FinishSuccessor", Access::kAdmin},
    {"ClusterService/FollowSuccessor", Access::kAdmin},
    {"ClusterService/DescribeServer", Access::kAdmin},
    {"ClusterService/Withdraw", Access::kAdmin},
};

void RpcHasNoLineInMethods();  // undefined, and not constexpr, so that reaching it fails to compile
consteval const Method& MethodOf(std::string_view name) {
  for (const Method& method : kMethods) {
    if (method.name == name) return method;
  }
  RpcHasNoLineInMethods();
  return kMethods[0];
}

}  // namespace pando::api

#endif  // PANDO_API_METHOD_H_
