// ServerState: state shared by all services of a Server. Thread-safe, except for the methods that
// are marked as the loop's.
#ifndef PANDO_API_SERVER_STATE_H_
#define PANDO_API_SERVER_STATE_H_

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <set>
#include <string>

#include "absl/container/flat_hash_set.h"
#include "api/attachments.h"
#include "api/call_context.h"
#include "api/call_memory.h"
#include "api/delayed_leaves.h"
#include "api/event_cache.h"
#include "api/event_loop.h"
#include "api/fan_out.h"
#include "api/java_subjects.h"
#include "api/message_parts.h"
#include "api/server.h"
#include "api/tenants.h"
#include "io/inbox.h"
#include "pando/v1/common.pb.h"
#include "transport/open_connections.h"

namespace pando::api {

class ServerState {
 public:
  ServerState(Options options, io::Inbox* inbox);

  const Options& options() const { return options_; }
  io::Inbox* inbox() const { return inbox_; }
  EventLoop* loop() { return &loop_; }
  Attachments* attachments() { return &attachments_; }
  FanOut* fan_out() { return fan_out_.get(); }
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
  // Each of these four functions makes the loop pump all streams, so that they notice the new
  // state.
  void SetServing(bool serving);
  void NotifyNotServing();
  void NotifyWithdrawal() { PumpStreams(/*stop=*/false); }
  void StopStreams();
  // Counts the calls of NotifyNotServing.
  uint64_t outages() const { return outages_; }

  // The rest is for the loop.
  EventCache* event_cache() { return &event_cache_; }
  JavaSubjects* java_subjects() { return &java_subjects_; }
  MessageParts* message_parts() { return &message_parts_; }
  Tenants* tenants() { return &tenants_; }
  CallMemory* call_memory() { return &call_memory_; }
  DelayedLeaves* delayed_leaves() { return &delayed_leaves_; }

  // These are the calls that stay open until one side ends them. Their OnDone must remove them.
  void AddStream(Writer* stream) { streams_.insert(stream); }
  void RemoveStream(Writer* stream) { streams_.erase(stream); }
  bool stopping() const { return stopping_; }

 private:
  static constexpr uint64_t kIdsOfApi = uint64_t{1} << 56;

  void PumpStreams(bool stop);

  const Options options_;
  io::Inbox* const inbox_;
  Routes routes_;
  transport::OpenConnections* connections_ = nullptr;
  std::atomic<uint64_t> next_id_{1};
  std::atomic<bool> serving_{false};
  std::atomic<uint64_t> outages_{0};
  Attachments attachments_;
  EventLoop loop_;
  const std::shared_ptr<FanOut> fan_out_ = std::make_shared<FanOut>(&loop_);

  // The loop's.
  EventCache event_cache_;
  JavaSubjects java_subjects_;
  MessageParts message_parts_;
  Tenants tenants_{options_.namespaces};
  CallMemory call_memory_{this};
  DelayedLeaves delayed_leaves_{&loop_, inbox_};
  absl::flat_hash_set<Writer*> streams_;
  bool stopping_ = false;
};

}  // namespace pando::api

#endif  // PANDO_API_SERVER_STATE_H_
