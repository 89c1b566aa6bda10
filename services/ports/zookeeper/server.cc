#include "zookeeper/server.h"

#include <pthread.h>

#include <asio.hpp>
#include <atomic>
#include <chrono>
#include <cstdint>
#include <optional>
#include <thread>
#include <utility>
#include <vector>

#include "base/log.h"
#include "base/mutex.h"
#include "jute/encode.h"
#include "zookeeper/clients.h"
#include "zookeeper/feed.h"
#include "zookeeper/intake.h"
#include "zookeeper/port_state.h"
#include "zookeeper/watch_table.h"

namespace pando::zookeeper {
namespace {

constexpr std::chrono::milliseconds kReopenPause(100);
constexpr std::chrono::seconds kMeasureInterval(1);

}  // namespace

class Server::Impl : private AdminCommands::Host, private Feed::Reader {
 public:
  Impl(Options options, io::Inbox* inbox)
      : options_(std::move(options)),
        inbox_(inbox),
        intake_(std::make_shared<Intake>(
            [this] { asio::post(context_, [this] { ProcessIntake(); }); })),
        feed_(this),
        state_{.memory = options_.memory, .shared_namespaces = options_.namespaces},
        clients_(&context_, &options_, inbox, intake_, &state_, EventsOfClients()),
        admin_commands_(options_.words, this),
        reopen_(context_) {
    state_.now = options_.now;
    state_.on_limit = options_.on_limit;
    state_.random_bytes = options_.random_bytes;
    state_.read_only = [this] { return service_ == Service::kReadOnly; };
    state_.status = [this] { return options_.facts().status; };
    state_.on_lost_writes = [this](const model::Move& move, model::Revision zxid) {
      ReportLostWrites(move, zxid);
    };
  }

  void Start() {
    OpenStream();
    clients_.Start();
    KeepMeasuring();
    thread_ = std::thread([this] {
      pthread_setname_np(pthread_self(), "pando-zookeeper");
      context_.run();
    });
  }

  void Stop() {
    context_.stop();
    if (thread_.joinable()) thread_.join();
    clients_.Close();
  }

  void SetService(Service service) {
    if (service_.exchange(service) == service) return;
    asio::post(context_, [this] {
      DisconnectUnserved();
      if (!stream_) OpenStream();  // new clients need not wait for the pause to end
    });
  }

  Clients* clients() { return &clients_; }
  Intake* intake() const { return intake_.get(); }

  void Command(std::string name, CommandScope scope, std::function<void(CommandAnswer)> reply) {
    Run([this, scope, name = std::move(name), reply = std::move(reply)]() mutable {
      admin_commands_.AnswerCommand(name, std::move(reply), scope);
    });
  }

  Measurements Measure() const PANDO_EXCLUDES(measured_mutex_) {
    Overview overview;
    {
      base::MutexLock lock(&measured_mutex_);
      overview = measured_;
    }
    overview.facts = options_.facts();
    overview.uptime = options_.now() - began_;
    overview.open_files = options_.open_files;
    return MeasurementsOf(overview);
  }

  // Runs `job` on the port's thread.
  void Run(std::function<void()> job) {
    asio::post(context_, [this, job = std::move(job)] {
      ProcessIntake();  // changes may have gathered while no client was connected
      job();
    });
  }

 private:
  Clients::Events EventsOfClients() {
    return {.on_first =
                [this] {
                  intake_->SetIdle(false);
                  ProcessIntake();
                },
            .on_none = [this] { intake_->SetIdle(true); },
            .on_word =
                [this](WatcherId id, Word word) {
                  admin_commands_.AnswerWord(word, [this, id](std::string answer) {
                    clients_.AnswerWord(id, std::move(answer));
                  });
                },
            .accepts_sessions =
                [this] {
                  const Service service = service_;
                  return service == Service::kFull || service == Service::kReadOnly;
                }};
  }

  void DisconnectUnserved() {
    const Service service = service_;
    if (service == Service::kStopping) return;
    if (service != Service::kFull) clients_.DisconnectAll(kUnavailable, /*read_only=*/false);
    if (service != Service::kReadOnly) {
      clients_.DisconnectAll("read-only mode has ended, because there is a leader again",
                             /*read_only=*/true);
    }
    clients_.Flush();
  }

