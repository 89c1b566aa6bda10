#include "api/walk.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "api/to_proto.h"
#include "base/check.h"
#include "base/log.h"
#include "model/limits.h"
#include "model/path.h"

namespace pando::api {
namespace {

using model::Reason;

// Size at which a message is complete: about that of a scan's chunk.
constexpr size_t kMessageBytesTarget = model::kScanChunkBytesMax;

uint32_t DepthOf(std::string_view path) {
  return path == "/" ? 0 : static_cast<uint32_t>(std::count(path.begin(), path.end(), '/'));
}

}  // namespace

// --- WalkDecoder ------------------------------------------------------------------------------

bool WalkDecoder::Add(const model::RecordWrite& record,
                      std::vector<model::WalkResult::Node>* nodes) {
  if (acl::IsAcl(record)) return readable_.Add(record);
  const std::optional<codec::NodeName> name = codec::ParseNodeKey(record.key);
  if (!name)
    return record.key.empty() || record.key[0] != static_cast<char>(codec::RecordKind::kNode);
  if (!record.value) return false;
  if (name->directory) {
    // No node is pending if the walk leaves it out.
    if (!pending_) return true;
    codec::DirectoryRecord directory;
    if (record.key != codec::DirectoryKey(pending_->path)) return false;
    if (!codec::DecodeDirectory(*record.value, &directory)) return false;
    Emit(&directory, nodes);
    return true;
  }
  Emit(nullptr, nodes);
  std::string path = name->path();
  codec::NodeRecord node;
  if (!codec::DecodeNode(*record.value, &node)) return false;
  if (!Wants(path)) return true;
  if (readable_.Find(node.acl, path) == nullptr) {
    hid_any_ = true;
  } else {
    pending_ = {record.key, *record.value, std::move(path)};
  }
  return true;
}

void WalkDecoder::Finish(std::vector<model::WalkResult::Node>* nodes) { Emit(nullptr, nodes); }

void WalkDecoder::Emit(const codec::DirectoryRecord* directory,
                       std::vector<model::WalkResult::Node>* nodes) {
  if (!pending_) return;
  codec::NodeRecord record;
  CHECK(codec::DecodeNode(pending_->value, &record));
  model::WalkResult::Node& node = nodes->emplace_back();
  node.path = std::move(pending_->path);
  node.stat = codec::StatOf(record, directory);
  if (!walk_.without_data && record.data) node.data = std::string(*record.data);
  node.kind = record.kind;
  node.ttl_ms = record.ttl_ms;
  if (walk_.with_acl) node.acl = *readable_.Find(record.acl, node.path);
  pending_.reset();
}

bool WalkDecoder::Wants(std::string_view path) const {
  if (!model::IsWithin(path, walk_.path)) return false;
  return walk_.max_depth == 0 || DepthOf(path) - DepthOf(walk_.path) <= walk_.max_depth;
}

// --- WalkCall ---------------------------------------------------------------------------------

model::Error WalkCall::Serve(const v1::WalkRequest& request) {
  PANDO_RETURN_IF_INVALID(FromProto(request, &walk_.emplace()));
  decoder_.emplace(*walk_, caller_.identities);
  SetTenant(walk_->path);
  // A walk does not check the session's token, so a read that does is sent first.
  return caller_.header.session ? TryPost(QueryOf(model::GetRevision{})) : PostWalk();
}

model::Error WalkCall::PostWalk() {
  return TryPost(
      ReadOf(io::LargeWalk{caller_.identities, *std::exchange(walk_, std::nullopt), AsSink()}));
}

model::Error WalkCall::OnReply(io::Completion& completion) {
  PANDO_RETURN_IF_INVALID(completion.reply.error);
  if (walk_) return PostWalk();
  if (const auto* small = std::get_if<model::WalkResult>(&completion.reply.result)) {
    SendNodes(completion.reply.revision, small->nodes);
    Complete({});
  }
  return {};
}

bool WalkCall::EncodeRecords(model::Revision revision,
                             const std::vector<model::RecordWrite>& records) {
  std::vector<model::WalkResult::Node> nodes;
  for (const model::RecordWrite& record : records) {
    if (decoder_->Add(record, &nodes)) continue;
    base::Log(base::Severity::kError, "damaged record in a walk", {{"key", record.key}});
    return false;
  }
  found_any_ |= !nodes.empty();
  SendNodes(revision, nodes);
  return true;
}

model::Error WalkCall::EncodeEnd(model::Revision revision) {
  std::vector<model::WalkResult::Node> nodes;
  decoder_->Finish(&nodes);
  SendNodes(revision, nodes);
  if (found_any_ || !nodes.empty()) return {};
  // The node existed when the scan was requested, but not in the scan.
  return {.reason = decoder_->hid_any() ? Reason::kPermissionDenied : Reason::kNoNode};
}

void WalkCall::SendNodes(model::Revision revision,
                         const std::vector<model::WalkResult::Node>& nodes) {
  for (auto node = nodes.begin(); node != nodes.end();) {
    const auto message = std::make_shared<v1::WalkResponse>();
    message->set_revision(Number(revision));
    size_t bytes = 0;
    for (; node != nodes.end() && bytes < kMessageBytesTarget; ++node) {
      v1::WalkEntry* const entry = message->add_entries();
      ToProto(*node, entry);
      bytes += entry->ByteSizeLong();
    }
    Send({message, message->mutable_header(), revision, bytes});
  }
}

}  // namespace pando::api
