#include "api/walk.h"

#include <algorithm>
#include <utility>

#include "api/errors.h"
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

std::shared_ptr<Reactor> WalkCall::Start(ServerState* server, const CallContext& context,
                                         const v1::WalkRequest& request) {
  Caller caller;
  model::Walk walk;
  const Call call(server, MethodOf("TreeService/Walk"), context, &request);
  model::Error error = call.Authorize(request.header(), &caller);
  if (error.ok()) error = FromProto(request, &walk);
  const auto self = std::make_shared<WalkCall>(call, walk, caller.identities);
  base::MutexLock lock(&self->mutex_);
  if (!error.ok()) {
    self->EndWith(error);
  } else {
    self->SetTenant(walk.path, caller);
    const base::Instant deadline = call.Deadline();
    io::Request request_of_walk{.min_revision = caller.header.min_revision,
                                .consistency = caller.header.consistency,
                                .deadline = deadline,
                                .body = io::LargeWalk{caller.identities, std::move(walk), self}};
    if (!caller.header.session) {
      self->Post(std::move(request_of_walk));
    } else {
      // A walk does not check the session's token, so a read that does is sent first.
      self->walk_request_ = std::move(request_of_walk);
      self->Post(MakeQuery(caller, deadline, model::GetRevision{}));
    }
  }
  self->Proceed();
  return self;
}

WalkCall::WalkCall(const Call& call, model::Walk walk, std::vector<model::Identity> identities)
    : StreamCall(call), decoder_(std::move(walk), std::move(identities)) {}

// --- From the core and the scan ---------------------------------------------------------------

void WalkCall::TakeReply(io::Completion& completion) {
  if (!completion.reply.ok()) {
    EndWith(completion.reply.error);
  } else if (walk_request_) {
    stream_revision_ = completion.stream_revision;
    Post(*std::exchange(walk_request_, std::nullopt));
  } else if (const auto* small = std::get_if<model::WalkResult>(&completion.reply.result)) {
    AddNodes(completion.reply.revision, small->nodes);
    Complete({});
  }
}

io::TakeResult WalkCall::Take(model::Revision revision,
                              const std::vector<model::RecordWrite>& records) {
  base::MutexLock lock(&mutex_);
  if (ending()) return io::TakeResult::kCancelled;
  if (bytes_ > model::kOutboxBytesMax) return io::TakeResult::kFull;
  std::vector<model::WalkResult::Node> nodes;
  for (const model::RecordWrite& record : records) {
    if (!decoder_.Add(record, &nodes)) {
      EndWithStatus({grpc::StatusCode::INTERNAL,
                     "a record on this server's disk is damaged: use another server, and run "
                     "pandod --check on this one"});
      Complete({});
      base::Log(base::Severity::kError, "damaged record in a walk", {{"key", record.key}});
      SchedulePump();
      return io::TakeResult::kCancelled;
    }
  }
  AddNodes(revision, nodes);
  SchedulePump();
  return io::TakeResult::kAccepted;
}

void WalkCall::Finish(model::Revision revision, absl::Status status) {
  base::MutexLock lock(&mutex_);
  if (ending()) return;
  if (status.ok()) {
    std::vector<model::WalkResult::Node> nodes;
    decoder_.Finish(&nodes);
    AddNodes(revision, nodes);
    // The node existed when the scan was requested, but not in the scan.
    const Reason none = decoder_.hid_any() ? Reason::kPermissionDenied : Reason::kNoNode;
    Complete(any_ ? model::Error() : model::Error{.reason = none});
  } else {
    Complete(ErrorOfScan(status));
  }
  SchedulePump();
}

void WalkCall::AddNodes(model::Revision revision,
                        const std::vector<model::WalkResult::Node>& nodes) {
  for (const model::WalkResult::Node& node : nodes) {
    const bool none = messages_.size() == (writing() ? 1u : 0u);
    if (none || messages_.back().bytes >= kMessageBytesTarget) {
      v1::WalkResponse* response = &messages_.emplace_back().response;
      server_->WriteHeader(revision, stream_revision_, response->mutable_header());
      response->set_revision(static_cast<int64_t>(revision.value()));
    }
    v1::WalkEntry* entry = messages_.back().response.add_entries();
    ToProto(node, entry);
    const size_t bytes = entry->ByteSizeLong();
    messages_.back().bytes += bytes;
    bytes_ += bytes;
    any_ = true;
  }
}

// --- To the client ----------------------------------------------------------------------------

// A part of a walk is of no use, so an error need not wait behind the rest.
void WalkCall::Complete(const model::Error& error) {
  EndWith(error);
  while (failed() && messages_.size() > (writing() ? 1u : 0u)) {
    bytes_ -= messages_.back().bytes;
    messages_.pop_back();
  }
  // gRPC has a serialised copy of the message that it writes.
  if (!messages_.empty()) call_.SetUnread(bytes_ + messages_.front().bytes, tenant_);
}

bool WalkCall::WriteNext() {
  if (messages_.empty()) return false;
  call_.StripRoot(&messages_.front().response);
  StartWrite(&messages_.front().response);
  return true;
}

void WalkCall::OnWritten() {
  bytes_ -= messages_.front().bytes;
  messages_.pop_front();
}

// The request refers to this object.
void WalkCall::Release() { walk_request_.reset(); }

}  // namespace pando::api
