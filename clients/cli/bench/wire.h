// Wire: the client side of a protocol on one connection: bytes in, bytes out. Has no socket and no
// clock. connection.h transports the bytes.
#ifndef PANDO_CLIENTS_BENCH_WIRE_H_
#define PANDO_CLIENTS_BENCH_WIRE_H_

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "base/status.h"
#include "bench/operation.h"

namespace pando::load {

// What a client needs to continue its session on another connection.
struct SessionKey {
  int64_t id = 0;  // 0: no session
  std::string secret;
};

class Wire {
 public:
  // Callbacks, called by Open, Ask and Read. They may call Ask.
  class Listener {
   public:
    virtual ~Listener() = default;
    // Called once, when operations can be sent.
    virtual void OnReady() = 0;
    // `why`: the reason of a failure, for messages.
    virtual void OnAnswer(Tag tag, Outcome outcome, std::string_view why) = 0;
    // The node of the watch with this tag has changed `count` times.
    virtual void OnEvents(Tag /*tag*/, size_t /*count*/) {}
    // The node of a kOneShotWatch has changed `count` times between an event and the renewal.
    virtual void OnMissed(Tag /*tag*/, size_t /*count*/) {}
  };

  enum class State : uint8_t {
    kOpen,
    kSessionClosed,   // the server may close the connection
    kNeedsReconnect,  // the same, but pending operations need another one
  };

  // Less than the shortest session timeout of ZooKeeper's default configuration, 4 s.
  static constexpr std::chrono::seconds kBeat{3};

  // `listener` must outlive the wire.
  explicit Wire(Listener* listener) : listener_(listener) {}
  virtual ~Wire() = default;

  // Called when a connection is established: the first one, or another that was wanted.
  virtual void Open() = 0;
  // REQUIRES: ready, and the tag is not in use.
  virtual void Ask(const Operation& operation, Tag tag) = 0;
  // Appends the bytes to send. Must not be called by the listener.
  virtual void Write(std::string* out) = 0;
  // Processes received bytes, in pieces of any size. Returns an error if they violate the protocol;
  // then the wire cannot be used any more. With UNAVAILABLE, a new connection may succeed.
  [[nodiscard]] virtual absl::Status Read(std::string_view bytes) = 0;
  // Must be called every kBeat, to keep sessions alive.
  virtual void Beat() {}
  virtual State state() const { return State::kOpen; }
  // Returns the connection's session, if another wire can resume it.
  virtual SessionKey session() const { return {}; }

 protected:
  Listener& listener() { return *listener_; }

 private:
  Listener* const listener_;
};

}  // namespace pando::load

#endif  // PANDO_CLIENTS_BENCH_WIRE_H_
