// This part of Clients allocates the memory for large frames, lets requests wait for memory, and
// closes stalled clients that hold memory which other clients need.
//
// A frame is charged as its bytes arrive, so a client that announces a large frame and sends little
// holds little. But if all frames grew in this way until the memory was full, none of them could be
// completed. So while the memory for frames is short, a frame waits until its full size can be
// charged, as memory for requests.
#include <algorithm>
#include <cstddef>
#include <optional>
#include <string>
#include <utility>

#include "jute/frame.h"
#include "net/tcp_progress.h"
#include "zookeeper/clients.h"

namespace pando::zookeeper {
namespace {

// One read from the socket needs this much free buffer space. It may also return up to this much of
// the next frame.
constexpr size_t kReadRoomBytes = 32 * model::kKiB;

// Grows `bytes` to just `capacity`. std::string::reserve would at least double the capacity.
void Grow(std::string* bytes, size_t capacity) {
  if (capacity <= bytes->capacity()) return;
  std::string larger;
  larger.reserve(capacity);
  larger.append(*bytes);
  bytes->swap(larger);
}

}  // namespace

// The input holds at most one unfinished frame, whose length the connection has checked.
void Clients::ReadOn(Client* client) {
  const std::string& input = *client->socket->input();
  client->frame_bytes_received = input.size();
  const bool is_large = jute::LengthOfFrame(input).value_or(0) >= io::kChargedBytesMin;
  if (!is_large || MakeRoomForFrame(client)) client->socket->Read();
}

bool Clients::MakeRoomForFrame(Client* client) {
  std::string* const input = client->socket->input();
  if (client->frame && input->capacity() >= input->size() + kReadRoomBytes) return true;
  Connection& connection = *client->connection;
  const size_t length = jute::LengthOfFrame(*input).value_or(0);
  const size_t whole = jute::kLengthBytes + length + kReadRoomBytes;
  const io::Tenant tenant = connection.TenantOf(*input);
  const bool is_request =
      connection.HasRoomFor(length) || options_.memory->IsShort(io::MemoryUse::kFrames, tenant);
  if (is_request && !connection.TakeRoomFor(*input)) return false;
  if (!client->frame) client->sending = {};
  Grow(input, is_request ? whole : std::min(whole, 2 * input->size() + kReadRoomBytes));
  client->frame.emplace(options_.memory, io::MemoryUse::kFrames, tenant,
                        is_request ? 0 : input->capacity());
  return true;
}

void Clients::ReleaseFrame(Client* client) {
  client->frame.reset();
  client->socket->input()->shrink_to_fit();
}

void Clients::ResumeWaiting() {
  while (const auto waiter = state_->waiting_for_room.TakeReady()) {
    const auto [id, tenant] = *waiter;
    if (Client* client = Find(id)) client->connection->OnRoom(tenant);
    Pump(id);
  }
}

void Clients::ResumeWaitingForParts() {
  for (const WatcherId id : std::exchange(state_->waiting_for_parts, {})) {
    Client* const client = Find(id);
    if (client == nullptr) continue;
    if (client->connection->EndWaitForParts()) {
      Pump(id);
    } else {
      state_->waiting_for_parts.push_back(id);
    }
  }
}

void Clients::PollForRoom() {
  if (std::exchange(polls_for_room_, true)) return;
  room_poll_.expires_after(io::kMemoryPollInterval);
  room_poll_.async_wait([this](const asio::error_code& error) {
    if (error) return;
    polls_for_room_ = false;
    ResumeWaitingForParts();
    ResumeWaiting();
    if (state_->has_waiting()) PollForRoom();
  });
}

void Clients::CheckProgress(Client* client, base::Instant now) {
  Connection& connection = *client->connection;
  const bool frame_is_in_the_way = client->frame && !state_->waiting_for_room.empty();
  if (client->frame && client->socket->reading()) {
    client->sending.Check(client->frame_bytes_received);
    if (client->sending.stalled() && frame_is_in_the_way) {
      connection.AbortStalled(
          "it has not gone on with a large request for 5 s, while other clients wait");
    }
  }
  if (!client->socket->writing()) {
    client->reading = {};
  } else if (client->reading.Check(net::TcpProgressOf(client->fd).acknowledged_bytes)) {
    // Reading replies counts as a sign of life, because a client that works through more replies
    // than its socket holds may have no time to ping. That is unnecessary while the server reads
    // the socket and has no request outstanding.
    if (client->socket->reading() && connection.outstanding() == 0) return;
    connection.CheckDeadlines(now);
    connection.OnActivity(now);
    ScheduleFlush(connection.id());
  } else if (client->reading.stalled() && (connection.HoldsScarceMemory() ||
                                           connection.HoldsScarceRoom() || frame_is_in_the_way)) {
    connection.AbortStalled(frontend::kStalledReader);
  }
}

}  // namespace pando::zookeeper