  // Copies the numbers that only this thread may read.
  void KeepMeasuring() PANDO_EXCLUDES(measured_mutex_) {
    Overview overview;
    FillInNumbers(&overview);
    overview.outstanding = [count = clients_.outstanding()] { return count; };
    {
      base::MutexLock lock(&measured_mutex_);
      measured_ = std::move(overview);
    }
    measure_.expires_after(kMeasureInterval);
    measure_.async_wait([this](const asio::error_code& error) {
      if (!error) KeepMeasuring();
    });
  }

  void FillInNumbers(Overview* overview) {
    overview->traffic = state_.traffic;
    overview->rejections = clients_.RejectionsUntilNow();
    overview->connections_opened = clients_.accepted();
    overview->connections_open = clients_.size();
    overview->watch_count = state_.watches.watches();
  }

  void ReportLostWrites(const model::Move& move, model::Revision zxid) {
    if (options_.on_lost_writes) options_.on_lost_writes();
    uint64_t suppressed = 0;
    if (!lost_writes_limit_.Due(options_.now(), &suppressed)) return;
    base::Log(base::Severity::kError,
              "refused a client that has seen writes of ZooKeeper which this ensemble lacks: the "
              "move was made from a server that lagged, or while ZooKeeper still ran",
              {{"client_zxid", Hex(zxid.value())},
               {"converted_zxid", Hex(move.last_zxid.value())},
               {"suppressed", suppressed}});
  }

  // --- AdminCommands::Host
  void ResetServerStats() override { state_.traffic = {}; }
  void ResetConnectionStats() override { clients_.ResetStats(); }
  uint64_t OpenLane() override { return state_.NextId(); }
  void CloseLane(uint64_t lane) override { inbox_->Post(io::LaneClosed{model::LaneId(lane)}); }
  bool TryPost(uint64_t lane, std::vector<io::Request> requests) override {
    return inbox_->TryPost({intake_, model::LaneId(lane), std::move(requests)});
  }
  Overview GetOverview() override {
    Overview overview;
    overview.facts = options_.facts();
    overview.facts.serving = service_ == Service::kFull && !overview.facts.stalled &&
                             overview.facts.status.not_serving.empty();
    FillInNumbers(&overview);
    overview.zxid = feed_.delivered_revision();
    overview.now = options_.wall_now();
    overview.uptime = options_.now() - began_;
    overview.port = clients_.port();
    overview.secure_port = clients_.secure_port();
    overview.session_timeout_min = options_.session_timeout_min;
    overview.session_timeout_max = options_.session_timeout_max;
    overview.connections = [this] { return clients_.Rows(); };
    overview.outstanding = [this] { return clients_.outstanding(); };
    overview.watches = &state_.watches;
    overview.namespaces = &state_.namespaces.namespaces();
    overview.connections_per_address_max = options_.connections.clients().per_address;
    overview.open_files = options_.open_files;
    overview.read_only = state_.read_only() && !overview.facts.stalled;
    return overview;
  }

  // --- The stream of changes --------------------------------------------------------------------

  void OpenStream() {
    stream_ = model::StreamId(state_.NextId());
    inbox_->Post(StreamOfAllChanges(stream_, intake_));
  }

  void ProcessIntake() {
    bool drained = false;
    std::vector<Turn> turns = intake_->Take(&drained);
    state_.namespaces.Refresh();
    clients_.DisconnectOutsiders();
    for (Turn& turn : turns) {
      const bool ended = turn.stream_ended.has_value();
      clients_.TakeAside(&turn.completions);
      feed_.Take(std::move(turn));
      state_.delivered_revision = feed_.delivered_revision();
      if (ended) RestartStream();
    }
    if (drained && stream_) inbox_->Post(io::StreamDrained{stream_});
    clients_.Flush();
  }

  // Called when there is no leader or changes are missing, so that watches would miss events.
  // Disconnects the clients: when a client reconnects, it sends the last zxid that it has seen, and
  // gets the events that it missed.
  void RestartStream() {
    feed_.Restart();
    stream_ = {};
    clients_.DisconnectAll("this server cannot deliver the events of its watches",
                           /*read_only=*/false);
    reopen_.expires_after(kReopenPause);
    reopen_.async_wait([this](const asio::error_code& error) {
      if (!error && !stream_) OpenStream();
    });
  }

