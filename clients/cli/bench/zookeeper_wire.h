// ZooKeeperWire: ZooKeeper's protocol. A connection is a session, so each kSession needs a new
// connection, and only one can run at a time. kLock is ZooKeeper's recipe: a place in a queue, and
// a watch on the place ahead.
#ifndef PANDO_CLIENTS_BENCH_ZOOKEEPER_WIRE_H_
#define PANDO_CLIENTS_BENCH_ZOOKEEPER_WIRE_H_

#include <chrono>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "bench/wire.h"
#include "cli/zookeeper/session.h"
#include "jute/records.h"

namespace pando::load {

class ZooKeeperWire : public Wire {
 public:
  struct Options {
    bool long_session = false;                  // ask for a timeout of ten minutes instead of 30 s
    std::vector<std::string> credentials = {};  // SCHEME:CREDENTIAL each
    SessionKey resumed = {};                    // continued instead of a new session
  };

  ZooKeeperWire(Listener* listener, Options options)
      : Wire(listener), options_(std::move(options)) {}

  void Open() override;
  void Ask(const Operation& operation, Tag tag) override;
  void Write(std::string* out) override;
  [[nodiscard]] absl::Status Read(std::string_view bytes) override;
  void Beat() override;
  State state() const override { return state_; }
  SessionKey session() const override;

 private:
  // Identifies the step that a reply completes.
  enum class Step : uint8_t {
    kOperation,
    kMulti,
    kEphemeral,  // for kSession
    kClose,
    kOneShotWatch,
    kPlace,  // for kLock: the place was created
    kQueue,  //   the queue was read
    kAhead,  //   the place ahead is watched
  };
  struct Asked {
    Step step;
    Tag tag;
  };
  // The pending operation with several steps. There is only one at a time.
  struct LongOperation {
    Tag tag{};
    std::string path;
    bool waits_for_event = false;
  };
  struct OneShotWatch {
    std::string path;
    std::optional<int64_t> version;  // of the node when the watch was last set
  };

  void Request(const jute::Request& request, Step step, Tag tag);
  void MakeEphemeral();
  void ReadQueue();
  void SetOneShotWatch();
  void OnOpened();
  void OnReply(jute::ErrorCode error, std::string_view record);
  void OnEvent();
  // Continues after a successful step.
  void Continue(const Asked& asked, std::string_view record);
  void OnQueue(std::string_view record);
  void OnOneShotWatchSet(std::string_view record);

  const Options options_;
  cli::ZooKeeperSession session_;
  std::chrono::seconds since_ping_{0};
  bool was_ready_ = false;
  State state_ = State::kOpen;
  std::deque<Asked> asked_;
  LongOperation long_;
  std::string place_;  // the node that holds the lock or waits for it
  Tag watch_{};
  std::optional<OneShotWatch> one_shot_;
};

}  // namespace pando::load

#endif  // PANDO_CLIENTS_BENCH_ZOOKEEPER_WIRE_H_
