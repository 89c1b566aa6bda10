#include "api/to_proto.h"

#include <utility>

#include "base/utf8.h"

namespace pando::api {

void ToProto(const model::Stat& in, v1::Stat* out) {
  out->set_create_revision(Number(in.create_revision));
  out->set_modify_revision(Number(in.modify_revision));
  out->set_children_revision(Number(in.children_revision));
  out->set_ctime_ms(in.ctime.ms);
  out->set_mtime_ms(in.mtime.ms);
  out->set_version(in.version);
  out->set_children_version(in.children_version);
  out->set_acl_version(in.acl_version);
  out->set_ephemeral_owner(Number(in.ephemeral_owner));
  out->set_data_length(in.data_length);
  out->set_children_count(in.children_count);
}

void ToProto(const model::Identity& in, v1::Identity* out) {
  out->set_scheme(in.scheme);
  // A stored ACL may be older than the check that identities are UTF-8, which clients demand.
  out->set_id(base::IsUtf8(in.id) ? in.id : base::ToUtf8(in.id));
}

void ToProto(const model::Acl& in, google::protobuf::RepeatedPtrField<v1::AclEntry>* out) {
  for (const model::AclEntry& entry : in) {
    v1::AclEntry* row = out->Add();
    row->set_permissions(entry.permissions);
    ToProto(entry.identity, row->mutable_identity());
  }
}

void ToProto(const model::WalkResult::Node& in, v1::WalkEntry* out) {
  out->set_path(in.path);
  if (in.data) out->set_data(*in.data);
  // A Stat of zeros is hidden. Only that of an untouched root is real.
  if (in.stat != model::Stat() || in.path == "/") ToProto(in.stat, out->mutable_stat());
  ToProto(in.acl, out->mutable_acl());
  static_assert(static_cast<int>(model::NodeKind::kPersistent) + 1 == v1::NODE_KIND_PERSISTENT);
  static_assert(static_cast<int>(model::NodeKind::kTtl) + 1 == v1::NodeKind_MAX);
  if (in.kind) out->set_kind(static_cast<v1::NodeKind>(static_cast<int>(*in.kind) + 1));
  out->set_ttl_ms(in.ttl_ms);
}

void ToProto(const model::Change& in, bool with_data, v1::WatchEvent* out) {
  static_assert(static_cast<int>(model::ChangeKind::kCreated) == v1::EVENT_KIND_CREATED);
  static_assert(static_cast<int>(model::ChangeKind::kDeleted) == v1::EVENT_KIND_DELETED);
  static_assert(static_cast<int>(model::ChangeKind::kDataChanged) == v1::EVENT_KIND_DATA_CHANGED);
  static_assert(static_cast<int>(model::ChangeKind::kAclChanged) == v1::EVENT_KIND_ACL_CHANGED);
  out->set_revision(Number(in.revision));
  out->set_kind(static_cast<v1::EventKind>(in.kind));
  out->set_path(in.path);
  ToProto(in.stat, out->mutable_stat());
  if (with_data && in.data) out->set_data(in.data->data(), in.data->size());
}

}  // namespace pando::api
