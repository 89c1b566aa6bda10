// EnsembleTest: a fixture with a few servers under virtual time, and short ways to control them.
#ifndef PANDO_SIM_TESTING_SMALL_ENSEMBLE_H_
#define PANDO_SIM_TESTING_SMALL_ENSEMBLE_H_

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/rng.h"
#include "gtest/gtest.h"
#include "sim/network.h"
#include "sim/sim_server.h"
#include "sim/testing/calls.h"

namespace pando::sim {

using model::Reply;
using model::ServerId;
using std::chrono::milliseconds;
using std::chrono::seconds;

class EnsembleTest : public testing::Test {
 protected:
  // Creates servers 1 to `size` without starting them.
  void Make(uint64_t size) {
    is_founded_ = false;
    options_.initial.clear();
    for (uint64_t id = 1; id <= size; ++id) options_.initial.emplace_back(id);
    for (uint64_t id = 1; id <= size; ++id) MakeServer(id);
  }
  // Creates a server that joins the ensemble of the others.
  void MakeJoiner(uint64_t id) {
    options_.join = std::exchange(options_.initial, {});
    MakeServer(id);
    options_.initial = std::exchange(options_.join, {});
  }
  // Starts all servers and, at their first start, founds their ensemble as `pando init` does it.
  void StartAll() {
    StartAllWithoutBootstrap();
    if (!options_.needs_bootstrap || std::exchange(is_founded_, true)) return;
    // With a long election timeout, the first attempt ends before there is a leader.
    const auto bootstrap = [this] { return Call(1, {.body = io::Bootstrap{}}).value().ok(); };
    ASSERT_TRUE(bootstrap() || bootstrap());
  }
  void StartAllWithoutBootstrap() {
    for (const auto& [id, server] : servers_) Start(id);
  }
  // The servers that are made from now on have no --cluster-id.
  void OmitClusterId() { options_.cluster = {}; }
  // They also form an ensemble without a command, as those of a takeover without data do.
  void FormWithoutCommand() {
    OmitClusterId();
    options_.needs_bootstrap = false;
  }
  void Start(uint64_t id) {
    servers_.at(id)->Start();
    ASSERT_TRUE(servers_.at(id)->running());
  }
  // Starts an ensemble of three, `leader_` and two others, and waits until it is idle.
  void StartThree() {
    Make(3);
    StartAll();
    leader_ = Leader();
    ASSERT_NE(leader_, 0u);
    follower_ = leader_ % 3 + 1;
    other_ = follower_ % 3 + 1;
    schedule_.RunFor(seconds(1));
  }
  const replica::Replica& ReplicaOf(uint64_t id) { return servers_.at(id)->replica(); }

  // Waits for a leader. Returns 0 if there is none in time.
  uint64_t Leader() {
    const base::Instant end = schedule_.now() + seconds(10);
    do {
      for (const auto& [id, server] : servers_) {
        if (!server->running()) continue;
        if (server->replica().raft().role() == raft::Role::kLeader) return id;
      }
    } while (schedule_.Step(end));
    return 0;
  }
  // Sends a request to server `id`. The reply will be stored in the result.
  std::shared_ptr<std::optional<Reply>> Ask(uint64_t id, io::Request request) {
    const auto calls = std::make_shared<Calls>(servers_.at(id).get());
    const auto answer = std::make_shared<std::optional<Reply>>();
    request.deadline = schedule_.now() + seconds(5);
    request.token_hash = kToken;
    calls->Send(std::move(request), {}, [answer](const Reply& reply) { *answer = reply; });
    return answer;
  }
  // Sends a request and waits for the reply. Returns none if there is none in time.
  std::optional<Reply> Call(uint64_t id, io::Request request) {
    const auto answer = Ask(id, std::move(request));
    const base::Instant end = schedule_.now() + seconds(10);
    while (!*answer && schedule_.Step(end)) {
    }
    return *answer;
  }
  std::optional<Reply> Write(uint64_t id, const std::string& data) {
    io::Request request;
    model::Command command;
    command.body = model::Set{"/", data};
    request.body = std::move(command);
    return Call(id, std::move(request));
  }
  std::optional<Reply> Administer(uint64_t id, io::AdminOperation order) {
    io::Request request;
    request.body = io::Administer{std::move(order)};
    return Call(id, std::move(request));
  }
  model::SessionId OpenSession(uint64_t id) {
    io::Request request;
    model::Command command;
    command.body = model::OpenSession{5'000, kToken};
    request.body = std::move(command);
    const std::optional<Reply> reply = Call(id, std::move(request));
    return reply && reply->ok() ? std::get<model::SessionResult>(reply->result).session
                                : model::SessionId();
  }
  std::optional<Reply> KeepAlive(uint64_t id, model::SessionId session) {
    io::Request request;
    request.body = io::KeepAlive{session};
    return Call(id, std::move(request));
  }

  // Blocks all messages to and from the server.
  void CutOff(uint64_t id) {
    for (const auto& [other, server] : servers_) {
      network_.Block(ServerId(id), ServerId(other));
      network_.Block(ServerId(other), ServerId(id));
    }
  }
  // True if server `id` has reported an event that contains `words`.
  bool HasReported(uint64_t id, std::string_view words) {
    for (const auto& [server, event] : reported_) {
      if (server == ServerId(id) && event.find(words) != std::string::npos) return true;
    }
    return false;
  }

  static constexpr model::ClusterId kId{0xfeed'0000'0000'0002};
  const std::string kToken = std::string(32, 't');
  Schedule schedule_;
  Network network_{&schedule_, base::Rng(1), {}};
  SimServerOptions options_ = {.needs_bootstrap = true,
                               .cluster = kId,
                               .network = &network_,
                               .on_event = [this](ServerId server, const std::string& event) {
                                 reported_.emplace_back(server, event);
                               }};
  std::vector<std::pair<ServerId, std::string>> reported_;
  std::map<uint64_t, std::unique_ptr<SimServer>> servers_;
  uint64_t leader_ = 0;
  uint64_t follower_ = 0;
  uint64_t other_ = 0;

 private:
  void MakeServer(uint64_t id) {
    options_.id = ServerId(id);
    servers_[id] = std::make_unique<SimServer>(&schedule_, base::Rng(id), options_);
  }

  bool is_founded_ = false;
};

}  // namespace pando::sim

#endif  // PANDO_SIM_TESTING_SMALL_ENSEMBLE_H_
