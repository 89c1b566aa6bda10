// CallMemory connects the gRPC port to the MemoryAccount. It lets calls wait for memory, charges
// the large responses that gRPC holds, and cancels stalled calls that hold memory which other calls
// need. Only the loop's thread uses it.
//
// Without TLS, responses share their large values all the way to the socket. With TLS, gRPC makes
// an encrypted copy of up to a megabyte for each connection ahead of time. So with TLS, a response
// waits for memory before it is given to gRPC.
#ifndef PANDO_API_CALL_MEMORY_H_
#define PANDO_API_CALL_MEMORY_H_

#include <cstddef>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>

#include "absl/container/flat_hash_map.h"
#include "api/event_loop.h"
#include "api/raw.h"
#include "frontend/stall_detector.h"
#include "io/memory_queue.h"

namespace pando::api {

class Call;
class ServerState;

class CallMemory {
 public:
  // `server` must outlive this object.
  explicit CallMemory(ServerState* server);

  // When the memory for calls is used up, each connection may still open a few extra calls, so that
  // its client can keep its session. Returns false if the connection has used those up too. `peer`
  // is CallContext::peer().
  [[nodiscard]] bool TryAddExtraCall(const std::string& peer);
  void RemoveExtraCall(const std::string& peer);

  // Returns false if the stream has to wait before it posts another batch. It is then pumped when
  // it may post. `bytes` is the memory of its unanswered requests, including that batch.
  bool MayPost(Call* stream, io::Tenant tenant, size_t bytes);
  // Returns false if the stream has to wait before it parses a message whose parts are over
  // io::kSmallPartsBytesMax. It is then pumped when it may parse.
  bool MayParse(Call* stream);
  // Returns false if a stream has to wait before the core may give it more events or replies. The
  // stream is then pumped when the wait is over.
  bool MayTakeEvents(Call* stream, io::Tenant tenant);
  // Charges the call's response, unless it is charged already. Returns false if the call has to
  // wait before it gives the response to gRPC. The call is then pumped when the wait is over.
  bool MayWrite(Call* call, const Buffer& response, io::Tenant tenant);
  // Called when the response that was passed to MayWrite has been sent, or never will be.
  void EndWrite(Call* call);

 private:
  struct Connection {
    size_t writes = 0;
    size_t started_bytes = 0;
    std::optional<io::Charge> tls_records;
    frontend::StallDetector reading;
  };
  using Connections = std::map<std::string, Connection>;  // The key is CallContext::peer().
  struct Write {
    Connections::iterator connection;
    std::unique_ptr<io::Charge> charge;
    size_t bytes = 0;
    bool started = false;
    int checks = 0;  // The number of progress checks since the write was started.
  };

  // A Queue has each stream at most once, however often it asks.
  struct Queue {
    io::MemoryQueue<std::weak_ptr<Call>> order;
    std::set<std::weak_ptr<Call>, std::owner_less<>> members = {};
    const Call* served = nullptr;  // This call has just left the queue, and is being pumped.
  };

  void Enqueue(Queue* queue, Call* stream, io::Tenant tenant);
  // Pumps the next stream that has room. Returns false if there is none.
  static bool ServeNext(Queue* queue);
  void Start(Write* write);
  void CountTlsRecords(Connection* connection, io::Tenant tenant);
  void SchedulePoll();
  void Poll();
  void CheckProgress();

  ServerState* const server_;
  Queue waiting_to_post_;
  Queue waiting_to_parse_;
  Queue waiting_for_events_;
  io::MemoryQueue<std::weak_ptr<Call>> waiting_to_write_;
  absl::flat_hash_map<std::string, size_t> extra_calls_;
  Connections connections_;
  absl::flat_hash_map<Call*, Write> writes_;
  Alarm poll_;
  Alarm check_;
};

}  // namespace pando::api

#endif  // PANDO_API_CALL_MEMORY_H_
