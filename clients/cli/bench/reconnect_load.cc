#include "bench/reconnect_load.h"

#include <algorithm>
#include <chrono>
#include <deque>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/rng.h"
#include "bench/silence_alarm.h"

namespace pando::load {
namespace {

constexpr uint64_t kRetryPauseMsMax = 1'000;
// Limits the simultaneous attempts, because one thread makes the handshakes of all clients. With
// more, it would answer so late that the servers close the connections. That would distort the
// result, since real clients have their own processors.
constexpr size_t kAttemptsMax = 512;

class ReconnectLoad : private ConnectionListener {
 public:
  ReconnectLoad(Loop* loop, const std::vector<Connection*>& connections, base::Duration silence_max)
      : ConnectionListener(connections),
        loop_(loop),
        result_{Tally(loop->now(), loop->now() + std::chrono::hours(24))},
        silence_(loop, silence_max, "no client got its session back within --timeout") {
    while (retries_.size() < connections_.size()) retries_.emplace_back(loop);
  }

  absl::StatusOr<Reconnects> Run() {
    silence_.Start([] { return true; });
    for (Connection* connection : connections_) connection->Disconnect();
    while (started_ < std::min(connections_.size(), kAttemptsMax)) Attempt(started_++);
    const absl::Status status = loop_->Run();
    if (status.ok()) return std::move(result_);
    if (last_failure_.ok()) return status;
    return absl::Status(
        status.code(),
        absl::StrCat(status.message(), "; the last failed attempt: ", last_failure_.message()));
  }

 private:
  void Attempt(size_t client) {
    connections_[client]->Reconnect([this, client](const absl::Status& why) {
      ++result_.failed_attempts;
      last_failure_ = why;
      const std::chrono::milliseconds pause(static_cast<int64_t>(rng_.Below(kRetryPauseMsMax)));
      retries_[client].Set(loop_->now() + pause, [this, client] { Attempt(client); });
    });
  }

  void OnReady() override {
    silence_.OnAnswer();
    result_.resumed.Answer(result_.resumed.begin(), loop_->now());
    if (started_ < connections_.size()) Attempt(started_++);
    if (result_.resumed.answered() == connections_.size()) loop_->Finish();
  }
  void OnAnswer(Tag, Outcome, std::string_view) override {}

  Loop* const loop_;
  Reconnects result_;
  size_t started_ = 0;
  absl::Status last_failure_;
  base::Rng rng_{1};
  std::deque<Alarm> retries_;  // one for each connection
  SilenceAlarm silence_;
};

}  // namespace

absl::StatusOr<Reconnects> RunReconnectLoad(Loop* loop, const std::vector<Connection*>& connections,
                                            base::Duration silence_max) {
  return ReconnectLoad(loop, connections, silence_max).Run();
}

}  // namespace pando::load
