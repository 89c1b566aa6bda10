// Serving shows whether this server serves clients, everywhere at once: in /readyz and the metrics,
// in gRPC's health service, on the ZooKeeper port, and in the log. The decision itself is the
// replica's (replica::Gauges::not_serving); only monitoring/tls_change.h can delay the first yes.
//
// Server owns this object. Only the thread that has the core's turn uses it, except for BeginStop.
//
// Invariant: `published_` and `service_` are the arguments of the latest call of Outputs::publish.
//
// Invariant: after BeginStop, no Update publishes that the server serves.
#ifndef PANDO_MONITORING_SERVING_H_
#define PANDO_MONITORING_SERVING_H_

#include <atomic>
#include <chrono>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "base/time.h"
#include "zookeeper/service.h"

namespace pando::server {

class Serving {
 public:
  // A change from serving to not serving, or back, is logged at once. A reason for not serving
  // during the start, or one that replaces another reason, is logged only this long after the start
  // or the previous line.
  static constexpr base::Duration kLogInterval = std::chrono::seconds(1);

  // In Outputs and in State, an empty `reason` means that the server serves.
  struct Outputs {
    // This is called whenever the reason or the service of the ZooKeeper port changes.
    std::function<void(const std::string& reason, zookeeper::Service service)> publish;
    std::function<void(const std::string& reason)> log;
  };
  struct State {
    std::string_view reason;
    bool has_leader = false;
    // This is true once the ensemble has been formed, so that there is something to read.
    bool has_tree = false;
  };

  // After `read_only_after` without a leader, the ZooKeeper port serves read-only clients.
  Serving(Outputs outputs, base::Duration read_only_after, base::Instant now)
      : outputs_(std::move(outputs)),
        read_only_after_(read_only_after),
        last_leader_(now),
        next_log_(now + kLogInterval) {}

  // Publishes and logs `state` if it has changed. The server calls this after every turn of the
  // core.
  void Update(const State& state, base::Instant now);
  // From the next Update on, the server does not serve. Thread-safe.
  void BeginStop() { stopping_ = true; }
  // Returns the reason that was last published. REQUIRES: Update was called.
  const std::string& reason() const { return *published_; }

 private:
  void Log(std::string_view reason, base::Instant now);

  const Outputs outputs_;
  const base::Duration read_only_after_;
  std::atomic<bool> stopping_{false};
  base::Instant last_leader_;
  std::optional<std::string> published_;
  zookeeper::Service service_ = zookeeper::Service::kNone;
  std::optional<std::string> logged_;
  base::Instant next_log_;
};

}  // namespace pando::server

#endif  // PANDO_MONITORING_SERVING_H_
