#include "call_memory.h"

#include <algorithm>
#include <span>
#include <utility>

#include "api/call.h"
#include "api/identity.h"
#include "api/server_state.h"

namespace pando::api {
namespace {

constexpr size_t kTlsBytesPerConnectionMax = model::kMiB;
// gRPC shows the progress only of a whole connection, not of one call. So while its connection
// makes progress with other responses, a call counts as stalled only after this many checks.
constexpr int kChecksOfOneWriteMax = 60;
// The extra calls of one connection: enough for a KeepAlive, a Pipeline, and the calls that release
// a lock and close the session.
constexpr size_t kExtraCallsMax = 4;
// Waiting watch streams are resumed only a few at a time. A stream's events are charged only later,
// when the core refills it, so streams that are resumed together all count on the same free memory.
constexpr int kStreamsRefilledAtOnceMax = 8;

}  // namespace

CallMemory::CallMemory(ServerState* server)
    : server_(server),
      waiting_to_post_{
          {server->options().memory, io::MemoryUse::kRequests, /*leaves_reserve=*/true}},
      waiting_to_parse_{{server->options().memory, io::MemoryUse::kParts}},
      waiting_for_events_{{server->options().memory, io::MemoryUse::kReplies}},
      waiting_to_write_(server->options().memory, io::MemoryUse::kTlsRecords),
      poll_(server->loop()),
      check_(server->loop()) {}

bool CallMemory::TryAddExtraCall(const std::string& peer) {
  size_t& count = extra_calls_[peer];
  if (count == kExtraCallsMax) return false;
  ++count;
  return true;
}

void CallMemory::RemoveExtraCall(const std::string& peer) {
  if (--extra_calls_.at(peer) == 0) extra_calls_.erase(peer);
}

bool CallMemory::MayPost(Call* stream, io::Tenant tenant, size_t bytes) {
  if (stream == waiting_to_post_.served || !waiting_to_post_.order.MustWait(tenant, bytes)) {
    return true;
  }
  Enqueue(&waiting_to_post_, stream, tenant);
  return false;
}

bool CallMemory::MayParse(Call* stream) {
  if (stream == waiting_to_parse_.served || !waiting_to_parse_.order.MustWait({})) return true;
  Enqueue(&waiting_to_parse_, stream, {});
  return false;
}

bool CallMemory::MayTakeEvents(Call* stream, io::Tenant tenant) {
  if (stream == waiting_for_events_.served) return true;
  Enqueue(&waiting_for_events_, stream, tenant);
  return false;
}

void CallMemory::Enqueue(Queue* queue, Call* stream, io::Tenant tenant) {
  if (queue->members.insert(stream->weak_from_this()).second) {
    queue->order.Add(tenant, stream->weak_from_this());
  }
  SchedulePoll();
}

bool CallMemory::ServeNext(Queue* queue) {
  while (const auto waiter = queue->order.TakeReady()) {
    queue->members.erase(*waiter);
    const std::shared_ptr<Call> stream = waiter->lock();
    if (stream == nullptr) continue;
    queue->served = stream.get();
    stream->Pump();
    queue->served = nullptr;
    return true;
  }
  return false;
}

bool CallMemory::MayWrite(Call* call, const Buffer& response, io::Tenant tenant) {
  const auto [entry, is_new] = writes_.try_emplace(call);
  Write& write = entry->second;
  if (!is_new) return write.started;
  const grpc_slice_buffer& slices = response->data.raw.slice_buffer;
  size_t own_bytes = write.bytes = slices.length;
  write.charge =
      std::make_unique<io::Charge>(server_->options().memory, io::MemoryUse::kReplies, tenant);
  for (const grpc_slice& slice : std::span(slices.slices, slices.count)) {
    const std::string_view bytes = TextOf(slice);
    if (bytes.size() < model::kLargeResponseBytes) continue;
    write.charge->AddShared(bytes.data(), bytes.size());
    own_bytes -= bytes.size();
  }
  write.charge->Set(own_bytes);
  write.connection = connections_.try_emplace(call->context().peer()).first;
  ++write.connection->second.writes;
  if (!check_.is_set())
    check_.Set(frontend::StallDetector::kCheckInterval, [this] { CheckProgress(); });
  if (server_->options().tls != nullptr && write.bytes >= io::kChargedBytesMin &&
      waiting_to_write_.MustWait(tenant)) {
    waiting_to_write_.Add(tenant, call->weak_from_this());
    SchedulePoll();
    return false;
  }
  Start(&write);
  return true;
}

void CallMemory::Start(Write* write) {
  write->started = true;
  write->connection->second.started_bytes += write->bytes;
  CountTlsRecords(&write->connection->second, write->charge->tenant());
}

void CallMemory::EndWrite(Call* call) {
  const Write write = std::move(writes_.extract(call).mapped());
  Connection& connection = write.connection->second;
  if (--connection.writes == 0) {
    connections_.erase(write.connection);
  } else if (write.started) {
    connection.started_bytes -= write.bytes;
    CountTlsRecords(&connection, write.charge->tenant());
  }
}

void CallMemory::CountTlsRecords(Connection* connection, io::Tenant tenant) {
  if (server_->options().tls == nullptr) return;
  if (!connection->tls_records) {
    connection->tls_records.emplace(server_->options().memory, io::MemoryUse::kTlsRecords, tenant);
  }
  connection->tls_records->Set(std::min(connection->started_bytes, kTlsBytesPerConnectionMax));
}

void CallMemory::SchedulePoll() {
  if (!poll_.is_set()) poll_.Set(io::kMemoryPollInterval, [this] { Poll(); });
}

void CallMemory::Poll() {
  while (ServeNext(&waiting_to_post_)) {
  }
  ServeNext(&waiting_to_parse_);  // Parsing takes long, so the loop serves other calls in between.
  for (int i = 0; i < kStreamsRefilledAtOnceMax && ServeNext(&waiting_for_events_); ++i) {
  }
  // Limit the time spent here, because the loop serves no other call while gRPC encrypts responses.
  const auto end = EventLoop::Clock::now() + io::kMemoryPollInterval;
  while (const auto waiter = waiting_to_write_.TakeReady()) {
    const std::shared_ptr<Call> call = waiter->lock();
    const auto found = writes_.find(call.get());
    if (found == writes_.end() || found->second.started) continue;
    Start(&found->second);
    call->Pump();
    if (EventLoop::Clock::now() >= end) return poll_.Set({}, [this] { Poll(); });
  }
  if (!waiting_to_post_.order.empty() || !waiting_to_parse_.order.empty() ||
      !waiting_for_events_.order.empty() || !waiting_to_write_.empty()) {
    SchedulePoll();
  }
}

void CallMemory::CheckProgress() {
  transport::OpenConnections& sockets = *server_->connections();
  for (auto& [peer, connection] : connections_) {
    connection.reading.Check(sockets.ProgressOf(HostPortOfPeer(peer)).acknowledged_bytes);
  }
  for (auto& [call, write] : writes_) {
    if (!write.started) continue;
    const auto& [peer, connection] = *write.connection;
    write.checks = std::min(write.checks + 1, kChecksOfOneWriteMax);
    if (write.checks <= frontend::StallDetector::kChecksMax) continue;
    if (!write.charge->IsShort() &&
        !(connection.tls_records && connection.tls_records->IsShort()) &&
        !server_->options().memory->IsShort(io::MemoryUse::kReplies, call->tenant()) &&
        !call->HoldsScarceRoom()) {
      continue;
    }
    const std::string address = HostPortOfPeer(peer);
    // If the socket is full, the network is slow or the client reads nothing at all. Otherwise the
    // client has paused only this call, by HTTP/2 flow control.
    const bool socket_is_full = sockets.ProgressOf(address).has_unsent_bytes;
    if (!connection.reading.stalled() && (socket_is_full || write.checks < kChecksOfOneWriteMax))
      continue;
    call->CancelStalled();
    // Cancelling is not enough: gRPC frees the data that it has queued for a socket only when the
    // data is written or the socket is closed.
    if (socket_is_full) sockets.Close(address);
  }
  if (!writes_.empty())
    check_.Set(frontend::StallDetector::kCheckInterval, [this] { CheckProgress(); });
}

}  // namespace pando::api
