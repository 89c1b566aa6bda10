#include "sim/overload_run.h"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "base/rng.h"
#include "model/machine_version.h"
#include "sim/network.h"
#include "sim/sim_server.h"
#include "sim/truth.h"

namespace pando::sim {
namespace {

using model::Reply;
using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr uint64_t kServers = 3;
constexpr size_t kUncommittedBytesMax = 50'000;
constexpr size_t kFloodValueBytesMax = 40'000;
constexpr milliseconds kSessionTimeout(3'000);
// The longest delay that is allowed for upkeep and expiries. They go through the log, whose entries
// have to wait while a store lags far behind.
constexpr base::Duration kLogDelayMax = seconds(2);
// The most bytes that a server numbers in one round. A write of another tenant waits for at most
// three rounds: the one that is under way, one for the floods' large batches, and one for their
// small batches.
constexpr size_t kRoundBytes = 2 * kUncommittedBytesMax + kFloodValueBytesMax;

const model::Identity kUser{"digest", "user:hash"};
const std::string kToken(32, 't');

class Overload : public io::ReplySink, public std::enable_shared_from_this<Overload> {
 public:
  explicit Overload(uint64_t seed) : rng_(seed), network_(&schedule_, base::Rng(rng_.Next()), {}) {}

  OverloadTotals Play() {
    StartServers();
    CreateNamespace("/busy", {});
    CreateNamespace("/quiet", {});
    CreateNamespace("/slow", {.writes_per_second = 5});
    for (uint64_t floods = rng_.Between(10, 30); floods > 0; --floods) StartFlood();
    for (int holders = 0; holders < 4; ++holders) OpenHolder();
    schedule_.RunFor(seconds(15));
    // Break the reference cycle: the servers keep this object alive as the sink of their lanes.
    servers_.clear();
    return totals_;
  }

  void Deliver(std::vector<io::Completion> completions) override {
    for (const io::Completion& completion : completions) {
      waiting_.extract(completion.tag).mapped()(completion.reply);
    }
  }

 private:
  using Then = std::function<void(const Reply&)>;
  struct Holder {
    uint64_t server = 0;
    model::SessionId session;
    bool is_heard = true;
    std::string node() const { return absl::StrCat("/quiet/", session.value()); }
  };

  void StartServers() {
    SimServerOptions options{.initial = {},
                             .network = &network_,
                             .unstored_bytes_max = rng_.Between(400'000, 1'600'000)};
    options.raft.uncommitted_bytes_max = kUncommittedBytesMax;
    options.store.interval = milliseconds(rng_.Between(100, 500));
    for (uint64_t id = 1; id <= kServers; ++id) options.initial.emplace_back(id);
    for (uint64_t id = 1; id <= kServers; ++id) {
      options.id = model::ServerId(id);
      servers_[id] = std::make_unique<SimServer>(&schedule_, base::Rng(rng_.Next()), options);
    }
    for (const auto& [id, server] : servers_) server->Start();
    schedule_.RunFor(seconds(5));
  }

  void CreateNamespace(const std::string& path, model::NamespaceLimits limits) {
    const model::LaneId lane = ++last_lane_;
    Write(1, lane, {}, model::CreateNamespace{path, limits}, 0, [] {});
    Write(1, lane, {}, model::SetNamespaceRole{path, {kUser, model::NamespaceRole::kWrite}, true},
          0, [] {});
    schedule_.RunFor(seconds(1));
  }

  void Send(uint64_t server, model::LaneId lane, io::Request request, size_t bytes, Then then) {
    request.tag = ++last_tag_;
    request.token_hash = kToken;
    waiting_[request.tag] = std::move(then);
    io::RequestBatch batch{
        .sink = shared_from_this(), .lane = lane, .bytes = bytes, .waits_when_overloaded = true};
    batch.requests.push_back(std::move(request));
    servers_.at(server)->Post(std::move(batch));
  }
  static io::Request CommandOf(model::SessionId session, model::CommandBody body) {
    return {.body =
                model::Command{.identities = {kUser}, .session = session, .body = std::move(body)}};
  }
  static void Require(const Reply& reply, const char* what) {
    if (!reply.ok()) FailInvariant(absl::StrCat(what, " was refused: ", reply.error.detail));
  }

  // The writes of a lane wait, and are never refused.
  void Write(uint64_t server, model::LaneId lane, model::SessionId session, model::CommandBody body,
             size_t bytes, std::function<void()> then) {
    Send(server, lane, CommandOf(session, std::move(body)), bytes,
         [then = std::move(then)](const Reply& reply) {
           Require(reply, "a write of a lane");
           then();
         });
  }

  // Sends session upkeep, and checks that it is neither refused nor delayed, even without a lane.
  void Upkeep(const Holder& holder, const char* what, model::CommandBody body, Then then) {
    ++totals_.upkeep;
    totals_.upkeep_in_overload += servers_.at(holder.server)->replica().raft().leader_overloaded();
    const auto is_answered = std::make_shared<bool>(false);
    Send(holder.server, {}, CommandOf(holder.session, std::move(body)), 0, [=](const Reply& reply) {
      Require(reply, what);
      *is_answered = true;
      then(reply);
    });
    schedule_.After(kLogDelayMax, [=] {
      if (!*is_answered) FailInvariant(absl::StrCat(what, " was kept waiting"));
    });
  }

  void StartFlood() {
    const uint64_t server = rng_.Between(1, kServers);
    const model::LaneId lane = ++last_lane_;
    const size_t bytes = rng_.Between(1'000, kFloodValueBytesMax);
    for (uint64_t depth = rng_.Between(1, 8); depth > 0; --depth) Flood(server, lane, bytes);
  }
  void Flood(uint64_t server, model::LaneId lane, size_t bytes) {
    Write(server, lane, {}, model::Set{"/busy", std::string(bytes, 'x')}, bytes, [=, this] {
      ++totals_.flood_writes;
      flooded_bytes_[server] += bytes;
      Flood(server, lane, bytes);
    });
  }

  void OpenHolder() {
    const auto holder = std::make_shared<Holder>(Holder{.server = rng_.Between(1, kServers)});
    Upkeep(*holder, "the opening of a session", model::OpenSession{kSessionTimeout.count(), kToken},
           [=, this](const Reply& reply) {
             holder->session = std::get<model::SessionResult>(reply.result).session;
             SendHeartbeat(holder);
             TakeLock(holder);
           });
  }
  void SendHeartbeat(const std::shared_ptr<Holder>& holder) {
    if (!holder->is_heard) return;
    // The lease of a session begins only when the leader has applied its opening.
    const bool has_lease = std::ranges::all_of(servers_, [&](const auto& server) {
      return server.second->replica().machine().FindSession(holder->session) != nullptr;
    });
    Send(holder->server, {}, {.body = io::KeepAlive{holder->session}}, 0,
         [holder, has_lease](const Reply& reply) {
           if (has_lease && holder->is_heard) Require(reply, "a heartbeat");
         });
    schedule_.After(kSessionTimeout / 3, [=, this] { SendHeartbeat(holder); });
  }

  void TakeLock(const std::shared_ptr<Holder>& holder) {
    const size_t flooded = flooded_bytes_[holder->server];
    const model::Create create{.path = holder->node(), .kind = model::NodeKind::kEphemeral};
    Write(holder->server, ++last_lane_, holder->session, create, 0, [=, this] {
      if (flooded_bytes_[holder->server] - flooded > 3 * kRoundBytes) {
        FailInvariant("a small write has waited behind the floods of another namespace");
      }
      schedule_.After(milliseconds(rng_.Below(1'000)), [=, this] { GoOnHolding(holder); });
    });
  }

  void GoOnHolding(const std::shared_ptr<Holder>& holder) {
    switch (rng_.Below(4)) {
      case 0:
        return Upkeep(*holder, "an attach", model::AttachSession{holder->session},
                      [=, this](const Reply&) { GoOnHolding(holder); });
      case 1:
        return Upkeep(*holder, "a release", model::Delete{holder->node()},
                      [=, this](const Reply&) { TakeLock(holder); });
      case 2:
        holder->is_heard = false;
        return Upkeep(*holder, "a close", model::CloseSession{holder->session},
                      [this](const Reply&) { OpenHolder(); });
      default:
        return Die(holder);
    }
  }

  // The holder dies, and leaves writes behind that wait for much longer than its session's timeout.
  // They must not keep the session alive.
  void Die(const std::shared_ptr<Holder>& holder) {
    holder->is_heard = false;
    const model::LaneId lane = ++last_lane_;
    for (int i = 0; i < 100; ++i) {
      Send(holder->server, lane, CommandOf(holder->session, model::Set{"/slow", "x"}), 0,
           [](const Reply&) {});
    }
    schedule_.After(kSessionTimeout + kLogDelayMax, [=, this] {
      if (servers_.at(holder->server)->replica().machine().StatOf(holder->node())) {
        FailInvariant("a lock has outlived its holder by more than the timeout of its session");
      }
      ++totals_.dead_holders;
      OpenHolder();
    });
  }

  base::Rng rng_;
  Schedule schedule_;
  Network network_;
  std::map<uint64_t, std::unique_ptr<SimServer>> servers_;
  std::map<uint64_t, Then> waiting_;
  std::map<uint64_t, size_t> flooded_bytes_;  // The key is the server.
  uint64_t last_tag_ = 0;
  model::LaneId last_lane_;
  OverloadTotals totals_;
};

}  // namespace

OverloadTotals RunOverload(uint64_t seed) { return std::make_shared<Overload>(seed)->Play(); }

}  // namespace pando::sim
