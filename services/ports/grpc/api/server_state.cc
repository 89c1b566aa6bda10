#include "api/server_state.h"

#include <utility>

#include "api/call.h"
#include "codec/command.h"

namespace pando::api {
ServerState::ServerState(Options options, io::Inbox* inbox)
    : options_(std::move(options)),
      inbox_(inbox),
      unread_streams_(options_.unread_stream_bytes_max),
      loop_(inbox, options_.namespaces) {}

std::set<std::string> ServerState::Services() const {
  std::set<std::string> names;
  for (const auto& [path, route] : routes_) names.insert(path.substr(1, path.rfind('/') - 1));
  return names;
}

void ServerState::WriteHeader(model::Revision revision, model::Revision stream_revision,
                              v1::ResponseHeader* out) const {
  out->set_cluster_id(options_.cluster().value());
  out->set_server_id(static_cast<int64_t>(options_.server.value()));
  out->set_revision(static_cast<int64_t>(revision.value()));
  out->set_term(static_cast<int64_t>(options_.term().value()));
  out->set_stream_revision(static_cast<int64_t>(stream_revision.value()));
}

void ServerState::CountRequest(std::string_view method, base::Instant began,
                               const char* reason) const {
  if (options_.on_request) options_.on_request(method, options_.now() - began, reason);
}

bool ServerState::AddResponse(size_t bytes, frontend::Tenant tenant) {
  if (bytes < model::kLargeResponseBytes) return true;
  if (!unread_bytes_.HasRoom(tenant, bytes)) return false;
  unread_bytes_.Add(tenant, bytes);
  return true;
}

void ServerState::SubtractResponse(size_t bytes, frontend::Tenant tenant) {
  if (bytes >= model::kLargeResponseBytes) unread_bytes_.Remove(tenant, bytes);
}

// The lock keeps the OnDone of an evicted call from returning while it is being cancelled.
void ServerState::SetUnread(const CallContext* call, size_t bytes, frontend::Tenant tenant) {
  const base::MutexLock lock(&unread_mutex_);
  if (bytes < model::kLargeResponseBytes) return unread_streams_.Set(call, 0);
  while (const auto evicted = unread_streams_.TakeEvicted(bytes)) (*evicted)->Cancel();
  unread_streams_.Set(call, bytes, tenant.value_or(model::NamespaceId()));
}

void ServerState::AddStream(const std::shared_ptr<OpenStream>& stream) {
  if (stopping_) return stream->GoAway();
  streams_.emplace(stream.get(), outages_.load());
}

void ServerState::RemoveStream(OpenStream* stream) {
  streams_.erase(stream);
  if (const auto counted = counted_streams_.extract(stream))
    stream_quota_.Remove(counted.mapped(), 1);
}

model::Error ServerState::CountStream(OpenStream* stream, frontend::Tenant tenant) {
  if (!tenant) return {};
  if (!stream_quota_.HasRoom(tenant, 1)) {
    return {.reason = model::Reason::kOverloaded,
            .detail =
                "the namespace has used its share of this server's streams: put many watches on "
                "one stream, or use another server"};
  }
  stream_quota_.Add(tenant, 1);
  counted_streams_.emplace(stream, tenant);
  return {};
}

// The loops below may finish streams, but OnDone, which removes them, is called later.
void ServerState::SetServing(bool serving) {
  serving_.store(serving, std::memory_order_relaxed);
  RunOnLoop([this] {
    for (const auto& [stream, outages] : streams_) stream->OnServingChanged();
  });
}

void ServerState::StopStreams() {
  RunOnLoop([this] {
    stopping_ = true;
    for (const auto& [stream, outages] : streams_) stream->GoAway();
  });
}

void ServerState::NotifyNotServing() {
  RunOnLoop([this, outage = ++outages_] {
    for (const auto& [stream, outages_before] : streams_) {
      if (outages_before < outage) stream->OnNotServing();
    }
  });
}

void ServerState::RunOnLoop(std::function<void()> task) {
  struct Task : Writer {
    explicit Task(std::function<void()> function) : run(std::move(function)) {}
    void Pump() override { run(); }
    const std::function<void()> run;
  };
  loop_.Schedule(std::make_shared<Task>(std::move(task)));
}

namespace {

void FillIn(const Caller& caller, base::Instant deadline, io::Request* request) {
  request->token_hash = caller.token_hash;
  request->deadline = deadline;
  if (auto* query = std::get_if<model::Query>(&request->body)) {
    request->min_revision = caller.header.min_revision;
    request->consistency = caller.header.consistency;
    query->identities = caller.identities;
    query->session = caller.header.session;
    return;
  }
  auto& command = std::get<model::Command>(request->body);
  command.identities = caller.identities;
  command.session = caller.header.session;
  command.request = caller.header.request;
  command.first_outstanding = caller.header.first_outstanding;
  if (command.session && command.request) command.request_hash = codec::HashBody(command.body);
}

}  // namespace

void FillIn(const ServerState& server, const Caller& caller, base::Instant deadline,
            io::Request* request) {
  const bool needs_deadline =
      deadline == base::kNever && std::holds_alternative<model::Command>(request->body);
  FillIn(caller, needs_deadline ? server.options().now() + kWriteDeadline : deadline, request);
}

io::Request MakeCommand(const ServerState& server, const Caller& caller, base::Instant deadline,
                        model::CommandBody body) {
  io::Request request{.body = model::Command{.body = std::move(body)}};
  FillIn(server, caller, deadline, &request);
  return request;
}

io::Request MakeQuery(const Caller& caller, base::Instant deadline, model::QueryBody body) {
  io::Request request{.body = model::Query{.body = std::move(body)}};
  FillIn(caller, deadline, &request);
  return request;
}

}  // namespace pando::api
