// World: a fixture with three real servers, which all tests share, and a node for each test. All
// servers run at the start of each test.
#ifndef PANDO_CLIENTS_CPP_TESTS_WORLD_H_
#define PANDO_CLIENTS_CPP_TESTS_WORLD_H_

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "ensemble.h"
#include "pando/client/error.h"
#include "pando/client/session.h"

namespace pando::client {

using std::chrono::milliseconds;
using std::chrono::seconds;
using Clock = std::chrono::steady_clock;

// Time for something that must happen.
inline constexpr seconds kPatience{20};
// Only `scripts/bench client-bounds`, which has the machine to itself, enforces speeds.
bool BoundsApply();

class World : public testing::Test {
 public:
  // Shared by all tests. Set by main.
  static inline Ensemble* ensemble = nullptr;
  static inline std::string clients_dir;

 protected:
  void SetUp() override;

  nlohmann::json Ask(const std::string& command) { return ensemble->Ask(command); }
  std::string AskEndpoint(const std::string& command) { return ensemble->AskEndpoint(command); }
  const std::vector<std::string>& endpoints() const { return ensemble->endpoints(); }
  void Kill(int server);
  void Heal();
  void Expire(int64_t session) { Ask("expire " + std::to_string(session)); }
  int Leader() { return Ask("leader").at("id"); }
  int Follower() { return Leader() % 3 + 1; }
  std::string Front(int server);
  // Returns `first`, followed by all endpoints except that of `server`.
  std::vector<std::string> Rest(int server, std::vector<std::string> first = {}) const;
  // Returns all endpoints, starting with that of `server`.
  std::vector<std::string> First(int server) const;

  // Connects to all endpoints unless `options` has some, in their order.
  std::unique_ptr<Session> Connect(Options options = {});

  std::string Create(Session* session, const std::string& name,
                     v1::NodeKind kind = v1::NODE_KIND_PERSISTENT);
  bool Exists(Session* session, const std::string& path);
  std::vector<std::string> Names(Session* session);

  std::string root_;

 private:
  static inline std::vector<int> down_;
};

// Returns the value. Fails the test if it is an error.
template <class Value>
Value Must(absl::StatusOr<Value> value) {
  if (value.ok()) return *std::move(value);
  ADD_FAILURE() << value.status();
  return Value();
}

MATCHER_P(FailedWith, reason, "") {
  *result_listener << arg.status();
  return !arg.ok() && ReasonOf(arg.status()) == reason;
}

// Waits for `event`. Returns false if it does not occur within `timeout`.
bool Until(Feed<SessionEvent>* events, SessionEvent event, milliseconds timeout);

// Waits until `condition` is true. Returns false if it is not within 20 s.
bool Eventually(const std::function<bool()>& condition);

// Runs `body`, and checks how long it takes.
void Takes(milliseconds least, milliseconds most, const std::function<void()>& body);

// Returns options with which a session is soon lost, and its successor soon gives up.
Options Hasty(const std::string& endpoint);

// Returns an interceptor that passes the method of each rpc to `see`.
Interceptors OnEachRpc(std::function<void(const std::string&)> see);

v1::DeleteRequest DeleteOf(const std::string& path);
v1::SetAclRequest SetAclOf(const std::string& path, const std::string& entry);
v1::GetRequest GetOf(const std::string& path);
v1::SetRequest SetOf(const std::string& path, const std::string& data = "");

}  // namespace pando::client

#endif  // PANDO_CLIENTS_CPP_TESTS_WORLD_H_
