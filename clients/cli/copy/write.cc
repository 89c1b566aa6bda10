#include "cli/copy/write.h"

#include "absl/strings/str_cat.h"
#include "acl/scheme.h"
#include "base/check.h"
#include "base/wire.h"
#include "cli/output/acl_text.h"
#include "cli/output/output.h"
#include "cli/subtree/node.h"
#include "cli/subtree/reads.h"
#include "model/limits.h"
#include "model/path.h"

namespace pando::cli {
namespace {

constexpr bool Write::* kWriteFlags[] = {
    &Write::is_new,    &Write::sets_data,        &Write::sets_acl, &Write::sets_stat,
    &Write::acl_first, &Write::expects_versions, &Write::recursive};
constexpr int64_t Write::* kWriteNumbers[] = {&Write::ctime_ms, &Write::mtime_ms, &Write::ttl_ms,
                                              &Write::expected_create_revision};
constexpr int64_t Counters::* kCounterFields[] = {&Counters::version, &Counters::acl_version,
                                                  &Counters::next_sequence};

void AppendImportStat(const Write& write, int64_t acl_version, v1::TransactRequest* transact) {
  v1::ImportStatOperation& stat = *transact->add_then_operations()->mutable_import_stat();
  stat.set_path(write.path);
  stat.set_version(write.after.version);
  stat.set_acl_version(acl_version);
  stat.set_next_sequence(write.after.next_sequence);
  if (write.ctime_ms > 0) stat.set_ctime_ms(write.ctime_ms);
  if (write.mtime_ms > 0) stat.set_mtime_ms(write.mtime_ms);
}

void AppendCreation(const Write& write, v1::TransactRequest* transact) {
  v1::CreateRequest& create = *transact->add_then_operations()->mutable_create();
  create.set_path(write.path);
  if (write.data) create.set_data(*write.data);
  ToProto(write.acl, create.mutable_acl());
  if (write.node_kind == model::NodeKind::kContainer) create.set_kind(v1::NODE_KIND_CONTAINER);
  if (write.node_kind == model::NodeKind::kTtl) create.set_kind(v1::NODE_KIND_TTL);
  create.set_ttl_ms(write.ttl_ms);
  create.set_creates_min(write.after.next_sequence);
}

void AppendSetAcl(const Write& write, int64_t acl_version, v1::TransactRequest* transact) {
  v1::SetAclRequest& set = *transact->add_then_operations()->mutable_set_acl();
  set.set_path(write.path);
  ToProto(write.acl, set.mutable_acl());
  set.set_recursive(write.recursive);
  if (write.expects_versions) set.set_expected_acl_version(acl_version);
}

void AppendCheck(const Write& write, v1::TransactRequest* transact) {
  v1::CheckOperation& check = *transact->add_then_operations()->mutable_check();
  check.set_path(write.path);
  check.set_expected_version(write.before.version);
  check.set_expected_acl_version(write.before.acl_version);
}

void AppendUpdate(const Write& write, bool with_stat, v1::TransactRequest* transact) {
  if (write.sets_acl && write.acl_first) AppendSetAcl(write, write.before.acl_version, transact);
  if (write.sets_data) {
    v1::SetRequest& set = *transact->add_then_operations()->mutable_set();
    set.set_path(write.path);
    if (write.data) set.set_data(*write.data);
    if (write.expects_versions) set.set_expected_version(write.before.version);
  }
  // Unless `acl_first` is set, the ACL comes last, because the new ACL may not allow this client to
  // import a Stat.
  const bool acl_follows = write.sets_acl && !write.acl_first;
  const int64_t acl_version = ReachedBy(write, with_stat).acl_version - (acl_follows ? 1 : 0);
  if (with_stat) AppendImportStat(write, acl_version, transact);
  if (acl_follows) AppendSetAcl(write, acl_version, transact);
}

}  // namespace

Counters Write::Unraised() const {
  if (is_new) return {};
  return {before.version + (sets_data ? 1 : 0), before.acl_version + (sets_acl ? 1 : 0),
          before.next_sequence};
}

Counters ReachedBy(const Write& write, bool with_stat) {
  if (with_stat) return write.after;
  Counters reached = write.Unraised();
  if (write.is_new) reached.next_sequence = write.after.next_sequence;
  return reached;
}

void AppendOperations(const Write& write, bool with_stat, v1::TransactRequest* transact) {
  if (write.expected_create_revision != 0) {
    AddEquals(write.path, v1::COMPARE_SUBJECT_CREATE_REVISION, write.expected_create_revision,
              transact);
    if (write.kind == Write::Kind::kRemove || write.sets_data || write.sets_acl)
      AppendCheck(write, transact);
  }
  if (write.kind == Write::Kind::kRemove) {
    v1::DeleteRequest& removal = *transact->add_then_operations()->mutable_delete_();
    removal.set_path(write.path);
    removal.set_recursive(write.recursive);
  } else if (write.is_new) {
    AppendCreation(write, transact);
    if (with_stat) AppendImportStat(write, write.after.acl_version, transact);
  } else {
    AppendUpdate(write, with_stat, transact);
  }
}

std::string ObjectionTo(const Write& write) {
  if (write.kind == Write::Kind::kRemove) return "";
  const absl::Status valid = model::ValidatePath(write.path);
  if (!valid.ok()) return absl::StrCat(valid.message());
  if (write.bytes() > model::kValueBytesHardMax) {
    return absl::StrCat("more than the ", BytesText(model::kValueBytesHardMax),
                        " that a node can hold");
  }
  for (const model::AclEntry& entry : write.acl) {
    if (!IsText(entry.identity.scheme) || !IsText(entry.identity.id)) {
      return "its ACL has an id that is not text";
    }
  }
  if (acl::BytesOf(write.acl) > model::kAclBytesMax || write.acl.size() > model::kAclEntriesMax) {
    return absl::StrCat("its ACL has more than ", model::kAclEntriesMax, " entries or ",
                        BytesText(model::kAclBytesMax));
  }
  return "";
}

std::string EncodeWrite(const Write& write) {
  std::string bytes;
  base::Writer writer(&bytes);
  writer.Byte(static_cast<uint8_t>(write.kind));
  writer.Byte(static_cast<uint8_t>(write.node_kind));
  writer.Bytes(write.path);
  writer.Bool(write.data.has_value());
  if (write.data) writer.Bytes(*write.data);
  subtree::EncodeAcl(write.acl, &writer);
  for (const auto flag : kWriteFlags) writer.Bool(write.*flag);
  for (const auto number : kWriteNumbers) writer.Signed(write.*number);
  for (const auto counter : kCounterFields) {
    writer.Signed(write.before.*counter);
    writer.Signed(write.after.*counter);
  }
  return bytes;
}

Write DecodeWrite(std::string_view bytes) {
  base::Reader reader(bytes);
  Write write;
  write.kind = static_cast<Write::Kind>(reader.Byte());
  write.node_kind = static_cast<model::NodeKind>(reader.Byte());
  write.path = reader.Bytes();
  if (reader.Bool()) write.data.emplace(reader.Bytes());
  write.acl = subtree::DecodeAcl(&reader);
  for (const auto flag : kWriteFlags) write.*flag = reader.Bool();
  for (const auto number : kWriteNumbers) write.*number = reader.Signed();
  for (const auto counter : kCounterFields) {
    write.before.*counter = reader.Signed();
    write.after.*counter = reader.Signed();
  }
  CHECK(reader.done());
  return write;
}

}  // namespace pando::cli
