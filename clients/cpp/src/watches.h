// Watches: all watches of a session, and what their one WatchMany stream has to send. No I/O.
//
//   Add ──► starting ──► active ◄──► resuming    the stream broke: added again after its cursor
//                          └─► paused ──┘        too many unread events, until half are read
//
// Used by the session's thread only.
#ifndef PANDO_CLIENTS_CPP_SRC_WATCHES_H_
#define PANDO_CLIENTS_CPP_SRC_WATCHES_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <unordered_map>
#include <utility>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "pando/v1/tree.pb.h"
#include "subscription.h"

namespace pando::client {

class Watches final {
 public:
  // A server ends a stream whose message exceeds 4 MiB, including a header of less than 1 KiB.
  static constexpr size_t kWatchBytesMax = (4 << 20) - (1 << 10);
  // Smaller watches share a message up to this size.
  static constexpr size_t kMessageBytesMax = 1 << 20;
  static constexpr size_t kCancelsMax = 50'000;  // in one message

  // `changed` is called when there may be a request to send, or a held response to release.
  explicit Watches(absl::AnyInvocable<void()> changed) : changed_(std::move(changed)) {}

  // `seen`: the watch starts no earlier than this revision, unless it has a start_revision. Calls
  // `started` later, unless the watch is removed first or the result is an error.
  absl::Status Add(const std::shared_ptr<Subscription>& watch, int64_t seen,
                   std::function<void(absl::Status)> started);
  // Takes the watch off the stream.
  void Remove(const std::shared_ptr<Subscription>& watch);
  // Removes the watch for good.
  void Close(const std::shared_ptr<Subscription>& watch);
  // Returns a watch that no longer lags to the stream.
  void Resume(const std::shared_ptr<Subscription>& watch);
  // Ends all watches with `end`.
  void End(const absl::Status& end);

  // --- The stream ---
  bool empty() const { return by_id_.empty(); }
  // Returns true if a watch waits for the server to start or to resume it.
  bool awaits_server() const { return by_id_.size() > active_count_; }
  // Calls on_stalled of each watch on the stream.
  void ReportStall() const;
  // Returns the next message to send, without a header; nullopt if there is none.
  std::optional<v1::WatchManyRequest> NextRequest();
  void Take(v1::WatchManyResponse message);
  // The next request is for a new stream.
  void Disconnected();

  // Returns true if all events that precede a response with this header were delivered. If not, the
  // next request may ask the server for its progress.
  bool HasDelivered(const v1::ResponseHeader& header);

 private:
  using State = Subscription::State;

  struct Matched {
    v1::WatchEvent event;
    v1::WatchMatch match;
  };

  std::shared_ptr<Subscription> Find(int64_t id) const;
  void Enqueue(const std::shared_ptr<Subscription>& watch, State state);
  // Takes the watch off the stream, and keeps its cursor.
  void Detach(const std::shared_ptr<Subscription>& watch);
  void SetState(Subscription* watch, State state);
  void Start(const v1::WatchStarted& started, const v1::ResponseHeader& header);
  // Delivers the first `count` received events, and raises the stream's progress.
  void Deliver(size_t count, int64_t progress);
  void EndOne(const std::shared_ptr<Subscription>& watch, const absl::Status& end);

  absl::AnyInvocable<void()> changed_;
  std::unordered_map<int64_t, std::shared_ptr<Subscription>> by_id_;
  std::set<std::shared_ptr<Subscription>> paused_;
  size_t active_count_ = 0;
  size_t resuming_count_ = 0;
  int64_t last_id_ = 0;
  int64_t last_sent_id_ = 0;  // watches are sent in the order of their ids

  struct StreamState {
    bool used = false;
    int64_t server_id = 0;
    int64_t progress = 0;
    // The server's revision when a watch last started in the past. The stream_revision of a
    // response does not cover that watch's events up to it.
    int64_t caught_up_at = 0;
    int64_t report = 0;  // the progress that is awaited; 0: none
    bool report_sent = false;
    std::vector<int64_t> cancels;
    std::vector<Matched> received;  // between messages: the parts of an incomplete revision
  } stream_;
};

}  // namespace pando::client

#endif  // PANDO_CLIENTS_CPP_SRC_WATCHES_H_
