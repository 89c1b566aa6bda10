#include "machine/state.h"

#include <algorithm>
#include <limits>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/quantity.h"
#include "base/wire.h"
#include "codec/membership.h"
#include "codec/move.h"
#include "machine/footprint.h"
#include "model/limits.h"
#include "model/path.h"
#include "model/sequence.h"
#include "model/zookeeper.h"

namespace pando::machine {
namespace {

using codec::RecordKind;
using model::NodeKind;

const std::shared_ptr<const model::Acl>& SharedOpenAcl() {
  // Without an owner, so that copies update no reference count, for which threads would contend.
  static const std::shared_ptr<const model::Acl> acl(std::shared_ptr<void>(), &model::OpenAcl());
  return acl;
}

model::LastBackup LastBackupOf(const codec::NodeRecord& node) {
  constexpr size_t kDurationBytesMax = 64;
  model::LastBackup backup{.time = node.mtime};
  if (!node.data || node.data->size() > kDurationBytesMax) return backup;
  std::string text(*node.data);
  absl::StripAsciiWhitespace(&text);
  const absl::StatusOr<base::Duration> age = base::ParseDuration(text);
  if (age.ok() && *age > base::Duration::zero()) {
    backup.age_max = std::chrono::ceil<std::chrono::milliseconds>(*age);
  }
  return backup;
}

bool IsReapable(NodeKind kind) { return kind == NodeKind::kContainer || kind == NodeKind::kTtl; }

// The node's key in its ReapIndex; none if it may not be deleted.
std::optional<int64_t> ReapDue(const tree::Node& node, const ClockOffsets& clock) {
  const codec::NodeRecord record = node.record();
  if (!IsReapable(record.kind)) return std::nullopt;
  const tree::Directory* directory = node.directory();
  if (directory != nullptr && directory->record().children() > 0) return std::nullopt;
  if (record.kind == NodeKind::kTtl) {
    constexpr int64_t never = std::numeric_limits<int64_t>::max();
    const int64_t modified = clock.ModifyStampOf(record).ms;
    return record.ttl_ms > never - std::max(modified, int64_t{0}) ? never
                                                                  : modified + record.ttl_ms;
  }
  // A container that has never had a child is kept.
  if (directory == nullptr || directory->record().creates == 0) return std::nullopt;
  return static_cast<int64_t>(directory->record().children_revision.value());
}

// Returns a node's record without its data. Enough for an intermediate value in the journal: the
// rollback replaces it by the value from before the transaction.
std::string WithoutData(const tree::Node& node) {
  codec::NodeRecord record = node.record();
  record.data.reset();
  return codec::EncodeNode(record);
}

// Returns true if no index has to change when `node` replaces `old`.
bool KeepsIndexes(std::string_view path, const tree::Node& old, const codec::NodeRecord& node) {
  return node.kind == NodeKind::kPersistent && codec::KindOfNode(old.value()) == node.kind &&
         old.acl() == node.acl && !path.starts_with(model::kZooKeeperPath);
}

}  // namespace

// --- Reading ----------------------------------------------------------------------------------

const session::Session* State::FindSession(model::SessionId id) const {
  const auto found = sessions_.find(id);
  return found == sessions_.end() ? nullptr : &found->second;
}

std::shared_ptr<const model::Acl> State::AclOf(codec::AclId id) const {
  return id == 0 ? SharedOpenAcl() : acls_.at(id).acl;
}

bool State::HasAcl(const model::Acl& acl) const {
  return acl == model::OpenAcl() || acl_ids_.contains(acl);
}

size_t State::session_bytes() const {
  return sessions_.size() * kSessionBytes + kept_reply_bytes_ + client_bytes_;
}

codec::SourceRecord State::SourceOf(model::StorageId storage) const {
  const auto found = sources_.find(storage);
  return found == sources_.end() ? codec::SourceRecord() : found->second.record;
}

// --- Writing ----------------------------------------------------------------------------------

bool State::MustStage(size_t bytes) const {
  constexpr size_t kUnstagedBytesMax = 64 * model::kKiB;
  return in_transaction_ &&
         (!staged_.empty() ||
          delta_->bytes() + unstaged_journal_.size() + bytes > kUnstagedBytesMax);
}

void State::NoteUnstaged(std::string_view key, std::optional<std::string_view> before) {
  if (!in_transaction_) return;
  base::Writer writer(&unstaged_journal_);
  writer.Bytes(key);
  writer.Bool(before.has_value());
  if (before) writer.Bytes(*before);
}

const std::optional<std::string>& State::Stage(std::string&& key,
                                               std::optional<std::string_view> before,
                                               std::optional<std::string>&& after) {
  digest_ += codec::DigestOfWrite(key, before, after);
  const auto [written, first] = written_.try_emplace(key, staged_.size());
  if (first) staged_.push_back({.key = std::move(key)});
  return staged_[written->second].value = std::move(after);
}

void State::AddToDelta(codec::KeyReference key, std::string_view path,
                       std::optional<std::string_view> before,
                       std::optional<std::string_view> after) {
  CHECK(!in_transaction_);
  // A shorter key is built faster than its parts are hashed.
  constexpr size_t kCopiedPathBytesMax = 256;
  if (key_references_allowed_ && path.size() > kCopiedPathBytesMax) {
    digest_ += codec::DigestOfWrite(key.of, path, before, after);
    return delta_->Add(codec::EncodeKeyReference(key), after);
  }
  const bool of_node = key.of == codec::KeyReference::Of::kNode;
  Record(of_node ? codec::NodeKey(path) : codec::DirectoryKey(path), before,
         std::optional<std::string>(after));
}

void State::Record(std::string&& key, std::optional<std::string_view> before,
                   std::optional<std::string>&& after) {
  CHECK(before || after);
  if (MustStage(key.size() + model::DataBytes(before) + model::DataBytes(after))) {
    journal_.push_back({.key = key, .before = std::optional<std::string>(before)});
    Stage(std::move(key), before, std::move(after));
    return;
  }
  NoteUnstaged(key, before);
  digest_ += codec::DigestOfWrite(key, before, after);
  delta_->Add(key, after);
}

// Updates the tree last, because `before` and the data of `node` may point into it.
const tree::Node* State::RecordNode(std::string_view path, const tree::Node* old,
                                    const codec::NodeRecord* node, NodeKeeper keeper) {
  CHECK(old != nullptr || node != nullptr);
  const auto before = old != nullptr ? std::optional(old->value()) : std::nullopt;
  tree::DetachedNode* replaced = keeper.get();
  std::optional<std::string_view> after;
  if (MustStage(path.size() + model::DataBytes(before) +
                (node != nullptr ? model::DataBytes(node->data) : 0))) {
    Undo& undo = journal_.emplace_back(Undo{.key = codec::NodeKey(path)});
    if (!written_.contains(undo.key)) {
      replaced = &undo.node;
      undo.keeper = std::move(keeper);
    } else if (old != nullptr) {
      undo.before = WithoutData(*old);
    }
    after = Stage(std::string(undo.key), before,
                  node != nullptr ? std::optional(codec::EncodeNode(*node)) : std::nullopt);
  } else {
    const size_t key_bytes = codec::NodeKeyBytes(path);
    char* key = nullptr;
    if (node != nullptr) {
      const codec::NodeEncoder value(*node);
      key = delta_->Append(key_bytes, value.bytes());
      value.Put(key + key_bytes);
      after.emplace(key + key_bytes, value.bytes());
    } else {
      key = delta_->Append(key_bytes, std::nullopt);
    }
    codec::PutNodeKey(path, key);
    NoteUnstaged({key, key_bytes}, before);
    digest_ += codec::DigestOfWrite({key, key_bytes}, before, after);
  }
  if (old != nullptr && node != nullptr && replaced == nullptr && KeepsIndexes(path, *old, *node) &&
      tree_.TryOverwrite(*old, *after, model::DataBytes(node->data))) {
    return old;
  }
  return SetNode(path, old, after, replaced);
}

[[gnu::noinline]] const tree::Node& State::PutNode(std::string_view path,
                                                   const codec::NodeRecord& node) {
  const std::optional<std::string> kept =
      path.starts_with(model::kZooKeeperPath) ? KeptData(path, node) : std::nullopt;
  codec::NodeRecord with = node;
  if (kept) with.data = *kept;
  const tree::Node& written = WriteNode(path, with);
  MarkQuotasDirty(path);
  return written;
}

const tree::Node& State::WriteNode(std::string_view path, const codec::NodeRecord& node) {
  const tree::Node* old = tree_.Find(path);
  const codec::AclId old_acl = old == nullptr ? 0 : old->acl();
  const tree::Node& written = *RecordNode(path, old, &node);
  if (old_acl != node.acl) EraseAclIfUnused(old_acl);
  return written;
}

void State::EraseNode(std::string_view path, NodeKeeper keeper) {
  const tree::Node* node = tree_.Find(path);
  CHECK(node != nullptr);
  if (const tree::Directory* directory = node->directory()) {
    CHECK(directory->children().empty());
    Record(codec::DirectoryKey(path), codec::EncodeDirectory(directory->record()), std::nullopt);
    SetDirectory(path, nullptr);
  }
  const codec::AclId acl = node->acl();
  RecordNode(path, node, nullptr, std::move(keeper));
  EraseAclIfUnused(acl);
  MarkQuotasDirty(path);
}

void State::PutDirectory(std::string_view path, const codec::DirectoryRecord& directory,
                         std::optional<uint32_t> child_change) {
  const tree::Node* node = tree_.Find(path);
  CHECK(node != nullptr);
  // The directory exists before its record: a node gets its first child first.
  std::optional<std::string> before;
  if (node->directory() != nullptr && node->directory()->has_record()) {
    before = codec::EncodeDirectory(node->directory()->record());
  }
  if (child_change) {
    AddToDelta({codec::KeyReference::Of::kParentDirectory, *child_change}, path, before,
               codec::EncodeDirectory(directory));
  } else {
    Record(codec::DirectoryKey(path), before, codec::EncodeDirectory(directory));
  }
  SetDirectory(path, &directory);
}

codec::AclId State::InternAcl(const model::Acl& acl) {
  if (acl == model::OpenAcl()) return 0;
  if (const auto found = acl_ids_.find(acl); found != acl_ids_.end()) return found->second;
  codec::AclId id = acls_.empty() ? 1 : acls_.rbegin()->first + 1;
  if (id == 0) {
    for (id = 1; acls_.contains(id);) ++id;
  }
  std::string value = codec::EncodeAcl(acl);
  Record(codec::AclKey(id), std::nullopt, value);
  CHECK(ApplyAcl(id, value));
  return id;
}

void State::EraseAclIfUnused(codec::AclId id) {
  if (id == 0) return;
  const SharedAcl& shared = acls_.at(id);
  if (shared.users > 0) return;
  Record(codec::AclKey(id), codec::EncodeAcl(*shared.acl), std::nullopt);
  CHECK(ApplyAcl(id, std::nullopt));
}

void State::PutSession(model::SessionId id, const codec::SessionRecord& session) {
  std::optional<std::string> before;
  if (const auto* old = FindSession(id)) before = codec::EncodeSession(old->record);
  std::string value = codec::EncodeSession(session);
  CHECK(ApplySession(id, value));
  Record(codec::SessionKey(id), before, std::move(value));
}

void State::EraseSession(model::SessionId id) {
  const session::Session* session = FindSession(id);
  CHECK(session != nullptr);
  CHECK(session->ephemeral_bytes == 0);
  while (!session->kept.empty()) EraseKeptReply(id, session->kept.begin()->first);
  if (session->client != nullptr) {
    Record(codec::ClientKey(id), codec::EncodeClient(*session->client), std::nullopt);
    CHECK(ApplyClient(id, std::nullopt));
  }
  Record(codec::SessionKey(id), codec::EncodeSession(session->record), std::nullopt);
  CHECK(ApplySession(id, std::nullopt));
}

void State::PutKeptReply(model::SessionId id, model::RequestId request,
                         const codec::KeptReplyRecord& kept) {
  CHECK(!sessions_.at(id).kept.contains(request));
  std::string value = codec::EncodeKeptReply(kept);
  CHECK(ApplyKeptReply({id, request}, value));
  Record(codec::KeptReplyKey(id, request), std::nullopt, std::move(value));
}

void State::EraseKeptReply(model::SessionId id, model::RequestId request) {
  const std::string before = codec::EncodeKeptReply(sessions_.at(id).kept.at(request));
  Record(codec::KeptReplyKey(id, request), before, std::nullopt);
  CHECK(ApplyKeptReply({id, request}, std::nullopt));
}

void State::PutSource(model::StorageId storage, const codec::SourceRecord& source) {
  CHECK(!in_transaction_);
  Source& stored = sources_[storage];
  if (stored.key.empty()) stored.key = codec::SourceKey(storage);
  const std::string value = codec::EncodeSource(source);
  const uint64_t digest = codec::RecordDigest(stored.key, value);
  digest_ += digest - std::exchange(stored.digest, digest);
  stored.record = source;
  delta_->Add(stored.key, value);
}

void State::PutCluster(model::ClusterId cluster) {
  PutScalar(codec::kClusterScalar, codec::EncodeNumber(cluster.value()));
}
void State::PutOrigin(uint64_t origin) {
  PutScalar(codec::kOriginScalar, codec::EncodeNumber(origin));
}
void State::PutLeaseGrace(uint32_t grace_ms) {
  PutScalar(codec::kLeaseGraceScalar, codec::EncodeNumber(grace_ms));
}
void State::PutMove(const model::Move& move) {
  PutScalar(codec::kMoveScalar, codec::EncodeMove(move));
}
void State::PutStamp(base::WallTime stamp) {
  PutScalar(codec::kStampScalar, codec::EncodeNumber(static_cast<uint64_t>(stamp.ms)));
}
void State::PutClockOffset(codec::ClockOffset offset) {
  PutScalar(codec::kClockScalar, codec::EncodeClockOffsets(clock_.NeededWith(offset)));
}
void State::PutVersion(uint32_t version) {
  PutScalar(codec::kVersionScalar, codec::EncodeNumber(version));
}
void State::PutMembership(const model::Membership& membership) {
  PutScalar(codec::kMembershipScalar, codec::EncodeMembership(membership));
}

void State::PutScalar(std::string_view name, std::string value) {
  const auto found = scalars_.find(name);
  std::optional<std::string> before;
  if (found != scalars_.end()) before = found->second;
  CHECK(ApplyScalar(name, value));
  Record(codec::ScalarKey(name), before, std::move(value));
}

void State::EraseScalar(std::string_view name) {
  const auto found = scalars_.find(name);
  if (found == scalars_.end()) return;
  const std::string before = found->second;
  CHECK(ApplyScalar(name, std::nullopt));
  Record(codec::ScalarKey(name), before, std::nullopt);
}

void State::EraseEnsemble() {
  EraseScalar(codec::kClusterScalar);
  EraseScalar(codec::kMembershipScalar);
  for (; !sources_.empty(); sources_.erase(sources_.begin())) {
    const auto& [storage, source] = *sources_.begin();
    Record(codec::SourceKey(storage), codec::EncodeSource(source.record), std::nullopt);
  }
}

void State::EndCommand() {
  CHECK(!in_transaction_);
  UpdateQuotaStats();
  delta_ = nullptr;
}

// --- Transactions -----------------------------------------------------------------------------

void State::Begin() {
  CHECK(!in_transaction_);
  in_transaction_ = true;
  digest_before_ = digest_;
  delta_before_ = *delta_;
}

void State::Commit() {
  CHECK(in_transaction_);
  in_transaction_ = false;
  for (Undo& undo : journal_) {
    if (undo.keeper) *undo.keeper = std::move(undo.node);
  }
  for (const model::RecordWrite& write : staged_) delta_->Add(write.key, write.value);
  staged_.clear();
  journal_.clear();
  written_.clear();
  unstaged_journal_.clear();
}

void State::Rollback() {
  CHECK(in_transaction_);
  in_transaction_ = false;
  UndoStaged();
  UndoUnstaged();
  digest_ = digest_before_;
}

void State::UndoStaged() {
  for (; !journal_.empty(); journal_.pop_back()) {
    Undo& undo = journal_.back();
    if (undo.node == nullptr) {
      CHECK(ApplyRecord(undo.key, undo.before));
      continue;
    }
    const std::string_view value = undo.node->value();
    const std::string path = codec::ParseNodeKey(undo.key)->path();
    SetNode(path, tree_.Find(path), value, nullptr, std::move(undo.node));
  }
  written_.clear();
  staged_.clear();
}

void State::UndoUnstaged() {
  std::vector<model::RecordView> previous;
  for (base::Reader reader(unstaged_journal_); !reader.done();) {
    model::RecordView& record = previous.emplace_back();
    record.key = reader.Bytes();
    if (reader.Bool()) record.value = reader.Bytes();
  }
  for (; !previous.empty(); previous.pop_back()) {
    CHECK(ApplyRecord(previous.back().key, previous.back().value));
  }
  unstaged_journal_.clear();
  *delta_ = std::move(delta_before_);
}

// --- In memory --------------------------------------------------------------------------------

bool State::ApplyRecord(std::string_view key, std::optional<std::string_view> value) {
  if (key.empty()) return false;
  switch (static_cast<RecordKind>(key[0])) {
    case RecordKind::kAcl: {
      const std::optional<codec::AclId> id = codec::ParseAclKey(key);
      return id && ApplyAcl(*id, value);
    }
    case RecordKind::kNamespace:
      return ApplyNamespace(key, value);
    case RecordKind::kClient: {
      const std::optional<model::SessionId> id = codec::ParseClientKey(key);
      return id && ApplyClient(*id, value);
    }
    case RecordKind::kKeptReply: {
      const std::optional<codec::KeptReplyName> name = codec::ParseKeptReplyKey(key);
      return name && ApplyKeptReply(*name, value);
    }
    case RecordKind::kScalar:
      return ApplyScalar(key.substr(1), value);
    case RecordKind::kNode:
      return ApplyNode(key, value);
    case RecordKind::kSource: {
      const std::optional<model::StorageId> storage = codec::ParseSourceKey(key);
      if (!storage) return false;
      if (!value) return sources_.erase(*storage) > 0;
      Source& source = sources_[*storage];
      source.digest = codec::RecordDigest(key, *value);
      return codec::DecodeSource(*value, &source.record);
    }
    case RecordKind::kSession: {
      const std::optional<model::SessionId> id = codec::ParseSessionKey(key);
      return id && ApplySession(*id, value);
    }
  }
  return false;
}

bool State::ApplyNode(std::string_view key, std::optional<std::string_view> value) {
  const std::optional<codec::NodeName> name = codec::ParseNodeKey(key);
  if (!name) return false;
  const std::string path = name->path();
  if (!name->directory) {
    if (value) {
      codec::NodeRecord node;
      if (!codec::DecodeNode(*value, &node)) return false;
      if (node.acl != 0 && !acls_.contains(node.acl)) return false;
      if (path != "/" && tree_.Find(model::ParentPath(path)) == nullptr) return false;
    }
    SetNode(path, tree_.Find(path), value);
    return true;
  }
  if (tree_.Find(path) == nullptr) return false;
  codec::DirectoryRecord directory;
  if (value && !codec::DecodeDirectory(*value, &directory)) return false;
  SetDirectory(path, value ? &directory : nullptr);
  return true;
}

const tree::Node* State::SetNode(std::string_view path, const tree::Node* old,
                                 std::optional<std::string_view> value,
                                 tree::DetachedNode* replaced, tree::DetachedNode restored) {
  if (old != nullptr) IndexNode(path, old->value(), false);
  const tree::Node* node = nullptr;
  if (!value) {
    tree::DetachedNode erased = tree_.EraseNode(path);
    if (replaced != nullptr) *replaced = std::move(erased);
  } else if (restored != nullptr) {
    node = restored.get();
    tree_.Restore(path, std::move(restored));
  } else {
    node = tree_.PutNode(path, *value, replaced);
  }
  if (value) IndexNode(path, *value, true);
  if (!path.starts_with(model::kZooKeeperPath)) return node;
  if (path == model::kBackupPath) {
    last_backup_ = value ? LastBackupOf(node->record()) : model::LastBackup();
  }
  IndexQuota(path, value ? std::optional(codec::DataOfNode(*value)) : std::nullopt);
  return node;
}

void State::IndexNode(std::string_view path, std::string_view value, bool present) {
  if (const codec::AclId acl = codec::AclOfNode(value); acl != 0) {
    uint64_t& users = acls_.at(acl).users;
    users = present ? users + 1 : users - 1;
  }
  if (codec::KindOfNode(value) == NodeKind::kPersistent) {
    index_bytes_ =
        present ? index_bytes_ + LongPathBytes(path) : index_bytes_ - LongPathBytes(path);
    return;
  }
  codec::NodeRecord node;
  CHECK(codec::DecodeNode(value, &node));
  if (node.kind == NodeKind::kEphemeral)
    return IndexEphemeral(path, node.owner, value.size(), present);
  // The clock must know a TTL node whenever its time in the index is computed.
  if (!present) IndexForReap(path, false);
  if (node.kind == NodeKind::kTtl) clock_.CountTtlNode(node, present);
  if (present) IndexForReap(path, true);
}

void State::SetDirectory(std::string_view path, const codec::DirectoryRecord* directory) {
  const tree::Node* node = tree_.Find(path);
  const bool reapable = IsReapable(codec::KindOfNode(node->value()));
  if (reapable) IndexForReap(path, false);
  if (!high_sequences_.empty() && node->directory() != nullptr) {
    IndexSequence(path, node->directory()->record().creates, false);
  }
  if (directory != nullptr) {
    IndexSequence(path, directory->creates, true);
    tree_.PutDirectory(path, *directory);
  } else {
    tree_.EraseDirectory(path);
  }
  if (reapable) IndexForReap(path, true);
}

void State::IndexEphemeral(std::string_view path, model::SessionId owner, size_t record_bytes,
                           bool present) {
  session::Session& session = sessions_[owner];
  if (present) {
    CHECK(session.ephemerals.emplace(path).second);
    ++ephemerals_;
    session.ephemeral_bytes += path.size() + record_bytes;
    index_bytes_ += IndexedBytes(path);
  } else {
    // It is empty after TakeEphemerals.
    if (!session.ephemerals.empty()) CHECK(session.ephemerals.erase(base::View(path)) == 1);
    --ephemerals_;
    session.ephemeral_bytes -= path.size() + record_bytes;
    index_bytes_ -= IndexedBytes(path);
  }
}

void State::IndexForReap(std::string_view path, bool present) {
  const tree::Node& node = *tree_.Find(path);
  const std::optional<int64_t> due = ReapDue(node, clock_);
  if (!due) return;
  ReapIndex& index =
      node.record().kind == NodeKind::kTtl ? childless_ttl_nodes_ : emptied_containers_;
  if (present) {
    // A container that was just emptied usually belongs at the end. The hint saves comparisons of
    // its path with those of all others of its revision.
    index.emplace_hint(index.end(), *due, path);
    index_bytes_ += IndexedBytes(path);
  } else {
    CHECK(index.erase({*due, std::string(path)}) == 1);
    index_bytes_ -= IndexedBytes(path);
  }
}

void State::IndexSequence(std::string_view path, int64_t next, bool present) {
  if (next < model::kSequenceHighMin) return;
  if (present) {
    high_sequences_.emplace(next, path);
    index_bytes_ += IndexedBytes(path);
  } else {
    CHECK(high_sequences_.erase({next, std::string(path)}) == 1);
    index_bytes_ -= IndexedBytes(path);
  }
}

bool State::ApplyAcl(codec::AclId id, std::optional<std::string_view> value) {
  if (!value) {
    const auto found = acls_.find(id);
    if (found == acls_.end()) return false;
    CHECK(found->second.users == 0);
    index_bytes_ -= AclBytes(*found->second.acl);
    acl_ids_.erase(*found->second.acl);
    acls_.erase(found);
    return true;
  }
  auto acl = std::make_shared<model::Acl>();
  if (!codec::DecodeAcl(*value, acl.get())) return false;
  if (acls_.contains(id) || !acl_ids_.emplace(*acl, id).second) return false;
  index_bytes_ += AclBytes(*acl);
  acls_[id].acl = std::move(acl);
  return true;
}

bool State::ApplySession(model::SessionId id, std::optional<std::string_view> value) {
  if (!value) {
    const session::Session* session = FindSession(id);
    if (session == nullptr) return false;
    CHECK(session->ephemerals.empty() && session->kept.empty());
    sessions_.erase(id);
    return true;
  }
  return codec::DecodeSession(*value, &sessions_[id].record);
}

bool State::ApplyKeptReply(codec::KeptReplyName name, std::optional<std::string_view> value) {
  session::Session& session = sessions_[name.session];
  if (!value) {
    const auto found = session.kept.find(name.request);
    if (found == session.kept.end()) return false;
    session.kept_bytes -= found->second.reply.size();
    kept_reply_bytes_ -= KeptReplyBytes(found->second);
    session.kept.erase(found);
    return true;
  }
  codec::KeptReplyRecord& kept = session.kept[name.request];
  if (!codec::DecodeKeptReply(*value, &kept)) return false;
  session.kept_bytes += kept.reply.size();
  kept_reply_bytes_ += KeptReplyBytes(kept);
  return true;
}

bool State::ApplyScalar(std::string_view name, std::optional<std::string_view> value) {
  uint64_t number = 0;
  if (name == codec::kMembershipScalar) {
    membership_ = {};
    if (value && !codec::DecodeMembership(*value, &membership_)) return false;
  } else if (name == codec::kClockScalar) {
    std::vector<codec::ClockOffset> offsets;
    if (value && !codec::DecodeClockOffsets(*value, &offsets)) return false;
    clock_.Assign(offsets);
  } else if (name == codec::kMoveScalar) {
    move_.reset();
    if (value && !codec::DecodeMove(*value, &move_.emplace())) return false;
  } else {
    if (value && !codec::DecodeNumber(*value, &number)) return false;
    if (name == codec::kClusterScalar) {
      cluster_ = model::ClusterId(number);
    } else if (name == codec::kOriginScalar) {
      origin_ = number;
    } else if (name == codec::kLeaseGraceScalar) {
      lease_grace_ms_ = value ? static_cast<uint32_t>(number) : model::SetLeaseGrace::kInitialMs;
    } else if (name == codec::kStampScalar) {
      stamp_.ms = static_cast<int64_t>(number);
    } else if (name == codec::kVersionScalar) {
      version_ = static_cast<uint32_t>(number);
    } else {
      return false;
    }
  }
  if (value) {
    scalars_.insert_or_assign(std::string(name), std::string(*value));
  } else {
    scalars_.erase(std::string(name));
  }
  return true;
}

// --- Loading ----------------------------------------------------------------------------------

absl::Status State::Load(std::string_view key, std::string_view value) {
  if (!ApplyRecord(key, value)) {
    return absl::DataLossError(absl::StrCat("record ",
                                            absl::CHexEscape(base::View(key.substr(0, 200))),
                                            " is damaged, or from a newer version of Pando"));
  }
  digest_ += codec::RecordDigest(key, value);
  return absl::OkStatus();
}

absl::Status State::CheckLoaded() const {
  for (const auto& [id, session] : sessions_) {
    if (session.record.timeout_ms == 0) {
      return absl::DataLossError(absl::StrCat("session ", id.value(), " has no record"));
    }
  }
  for (const auto& space : namespaces_->all()) {
    if (tree_.Find(space->path) == nullptr) {
      return absl::DataLossError(absl::StrCat("the namespace ", space->path, " has no top node"));
    }
  }
  for (const auto& [id, shared] : acls_) {
    if (shared.users == 0) {
      return absl::DataLossError(absl::StrCat("ACL ", id, " is used by no node"));
    }
  }
  return absl::OkStatus();
}

}  // namespace pando::machine
