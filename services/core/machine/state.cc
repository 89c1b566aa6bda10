#include "machine/state.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/wire.h"
#include "codec/membership.h"
#include "codec/move.h"
#include "codec/reply.h"
#include "machine/footprint.h"
#include "model/limits.h"
#include "model/path.h"
#include "model/sequence.h"
#include "model/zookeeper.h"

namespace pando::machine {
namespace {

using model::NodeKind;

const std::shared_ptr<const model::Acl>& SharedOpenAcl() {
  // Without an owner, so that copies update no reference count, for which threads would contend.
  static const std::shared_ptr<const model::Acl> acl(std::shared_ptr<void>(), &model::OpenAcl());
  return acl;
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

void State::LimitKeptData(model::SessionId id) {
  const session::Session& session = sessions_.at(id);
  while (session.kept_data_bytes > model::kKeptDataOfSessionBytesMax) {
    const auto oldest = std::ranges::find_if(session.kept, [this](const auto& kept) {
      const std::optional<codec::KeptData> data = codec::KeptDataOf(kept.second.reply);
      return data && &PoolFor(data->bytes) == &large_data_;
    });
    if (oldest == session.kept.end()) break;
    DropKeptData({id, oldest->first});
  }
  for (const KeptDataPool* pool : {&small_data_, &large_data_}) {
    while (pool->bytes > model::kKeptDataOfAllBytesMax) DropKeptData(pool->replies.begin()->second);
  }
}

// All the replies that one session can keep fit the pool of small data.
State::KeptDataPool& State::PoolFor(size_t data_bytes) {
  constexpr size_t kSmallBytesMax = model::kKeptDataOfAllBytesMax / model::kKeptRepliesMax;
  return data_bytes <= kSmallBytesMax ? small_data_ : large_data_;
}

void State::DropKeptData(codec::KeptReplyName name) {
  const codec::KeptReplyRecord& kept = sessions_.at(name.session).kept.at(name.request);
  model::Reply reply;
  CHECK(codec::DecodeReply(kept.reply, &reply));
  const codec::KeptReplyRecord without_data{kept.request_hash, codec::EncodeReply(reply)};
  EraseKeptReply(name.session, name.request);
  PutKeptReply(name.session, name.request, without_data);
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

}  // namespace pando::machine
