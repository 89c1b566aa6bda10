// This part of Clients lets large frames wait for their memory, and closes the clients that have
// stalled with memory that others need.
#include <cstddef>
#include <optional>
#include <string>

#include "jute/frame.h"
#include "net/send_progress.h"
#include "zookeeper/clients.h"

namespace pando::zookeeper {
namespace {

// A frame shows its tenant only once it is complete.
constexpr io::Tenant kTenantOfFrames = std::nullopt;
// One read may bring this much of the next frame.
constexpr size_t kFrameSlackBytes = 32 * model::kKiB;

}  // namespace

// The input holds at most one unfinished frame, whose length the connection has checked.
void Clients::ReadOn(Client* client) {
  const std::string& input = *client->socket->input();
  client->frame_bytes_received = input.size();
  if (!client->frame && jute::LengthOfFrame(input).value_or(0) >= io::kChargedBytesMin) {
    if (frames_.MustWait(kTenantOfFrames)) {
      if (frames_.empty()) PollFrames();
      frames_.Add(kTenantOfFrames, client->connection->id());
      return client->connection->SetPaused(true);
    }
    ReserveFrame(client);
  }
  client->socket->Read();
}

// The whole length is charged at once, so that every frame that is begun can be finished.
void Clients::ReserveFrame(Client* client) {
  std::string* const input = client->socket->input();
  const size_t bytes = jute::kLengthBytes + jute::LengthOfFrame(*input).value_or(0);
  client->frame.emplace(options_.memory, io::MemoryUse::kFrames, kTenantOfFrames, bytes);
  client->sending = {};
  input->reserve(bytes + kFrameSlackBytes);
}

void Clients::ReleaseFrame(Client* client) {
  client->frame.reset();
  client->socket->input()->shrink_to_fit();
}

void Clients::ResumeFrames() {
  while (const std::optional<WatcherId> id = frames_.TakeReady()) {
    Client* const client = Find(*id);
    if (client == nullptr) continue;
    ReserveFrame(client);
    client->connection->SetPaused(false);
    Pump(*id);
  }
}

void Clients::PollFrames() {
  frames_poll_.expires_after(io::kMemoryPollInterval);
  frames_poll_.async_wait([this](const asio::error_code& error) {
    if (error) return;
    ResumeFrames();
    if (!frames_.empty()) PollFrames();
  });
}

void Clients::CheckProgress(Client* client, base::Instant now) {
  Connection& connection = *client->connection;
  if (client->frame && client->socket->reading()) {
    client->sending.Check(client->frame_bytes_received);
    if (client->sending.stalled() && !frames_.empty()) {
      connection.AbortStalled(
          "it has not gone on with a large request for 5 s, while other clients wait");
    }
  }
  if (!client->socket->writing()) {
    client->reading = {};
  } else if (client->reading.Check(net::SendProgressOf(client->fd).acknowledged_bytes)) {
    // The pings of a slow reader are not read while much output waits for it.
    if (client->socket->reading()) return;
    connection.CheckDeadlines(now);
    connection.OnActivity(now);
    ScheduleFlush(connection.id());
  } else if (client->reading.stalled() &&
             (connection.HoldsScarceMemory() || (client->frame && !frames_.empty()))) {
    connection.AbortStalled(frontend::kStalledReader);
  }
}

}  // namespace pando::zookeeper
