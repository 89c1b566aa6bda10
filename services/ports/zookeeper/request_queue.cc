#include "zookeeper/request_queue.h"

#include <algorithm>
#include <cstddef>
#include <memory>
#include <optional>
#include <utility>
#include <variant>
#include <vector>

#include "acl/membership.h"
#include "model/zookeeper.h"
#include "zookeeper/connection_watches.h"
#include "zookeeper/keeper.h"

namespace pando::zookeeper {
namespace {

using jute::ErrorCode;
using jute::Opcode;

}  // namespace

void RequestQueue::Add(const jute::RequestHeader& header, jute::Decoded decoded,
                       jute::Request&& request, size_t bytes,
                       std::unique_ptr<io::Charge> large_parts) {
  const bool reads_keeper_node = ctx_.options.keeper && ReadsKeeperNode(request);
  if (reads_keeper_node || IsKeeperExtension(request)) {
    speaks_keeper_ = ctx_.options.keeper;
    const bool part = header.type == Opcode::kMulti || header.type == Opcode::kMultiRead;
    if (!speaks_keeper_) decoded = part ? jute::Decoded::kMalformed : jute::Decoded::kUnknownOpcode;
  }

  Outstanding entry;
  entry.began = ctx_.port->now();
  entry.large_parts = std::move(large_parts);
  if (header.type == Opcode::kPing) OnPing(entry.began);
  std::vector<CoreRequest> core_requests;
  if (decoded != jute::Decoded::kOk) {
    entry.request.type = header.type;
    const bool unknown = decoded == jute::Decoded::kUnknownOpcode;
    entry.request.refused = unknown ? ErrorCode::kUnimplemented : ErrorCode::kMarshallingError;
    entry.request.ends_connection = unknown;
  } else if (session_.grant().read_only &&
             (header.type == Opcode::kCloseSession || NeedsMajority(header.type))) {
    RefuseReadOnly(header.type, &entry.request);
  } else if (reads_keeper_node) {
    entry.request.type = header.type;
    entry.request.own_node = KeeperNode(request);
    entry.request.answers = 1;
    // Keeps its place in the order of replies.
    core_requests.push_back({model::QueryBody(model::GetRevision{})});
  } else if (auto* reconfig = std::get_if<jute::Reconfig>(&request)) {
    Reconfigure(std::move(*reconfig), &entry.request);
  } else {
    entry.request = Translate(std::move(request),
                              {session_.grant().id, speaks_keeper_, ctx_.options.reply_bytes_max},
                              &core_requests);
    if (header.type == Opcode::kAddWatch)
      EnterNamespaceOfWatch(ctx_, &entry.request, &core_requests);
  }
  entry.request.xid = header.xid;
  entry.request.knows_new_errors = ctx_.options.new_errors;
  if (entry.request.ends_connection) closing_ = true;
  entry.bytes = bytes + core_requests.size() * IdentityBytes();
  if (!core_requests.empty()) {
    CHECK(core_requests.size() == 1);
    ctx_.lane.OnClientRequest();
    Submit(std::move(core_requests.front()));
  }
  ctx_.window.Add(entry.bytes);
  outstanding_.push_back(std::move(entry));
  Advance();
}

bool RequestQueue::HoldsScarceParts() const {
  return std::ranges::any_of(outstanding_, [](const Outstanding& entry) {
    return entry.large_parts != nullptr && entry.large_parts->IsShort();
  });
}

// A session that exists on this connection only ends with it. Others cannot be closed without a
// majority.
void RequestQueue::RefuseReadOnly(Opcode type, PendingRequest* pending) const {
  pending->type = type;
  pending->ends_connection = type == Opcode::kCloseSession;
  if (type != Opcode::kCloseSession || !session_.grant().local)
    pending->refused = ErrorCode::kNotReadOnly;
}

void RequestQueue::OnPing(base::Instant now) {
  if (session_.lease() == nullptr) return;
  if (!ctx_.lane.has_backlog()) session_.lease()->Demand(now);
  if (!outstanding_.empty())
    pings_overtake_at_ = std::min(pings_overtake_at_, now + PingPatience());
}

size_t RequestQueue::IdentityBytes() const {
  size_t bytes = 0;
  for (const model::Identity& one : ctx_.identities) {
    bytes += sizeof one + one.scheme.size() + one.id.size();
  }
  return bytes;
}

// A reconfig is a series of requests to the core. The client's next request must wait for its end.
void RequestQueue::Reconfigure(jute::Reconfig request, PendingRequest* pending) {
  pending->type = Opcode::kReconfig;
  pending->path = model::kConfigPath;
  if (!ctx_.options.reconfig) {
    pending->refused = ErrorCode::kReconfigDisabled;
    return;
  }
  pending->answers = 1;
  reconfiguration_ =
      std::make_unique<Reconfiguration>(std::move(request), ctx_.identities, ctx_.options.server);
  SubmitReconfigurationStep();
}

void RequestQueue::SubmitReconfigurationStep() {
  io::Request request;
  request.token_hash = session_.grant().token_hash;
  request.consistency = io::Consistency::kLinearizable;
  request.body = *reconfiguration_->Next();
  // Keeps the session alive while the client waits.
  if (auto* query = std::get_if<model::Query>(&request.body)) {
    query->session = session_.grant().id;
    query->attachment = session_.grant().attachment;
  }
  ctx_.SubmitOwn(std::move(request));
}

void RequestQueue::Submit(CoreRequest&& core_request) {
  io::Request& request = ctx_.lane.Add();
  request.token_hash = session_.grant().token_hash;
  if (auto* query = std::get_if<model::QueryBody>(&core_request.body)) {
    if (core_request.linearizable) request.consistency = io::Consistency::kLinearizable;
    const model::SessionId session =
        session_.grant().read_only ? model::SessionId() : session_.grant().id;
    auto& read = request.body.emplace<model::Query>();
    read.identities = ctx_.identities;
    read.session = session;
    read.body = std::move(*query);
    read.attachment = session_.grant().attachment;
    return;
  }
  auto& command = std::get<model::Command>(request.body);
  command.identities = ctx_.identities;
  command.session = session_.grant().id;
  command.attachment = session_.grant().attachment;
  command.body = std::move(std::get<model::CommandBody>(core_request.body));
  request.short_versions = true;
}

}  // namespace pando::zookeeper
