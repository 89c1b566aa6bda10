// The part of State that turns records into the tree, the sessions and their indexes in memory.
#include <algorithm>
#include <limits>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/quantity.h"
#include "codec/membership.h"
#include "codec/move.h"
#include "codec/reply.h"
#include "machine/footprint.h"
#include "machine/state.h"
#include "model/limits.h"
#include "model/path.h"
#include "model/sequence.h"
#include "model/withdrawal.h"
#include "model/zookeeper.h"

namespace pando::machine {
namespace {

using codec::RecordKind;
using model::NodeKind;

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

}  // namespace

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
  if (path == model::kWithdrawalsPath) {
    withdrawals_ = value ? std::make_shared<std::string>(codec::DataOfNode(*value)) : nullptr;
  }
  IndexQuota(path, value ? std::optional(codec::DataOfNode(*value)) : std::nullopt);
  return node;
}

void State::IndexNode(std::string_view path, std::string_view value, bool present) {
  if (const codec::AclId acl = codec::AclOfNode(value); acl != 0) {
    uint64_t& users = acls_.at(acl).users;
    users = present ? users + 1 : users - 1;
  }
  index_bytes_ = present ? index_bytes_ + LongPathCost(path) : index_bytes_ - LongPathCost(path);
  if (codec::KindOfNode(value) == NodeKind::kPersistent) return;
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
    size_t bytes = found->second.reply.size();
    if (const std::optional<codec::KeptData> data = codec::KeptDataOf(found->second.reply)) {
      bytes -= data->bytes;
      session.kept_data_bytes -= data->bytes;
      KeptDataPool& pool = PoolFor(data->bytes);
      pool.bytes -= data->bytes;
      pool.replies.erase(data->revision);
    }
    session.kept_bytes -= bytes;
    kept_reply_bytes_ -= KeptReplyBytes(bytes);
    session.kept.erase(found);
    return true;
  }
  codec::KeptReplyRecord& kept = session.kept[name.request];
  if (!codec::DecodeKeptReply(*value, &kept)) return false;
  size_t bytes = kept.reply.size();
  if (const std::optional<codec::KeptData> data = codec::KeptDataOf(kept.reply)) {
    bytes -= data->bytes;
    session.kept_data_bytes += data->bytes;
    KeptDataPool& pool = PoolFor(data->bytes);
    pool.bytes += data->bytes;
    if (!pool.replies.emplace(data->revision, name).second) return false;
  }
  session.kept_bytes += bytes;
  kept_reply_bytes_ += KeptReplyBytes(bytes);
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
    if (!space->members_own_top_node && tree_.Find(space->path) == nullptr) {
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
