#include "zookeeper/clients.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "acl/scheme.h"
#include "jute/frame.h"
#include "model/limits.h"
#include "net/detect_tls.h"
#include "tls/server_context.h"
#include "tls/subject.h"
#include "zookeeper/errors.h"
#include "zookeeper/opcode.h"

namespace pando::zookeeper {
namespace {

using asio::ip::tcp;
using Refusal = net::Refusals::Reason;

// The largest frame is ZooKeeper's default, or larger if --max-value-bytes needs it.
constexpr size_t kFrameBytesMax = 0xfffff;
constexpr size_t kFrameOverhead = model::kPathBytesMax + 64 * model::kKiB;
// Events are written to this many connections before the port looks for other work.
constexpr size_t kFanOutSliceMax = 8;
// A connection with more events than this does not wait for its turn in a fan-out.
constexpr size_t kFanOutBytesMax = 2 * DeferredEvents::kBytesMax;
// An event with this many watchers is deferred, at least for so long that the reply to its write
// has reached the writer.
constexpr size_t kDeferredWatchersMin = 32;
constexpr base::Duration kReplyHeadStart = std::chrono::microseconds(200);
// A client without a session after this long is disconnected, as in ZooKeeper. Includes the TLS
// handshake.
constexpr base::Duration kHandshakeTimeout = std::chrono::seconds(10);
constexpr base::Duration kSweepInterval = frontend::StallDetector::kCheckInterval;
// A read-only client that has sent nothing for the timeout of its session and this long is
// disconnected: it would have sent pings. All others have a lease.
constexpr base::Duration kSilenceMargin = std::chrono::seconds(5);
// How long the remaining output of an ended connection may take to be written.
constexpr base::Duration kDrainTimeout = std::chrono::seconds(5);
}  // namespace

Clients::Clients(asio::io_context* context, const Options* options, io::Inbox* inbox,
                 std::shared_ptr<io::ReplySink> sink, PortState* state, Events events)
    : context_(context),
      options_(*options),
      inbox_(inbox),
      sink_(std::move(sink)),
      state_(state),
      events_(std::move(events)),
      frame_bytes_max_(std::max(kFrameBytesMax, options_.value_bytes_max + kFrameOverhead)),
      tls_sockets_(options_.material, tls::MakeServerContext),
      alarms_(context, options_.now, [this](WatcherId id) { Pump(id); }),
      gate_(&options_.connections, frontend::Gate::kGrace,
            [this](WatcherId id, auto why) { Evict(id, why); }),
      sweep_(*context) {
  plain_.make_socket = [this](tcp::socket socket) {
    return options_.plain_takes_tls ? tls_sockets_.MakeOptional(std::move(socket))
                                    : net::MakePlainSocket(std::move(socket));
  };
  secure_.make_socket = [this](tcp::socket socket) { return tls_sockets_.Make(std::move(socket)); };
}

net::Socket::Events Clients::EventsOf(WatcherId id) {
  net::Socket::Events events;
  events.on_certificate = [this, id](const X509* certificate) {
    Client* client = Find(id);
    if (client == nullptr) return;
    for (std::string& subject : tls::SubjectSpellings(certificate)) {
      std::optional<model::Identity> identity = acl::IdentityOfSubject(std::move(subject));
      if (identity) client->connection->AddIdentity(*std::move(identity));
    }
  };
  events.on_plaintext = [this, id] {
    Client* client = Find(id);
    if (client == nullptr) return;
    client->declined_tls = true;
    ++plaintext_open_;
  };
  events.on_refused = [this, id](Refusal reason, const std::string& why) {
    if (Client* client = Find(id)) Refuse(client, reason, why);
  };
  events.on_input = [this, id] {
    if (Client* client = Find(id)) {
      client->silent_sweeps = 0;
      const base::Instant now = options_.now();
      client->connection->CheckDeadlines(now);
      if (!client->connection->has_backlog()) client->connection->OnActivity(now);
    }
    Pump(id);
  };
  events.on_written = [this, id] { Pump(id); };
  events.on_end = [this, id](std::string why) {
    if (Client* client = Find(id)) {
      client->connection->Abort(std::move(why));
      Remove(id);
    }
  };
  return events;
}

Clients::Client* Clients::Find(WatcherId id) {
  const auto found = clients_.find(id);
  if (found == clients_.end()) return nullptr;
  Client* const client = found->second.get();
  if (deferred_.HasNewsFor(client->deferred)) {
    deferred_.CatchUp(id, &client->deferred, [client](DeferredEvents::Events events) {
      client->connection->SendEvent(events.acl, events.revision, events.frames, events.count);
    });
  }
  return client;
}

void Clients::Refuse(Client* client, Refusal reason, const std::string& why) {
  if (std::exchange(client->refused, true)) return;
  client->port->refusals->Record(reason, client->caller, why);
}

// --- Input and output -------------------------------------------------------------------------

bool Clients::Consume(Client* client) {
  if (client->socket->reading()) return false;  // the socket is using its buffer
  Connection& connection = *client->connection;
  std::string* input = client->socket->input();
  if (connection.awaiting_handshake() && !input->empty()) {
    if (net::BeginsTls(input->front())) {
      Refuse(client, Refusal::kTls,
             "it uses TLS, but this port does not: see --listen-zookeeper-tls");
      connection.Abort({});
      return true;
    }
    if (const std::optional<Word> word = WordOf(*input)) {
      connection.OnFourLetterWord();
      gate_.EndSilence(connection.id());
      events_.on_word(connection.id(), *word);
      return true;
    }
    if (input->size() >= kWordBytes && connection.provisional() && !gate_.has_reserve()) {
      connection.EndAtLimit(options_.connections.WhyFull(connection.address()));
    } else if (input->size() >= kWordBytes && !events_.accepts_sessions()) {
      connection.Abort(kUnavailable);
    }
  }
  const size_t taken = connection.Consume(*input);
  input->erase(0, taken);
  if (taken > 0) {
    if (client->frame) ReleaseFrame(client);
    if (std::optional<std::string> token = connection.TakeSaslToken()) {
      sasl_->Submit(connection.id(), *std::move(token));
    }
  }
  if (!connection.awaiting_handshake()) gate_.EndSilence(connection.id());
  return taken > 0;
}

void Clients::Pump(WatcherId id) {
  Client* client = Find(id);
  if (client == nullptr) return;
  net::Socket& socket = *client->socket;
  Connection& connection = *client->connection;
  const base::Instant now = options_.now();
  connection.CheckDeadlines(now);
  // Written output may make room for requests that have arrived before, so these are handled until
  // no progress is possible: no further input may come to trigger that.
  do {
    if (connection.has_backlog()) ListenForClient(client, now);
    if (!socket.writing() && !connection.output()->empty() && connection.MayWrite(now)) {
      connection.OnOutputTaken();
      socket.WriteRope(connection.output());
    }
  } while (Consume(client));
  if (connection.TakeDrained()) {
    inbox_->Post(io::LaneDrained{model::LaneId(id.value())}, io::Inbox::HandledBy::kCaller);
    ScheduleInlineRun();
  }
  if (connection.ended()) {
    // The remaining output may still be written for a while.
    if (!socket.writing() || connection.aborted()) return Remove(id);
    if (client->ended == base::Instant()) client->ended = options_.now();
    return;
  }
  if (!socket.reading() && connection.wants_input()) ReadOn(client);
  if (!socket.reading() && !connection.has_backlog() && connection.has_lease()) {
    BeginBacklog(client, now);
  }
  if (connection.waits_for_room() || connection.waits_for_parts()) PollForRoom();
  if (std::optional<io::Request> renewal = connection.TakeRenewal(now)) {
    PostAside(Aside::kRenewal, id, *std::move(renewal));
  }
  if (connection.has_side_request()) PostSideRequests(&connection, now);
  if (connection.provisional() != client->provisional) UpdateProvisional(client, now);
  alarms_.RingBy(id, std::min(connection.NextCheck(), NextListen(*client)));
}

void Clients::OnSaslStep(WatcherId id, sasl::Step step) {
  if (Client* client = Find(id)) client->connection->OnSaslStep(std::move(step));
  Pump(id);
}

void Clients::Remove(WatcherId id) {
  const auto found = clients_.find(id);
  if (found == clients_.end()) return;
  const std::unique_ptr<Client> client = std::move(found->second);
  clients_.erase(found);
  if (clients_.empty()) events_.on_none();
  gate_.EndSilence(id);
  --client->port->open;
  if (client->declined_tls) --plaintext_open_;
  alarms_.Cancel(id);
  if (sasl_ != nullptr) sasl_->Forget(id);
  Connection& connection = *client->connection;
  if (client->provisional) gate_.EndProvisional(id);
  if (connection.over_limit()) {
    Refuse(client.get(), Refusal::kCrowded, connection.why());
  } else if (!connection.why().empty()) {
    LogClosed(client->caller, connection.why());
  }
  if (connection.has_refused_session()) ExpireSession(connection.session());
  connection.Abort({});
  client->socket->Close();
  state_->watches.RemoveAll(id);
  const auto place = of_session_.find(connection.session());
  if (place != of_session_.end() && place->second == &connection) of_session_.erase(place);
  // Run the core on this thread, because waking its own for every closed connection is expensive.
  inbox_->Post(io::LaneClosed{model::LaneId(id.value())}, io::Inbox::HandledBy::kCaller);
  ScheduleInlineRun();
}

void Clients::LogClosed(const std::string& caller, const std::string& why) {
  uint64_t suppressed = 0;
  if (!closed_limit_.Due(options_.now(), &suppressed)) return;
  base::Log(base::Severity::kInfo, "closed a ZooKeeper client",
            {{"caller", caller}, {"why", why}, {"suppressed", suppressed}});
}

void Clients::ScheduleFlush(WatcherId id) {
  Client* client = Find(id);
  if (client == nullptr || client->flush_scheduled) return;
  client->flush_scheduled = true;
  flush_queue_.push_back(id);
}

void Clients::Flush() {
  // The clients that wait come before those that have just been answered take the room again.
  if (!state_->waiting_for_room.empty()) ResumeWaiting();
  std::vector<WatcherId> queue;
  queue.swap(flush_queue_);
  for (const WatcherId id : queue) {
    Client* client = Find(id);
    if (client == nullptr) continue;
    client->flush_scheduled = false;
    Pump(id);
  }
  if (!fanning_out_) FanOut();
}

void Clients::FanOut() {
  const size_t queued = fan_out_queue_.size();
  const base::Instant start = round_left_ > 0 ? options_.now() : base::Instant();
  for (size_t i = 0; i < kFanOutSliceMax && !fan_out_queue_.empty(); ++i) {
    const WatcherId id = fan_out_queue_.front();
    fan_out_queue_.pop_front();
    if (Client* client = Find(id)) client->fan_out_scheduled = false;
    Pump(id);
  }
  if (round_left_ > 0) {
    round_left_ -= std::min({round_left_, queued, kFanOutSliceMax});
    pace_.Spend(start, options_.now());
  }
  fanning_out_ = !fan_out_queue_.empty();
  if (fanning_out_) asio::post(*context_, [this] { FanOut(); });
  ScheduleRound();
}

void Clients::ScheduleFanOut(WatcherId id) {
  Client* client = Find(id);
  if (client == nullptr) return;
  if (client->connection->output()->size() > kFanOutBytesMax) return ScheduleFlush(id);
  if (!std::exchange(client->fan_out_scheduled, true)) fan_out_queue_.push_back(id);
}

void Clients::ScheduleRound() {
  if (deferred_.empty() || round_left_ > 0 || std::exchange(round_scheduled_, true)) return;
  round_.expires_after(std::max(pace_.PauseAt(options_.now()), kReplyHeadStart));
  round_.async_wait([this](const asio::error_code& error) {
    if (error) return;
    round_scheduled_ = false;
    StartRound();
    Flush();
  });
}

void Clients::StartRound() {
  const base::Instant start = options_.now();
  deferred_.Distribute([this](WatcherId id) { ScheduleFanOut(id); });
  round_left_ = fan_out_queue_.size();
  pace_.Spend(start, options_.now());
}

// --- From the core and the server -------------------------------------------------------------

bool Clients::OnCompletion(io::Completion* completion) {
  const WatcherId id(completion->tag);
  Client* client = Find(id);
  if (client == nullptr) return false;
  client->connection->OnCompletion(std::move(*completion));
  ScheduleFlush(id);
  return true;
}

void Clients::SendEvent(const WatchTable::Firing& firing, model::Revision revision,
                        std::string_view frame) {
  if (firing.watchers.size() >= kDeferredWatchersMin) {
    deferred_.Add(firing, revision, frame);
    if (deferred_.full()) StartRound();
    return;
  }
  for (const WatcherId id : firing.watchers) {
    if (Client* client = Find(id)) client->connection->SendEvent(firing.acl, revision, frame);
    ScheduleFanOut(id);
  }
}

void Clients::AnswerWord(WatcherId id, std::string answer) {
  Client* client = Find(id);
  if (client == nullptr) return;
  client->connection->AnswerWord(std::move(answer));
  ScheduleFlush(id);
}

void Clients::DisconnectAll(const char* why, bool read_only) {
  for (auto& [id, client] : clients_) {
    const Connection& connection = *client->connection;
    if (!connection.wants_session() || connection.read_only() != read_only) continue;
    client->connection->Abort(why);
    ScheduleFlush(id);
  }
}

void Clients::DisconnectOutsiders() {
  const auto identities_of = [this](WatcherId id) { return IdentitiesOf(id); };
  for (const auto& [id, space] : state_->namespaces.TakeOutsiders(identities_of)) {
    Find(id)->connection->Abort(
        absl::StrCat("it has watches in the namespace ", space, ", and is not a member"));
    ScheduleFlush(id);
  }
}

void Clients::DisconnectWithdrawn() {
  for (auto& [id, client] : clients_) {
    auto why = options_.access.withdrawn->Find(client->connection->identities());
    if (!why) continue;
    client->connection->Abort(*std::move(why));
    ScheduleFlush(id);
  }
}

void Clients::DisconnectSession(model::SessionId session) {
  const auto found = of_session_.find(session);
  if (found == of_session_.end()) return;
  found->second->Abort(WhySessionEnded(model::Reason::kSessionExpired));
  ScheduleFlush(found->second->id());
}

const std::vector<model::Identity>* Clients::IdentitiesOf(WatcherId id) const {
  const auto found = clients_.find(id);
  return found == clients_.end() ? nullptr : &found->second->connection->identities();
}

// --- From connections -------------------------------------------------------------------------

bool Clients::Post(Connection* connection, io::RequestBatch&& batch) {
  batch.sink = sink_;
  const auto on_room = [this, id = connection->id()] {
    asio::post(*context_, [this, id] { RetryPost(id); });
  };
  if (!inbox_->TryPost(std::move(batch), on_room, io::Inbox::HandledBy::kCaller)) return false;
  ScheduleInlineRun();
  return true;
}

void Clients::RetryPost(WatcherId id) {
  if (Client* client = Find(id)) client->connection->RetryPost();
  Pump(id);
}

void Clients::ScheduleInlineRun() {
  if (std::exchange(inline_run_scheduled_, true)) return;
  asio::post(*context_, [this] {
    inline_run_scheduled_ = false;
    // Never refused, and limited by the number of connections.
    if (!aside_.empty()) {
      inbox_->Post(io::RequestBatch{.sink = sink_, .requests = std::exchange(aside_, {})},
                   io::Inbox::HandledBy::kCaller);
    }
    inbox_->RunInline();
  });
}

void Clients::Attached(Connection* connection) {
  Connection*& place = of_session_[connection->session()];
  if (place != nullptr && place != connection) {
    place->Abort(WhySessionEnded(model::Reason::kSessionMoved));
    ScheduleFlush(place->id());
  }
  place = connection;
}

void Clients::Answered(jute::Opcode type, base::Duration taken, model::Reason reason) {
  if (options_.on_request) options_.on_request(NameOf(type), taken, model::ReasonName(reason));
}

void Clients::Denied(const Denial& denial) {
  if (denial.reason == model::ReasonName(model::Reason::kUnauthenticated)) ++auth_failures_;
  if (options_.on_denied) options_.on_denied(denial);
}

// --- Sweep ------------------------------------------------------------------------------------

void Clients::ScheduleSweep() {
  sweep_.expires_after(kSweepInterval);
  sweep_.async_wait([this](const asio::error_code& error) {
    if (error) return;
    Sweep();
    ScheduleSweep();
  });
}

void Clients::Sweep() {
  const base::Instant now = options_.now();
  gate_.Expire(now);
  for (auto& [id, client] : clients_) {
    Connection& connection = *client->connection;
    const bool late = now - connection.began() > kHandshakeTimeout;
    if (late && !connection.session() && !connection.awaiting_handshake()) {
      connection.Abort("its session was not opened within 10 s");
    }
    if (connection.must_authenticate() && connection.session() &&
        now - connection.began() > std::max(kHandshakeTimeout, connection.session_timeout())) {
      connection.Abort("it has not authenticated within the timeout of its session");
    }
    if (IsSilent(client.get()))
      connection.Abort("it has sent nothing for the timeout of its session");
    CheckProgress(client.get(), now);
    if (connection.ended() && now - client->ended > kDrainTimeout) connection.Abort({});
    if (connection.ended()) ScheduleFlush(id);
  }
  Flush();
}

// Returns true if its session must have expired. A client that the server does not read, because it
// has too many requests or too much output, may have sent pings.
bool Clients::IsSilent(Client* client) {
  client->silent_sweeps = client->socket->reading() ? client->silent_sweeps + 1 : 0;
  const Connection& connection = *client->connection;
  return connection.read_only() &&
         client->silent_sweeps * kSweepInterval > connection.session_timeout() + kSilenceMargin;
}

}  // namespace pando::zookeeper
