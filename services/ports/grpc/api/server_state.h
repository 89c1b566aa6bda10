// ServerState: state shared by all services of a Server. Thread-safe, except for the methods that
// are marked as the loop's.
#ifndef PANDO_API_SERVER_STATE_H_
#define PANDO_API_SERVER_STATE_H_

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "api/call_context.h"
#include "api/event_cache.h"
#include "api/event_loop.h"
#include "api/fan_out.h"
#include "api/java_subjects.h"
#include "api/server.h"
#include "frontend/tenant_quota.h"
#include "frontend/unread_budget.h"
#include "io/inbox.h"
#include "pando/v1/common.pb.h"
#include "transport/open_connections.h"

namespace pando::api {

// A stream that stays open until one side ends it. A server that stops asks it to end.
class OpenStream {
 public:
  virtual ~OpenStream() = default;
  virtual void GoAway() = 0;
  // The server has stopped serving. Overridden by streams that then end, so that their clients
  // move.
  virtual void OnNotServing() {}
  // ServerState::serving() may have changed, also because the server shuts down.
  virtual void OnServingChanged() {}
};

class ServerState {
 public:
  ServerState(Options options, io::Inbox* inbox);

  const Options& options() const { return options_; }
  io::Inbox* inbox() const { return inbox_; }
  EventLoop* loop() { return &loop_; }
  FanOut* fan_out() { return fan_out_.get(); }
  EventCache* event_cache() { return &event_cache_; }
  JavaSubjects* java_subjects() { return &java_subjects_; }
  transport::OpenConnections* connections() const { return connections_; }

  // These must not be changed once the loop runs.
  void set_connections(transport::OpenConnections* connections) { connections_ = connections; }
  Routes* routes() { return &routes_; }
  // The full names of the services that have routes.
  std::set<std::string> Services() const;

  // Returns a unique id for a lane or a stream. Its high byte differs from that of other adapters'
  // ids, because the core handles them together.
  uint64_t NextId() { return kIdsOfApi | next_id_.fetch_add(1, std::memory_order_relaxed); }

  // False while the server starts or stops, or cannot keep up with its ensemble.
  bool serving() const { return serving_.load(std::memory_order_relaxed); }
  // Has the loop call OnServingChanged of all streams.
  void SetServing(bool serving);

  // True once every member of the ensemble knows namespaces and roots.
  bool KnowsRoots() const {
    return options_.namespaces == nullptr || options_.namespaces->enabled();
  }

  void WriteHeader(model::Revision revision, model::Revision stream_revision,
                   v1::ResponseHeader* out) const;
  void CountRequest(std::string_view method, base::Instant began, const char* reason) const;

  // Counts a response of `bytes` that is given to gRPC, until SubtractResponse. Returns false if it
  // must not be sent, because clients leave too much unread: gRPC keeps a response until the client
  // takes it, and a client may never do so. Small responses always pass; they need no more memory
  // than the call itself. `tenant` is from the loop's inbox_quota(). For the loop.
  [[nodiscard]] bool AddResponse(size_t bytes, frontend::Tenant tenant = {});
  void SubtractResponse(size_t bytes, frontend::Tenant tenant = {});

  // Sets the memory of a stream that has produced its last response, and only waits for its client
  // to read. This may cancel other such streams. The stream's OnDone must set it to zero.
  void SetUnread(const CallContext* call, size_t bytes, frontend::Tenant tenant)
      PANDO_EXCLUDES(unread_mutex_);

  // Asks `stream` to go away when the server stops, or immediately if it has stopped. It must be
  // removed by its OnDone. For the loop.
  void AddStream(const std::shared_ptr<OpenStream>& stream);
  void RemoveStream(OpenStream* stream);
  // Counts a call that needs a stream of the core for its namespace, until RemoveStream. Returns
  // OVERLOADED if that has used its share. For the loop.
  [[nodiscard]] model::Error CountStream(OpenStream* stream, frontend::Tenant tenant);
  // Has the loop call GoAway of all streams.
  void StopStreams();
  // Has the loop call OnNotServing of all streams that are open now.
  void NotifyNotServing();

 private:
  static constexpr uint64_t kIdsOfApi = uint64_t{1} << 56;

  void RunOnLoop(std::function<void()> task);

  const Options options_;
  io::Inbox* const inbox_;
  Routes routes_;
  transport::OpenConnections* connections_ = nullptr;
  std::atomic<uint64_t> next_id_{1};
  std::atomic<bool> serving_{false};
  std::atomic<uint64_t> outages_{0};  // calls of NotifyNotServing
  base::Mutex unread_mutex_;
  frontend::UnreadBudget<const CallContext*> unread_streams_ PANDO_GUARDED_BY(unread_mutex_);
  EventCache event_cache_;
  JavaSubjects java_subjects_;
  EventLoop loop_;
  const std::shared_ptr<FanOut> fan_out_ = std::make_shared<FanOut>(&loop_);

  // The loop's.
  frontend::TenantQuota unread_bytes_{options_.unread_response_bytes_max};
  absl::flat_hash_map<OpenStream*, uint64_t> streams_;  // with outages_ when each was added
  frontend::TenantQuota stream_quota_{options_.streams_max};
  absl::flat_hash_map<OpenStream*, frontend::Tenant> counted_streams_;
  bool stopping_ = false;
};

struct Caller;  // call.h

// Deadline of writes whose client gave none.
inline constexpr base::Duration kWriteDeadline = std::chrono::seconds(10);

// Build requests to the core on behalf of `caller`: a write and a read.
io::Request MakeCommand(const ServerState& server, const Caller& caller, base::Instant deadline,
                        model::CommandBody body);
io::Request MakeQuery(const Caller& caller, base::Instant deadline, model::QueryBody body);
// Does the same for a request that has the body of its command or query already.
void FillIn(const ServerState& server, const Caller& caller, base::Instant deadline,
            io::Request* request);

}  // namespace pando::api

#endif  // PANDO_API_SERVER_STATE_H_