  // --- Feed::Reader
  void OnChanges(const model::ChangeBatch& batch) override {
    const auto zxid = static_cast<int64_t>(batch.revision.value());
    for (const model::Change& change : batch.changes) {
      firings_.clear();
      state_.watches.Fire(change, &firings_);
      for (WatchTable::Firing& firing : firings_) {
        state_.namespaces.Filter(
            change, [this](WatcherId id) { return clients_.IdentitiesOf(id); }, &firing);
        frame_.clear();
        jute::AppendEvent(firing.type, firing.path, zxid, &frame_);
        clients_.SendEvent(firing, batch.revision, frame_);
      }
    }
  }
  void OnCompletion(io::Completion&& completion) override {
    state_.delivered_revision = feed_.delivered_revision();
    if (!clients_.OnCompletion(&completion)) admin_commands_.OnCompletion(&completion);
  }

  const Options options_;
  const base::Instant began_ = options_.now();
  io::Inbox* const inbox_;
  asio::io_context context_{1};
  const std::shared_ptr<Intake> intake_;
  Feed feed_;
  PortState state_;
  Clients clients_;
  AdminCommands admin_commands_;
  model::StreamId stream_;  // none between two streams
  asio::steady_timer reopen_;
  asio::steady_timer measure_{context_};
  mutable base::Mutex measured_mutex_;
  Overview measured_ PANDO_GUARDED_BY(measured_mutex_);
  base::LogLimit lost_writes_limit_{std::chrono::seconds(10)};
  std::atomic<Service> service_{Service::kNone};
  std::vector<WatchTable::Firing> firings_;
  std::string frame_;
  std::thread thread_;
};

absl::StatusOr<std::unique_ptr<Server>> Server::Listen(Options options, io::Inbox* inbox) {
  auto impl = std::make_unique<Impl>(std::move(options), inbox);
  PANDO_RETURN_IF_ERROR(impl->clients()->Listen());
  return std::unique_ptr<Server>(new Server(std::move(impl)));
}

Server::Server(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
Server::~Server() = default;
void Server::Start() { impl_->Start(); }
void Server::Stop() { impl_->Stop(); }
void Server::SetService(Service service) { impl_->SetService(service); }
io::Egress* Server::egress() { return impl_->intake(); }
const io::ReplySink* Server::sink() const { return impl_->intake(); }
void Server::Command(std::string name, CommandScope scope,
                     std::function<void(CommandAnswer)> reply) {
  impl_->Command(std::move(name), scope, std::move(reply));
}
Measurements Server::Measure() const { return impl_->Measure(); }
void Server::InspectWatches(model::WatchFilter filter,
                            std::function<void(model::InspectedWatches)> reply) {
  impl_->Run([clients = impl_->clients(), filter = std::move(filter), reply = std::move(reply)] {
    reply(clients->InspectWatches(filter));
  });
}
void Server::InspectActivity(std::function<void(model::SessionActivity)> reply) {
  impl_->Run([clients = impl_->clients(), reply = std::move(reply)] {
    reply(clients->InspectActivity());
  });
}
void Server::OnSessionsEnded(std::vector<model::SessionId> sessions) {
  impl_->Run([clients = impl_->clients(), sessions = std::move(sessions)] {
    for (const model::SessionId session : sessions) clients->DisconnectSession(session);
    clients->Flush();
  });
}
void Server::OnWithdrawal() {
  impl_->Run([clients = impl_->clients()] {
    clients->DisconnectWithdrawn();
    clients->Flush();
  });
}
int Server::port() const { return impl_->clients()->port(); }
int Server::secure_port() const { return impl_->clients()->secure_port(); }
size_t Server::connections() const { return impl_->clients()->open(); }
size_t Server::secure_connections() const { return impl_->clients()->secure_open(); }
size_t Server::plaintext_connections() const { return impl_->clients()->plaintext_open(); }

}  // namespace pando::zookeeper
