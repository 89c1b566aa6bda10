// Clients: the ZooKeeper ports, their sockets, and a Connection for each. Moves bytes between
// sockets and connections, and requests from there to the core.
//
// Used by the thread that runs its io_context, except for the numbers of open connections.
#ifndef PANDO_ZOOKEEPER_CLIENTS_H_
#define PANDO_ZOOKEEPER_CLIENTS_H_

#include <asio.hpp>
#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "base/log.h"
#include "base/status.h"
#include "base/time.h"
#include "frontend/connection_limit.h"
#include "frontend/fan_out_pace.h"
#include "frontend/gate.h"
#include "frontend/stall_detector.h"
#include "io/client.h"
#include "io/inbox.h"
#include "io/memory_account.h"
#include "model/inspection.h"
#include "net/listener.h"
#include "net/refusals.h"
#include "net/socket.h"
#include "net/tls_socket.h"
#include "zookeeper/alarms.h"
#include "zookeeper/connection.h"
#include "zookeeper/deferred_events.h"
#include "zookeeper/four_letter.h"
#include "zookeeper/options.h"
#include "zookeeper/overview.h"
#include "zookeeper/port_state.h"
#include "zookeeper/sasl_worker.h"

namespace pando::zookeeper {

// Why clients are disconnected while the server does not serve; for the log.
inline constexpr char kUnavailable[] = "this server is unavailable for clients; /readyz says why";

class Clients : private Host {
 public:
  struct Events {
    // Called before the first client is accepted.
    std::function<void()> on_first;
    // Called when the last client has gone.
    std::function<void()> on_none;
    // A client has sent a four-letter word. AnswerWord() must follow.
    std::function<void(WatcherId, Word)> on_word;
    // Asked before a client gets a session. If false, the client is disconnected.
    std::function<bool()> accepts_sessions;
  };

  // The pointers must outlive the clients. The core's replies go to `sink`.
  Clients(asio::io_context* context, const Options* options, io::Inbox* inbox,
          std::shared_ptr<io::ReplySink> sink, PortState* state, Events events);

  // Returns UNAVAILABLE, with the address, if it cannot listen.
  absl::Status Listen();
  // Starts to accept clients.
  void Start();
  // Closes the ports and all connections. REQUIRES: the io_context is stopped.
  void Close();

  // Takes the core's answer. Returns false if it is not for a client; `*completion` is then
  // unchanged.
  bool OnCompletion(io::Completion* completion);
  // Takes the answers to requests without a lane (aside.cc) out of `*completions`.
  void TakeAside(std::vector<io::Completion>* completions);
  // Sends an event to its watchers, as Connection::SendEvent does. If they are many, it waits for
  // the next round of such events, or for other output of its connection.
  void SendEvent(const WatchTable::Firing& firing, model::Revision revision,
                 std::string_view frame);
  void AnswerWord(WatcherId id, std::string answer);
  // Disconnects all clients that have asked for a session, and whose read_only() is `read_only`.
  void DisconnectAll(const char* why, bool read_only);
  // Disconnects the clients that have lost a namespace in which they have watches. ZooKeeper has no
  // event for the end of a watch; they learn of it when they reconnect and restore their watches.
  void DisconnectOutsiders();
  void DisconnectWithdrawn();
  void DisconnectSession(model::SessionId session);
  // Makes the next Flush() handle the connection.
  void ScheduleFlush(WatcherId id);
  // Writes the output that the functions above have left. Called once everything available is
  // handled, so that all output of a connection is sent in one write. Connections that have only a
  // few events come last, some at a time, so that a large fan-out does not delay requests.
  void Flush();

  // These return -1 if there is no such port.
  int port() const { return plain_.listener ? plain_.listener->port() : -1; }
  int secure_port() const { return secure_.listener ? secure_.listener->port() : -1; }
  // Numbers of open connections. Thread-safe.
  size_t open() const { return plain_.open; }
  size_t secure_open() const { return secure_.open; }
  // Returns how many connections of the plain port do not use TLS. Thread-safe.
  size_t plaintext_open() const { return options_.plain_takes_tls ? plaintext_open_ : plain_.open; }

  // Returns null if there is no such client.
  const std::vector<model::Identity>* IdentitiesOf(WatcherId id) const;

  // For operators.
  model::InspectedWatches InspectWatches(const model::WatchFilter& filter) const;
  model::SessionActivity InspectActivity() const;  // only the numbers of watches
  size_t size() const { return clients_.size(); }
  uint64_t accepted() const { return accepted_; }  // since the start
  size_t outstanding() const;                      // unanswered requests of all clients
  std::vector<ConnectionRow> Rows() const;         // ordered by id
  Rejections RejectionsUntilNow() const;
  void ResetStats();

 private:
  struct Port {
    net::Refusals* refusals = nullptr;
    std::unique_ptr<net::Listener> listener;  // null if there is no such port
    std::function<std::unique_ptr<net::Socket>(asio::ip::tcp::socket)> make_socket;
    std::atomic<size_t> open{0};
  };
  struct Client {
    Port* port = nullptr;
    std::unique_ptr<net::Socket> socket;
    std::unique_ptr<Connection> connection;
    std::string caller;  // address and port
    base::WallTime established;
    bool provisional = false;           // whether gate_ counts it so
    bool declined_tls = false;          // whether plaintext_open_ counts it
    bool refused = false;               // a refusal was counted and logged
    bool flush_scheduled = false;       // whether it is in flush_queue_
    bool fan_out_scheduled = false;     // whether it is in fan_out_queue_
    DeferredEvents::Position deferred;  // it has been given the events before this
    base::Instant ended;                // since when the remaining output is being written
    int fd = -1;
    std::optional<io::Charge> frame;  // This is the memory of a large frame that is being received.
    size_t frame_bytes_received = 0;
    base::Instant listened;  // During a backlog, the input until this time has been noticed.
    frontend::StallDetector sending;
    frontend::StallDetector reading;
    // Sweeps since the last input, while the server waited for some. Not counted by the clock, so
    // that clients of a server that was suspended do not seem silent.
    int64_t silent_sweeps = 0;
  };

  enum class Aside : uint8_t { kRenewal = 1, kIdentification, kProvisionalOpen, kExpiry };

  // --- Host
  bool Post(Connection* connection, io::RequestBatch&& batch) override;
  void Attached(Connection* connection) override;
  void Answered(jute::Opcode type, base::Duration taken, model::Reason reason) override;
  void Denied(const Denial& denial) override;

  absl::Status Listen(const Options::Port& options, Port* port);
  void Accept(Port* port, asio::ip::tcp::socket accepted);
  // Tells the gate that a connection has become provisional, or is so no longer. This may remove
  // another client.
  void UpdateProvisional(Client* client, base::Instant now);
  void Evict(WatcherId id, frontend::Gate::Eviction eviction);
  std::unique_ptr<Connection> MakeConnection(WatcherId id, frontend::Permit permit);
  void PostAside(Aside kind, WatcherId id, io::Request request);
  void PostSideRequests(Connection* connection, base::Instant now);
  void ExpireSession(model::SessionId session);
  void OnAside(Aside kind, WatcherId id, const model::Reply& reply);
  net::Socket::Events EventsOf(WatcherId id);
  // Gives the connection its deferred events, so that nothing that the caller does overtakes them.
  Client* Find(WatcherId id);
  // Counts and logs the first reason only.
  void Refuse(Client* client, net::Refusals::Reason reason, const std::string& why);
  void RetryPost(WatcherId id);
  // Handles a part of the input. Returns false if nothing could be consumed.
  bool Consume(Client* client);
  // Writes pending output, handles input that has arrived, and then reads on or closes.
  void Pump(WatcherId id);
  void OnSaslStep(WatcherId id, sasl::Step step);
  void Remove(WatcherId id);
  void LogClosed(const std::string& caller, const std::string& why);
  // Writes to the first connections of fan_out_queue_, and schedules itself for the others.
  void FanOut();
  void ScheduleFanOut(WatcherId id);
  // A round writes the deferred events to all their connections.
  void ScheduleRound();
  void StartRound();
  void ScheduleSweep();
  void Sweep();
  static bool IsSilent(Client* client);
  // Runs the core on this thread once all input is posted, so that one turn of the core handles
  // all of it.
  void ScheduleInlineRun();

  // client_memory.cc has what concerns the MemoryAccount.
  // Reads on, unless the next frame is large and has to wait for its memory.
  void ReadOn(Client* client);
  bool MakeRoomForFrame(Client* client);
  static void ReleaseFrame(Client* client);
  // Lets the clients that wait for memory go on, in their order, as far as there is room.
  void ResumeWaiting();
  void ResumeWaitingForParts();
  void PollForRoom();
  // Ends the connection if it has stalled with memory that others need.
  void CheckProgress(Client* client, base::Instant now);

  // backlog.cc keeps the sessions of clients alive whose input waits in their sockets.
  static void BeginBacklog(Client* client, base::Instant now);
  // Asks the kernel whether the client is alive, if that is due. REQUIRES: it has a backlog.
  static void ListenForClient(Client* client, base::Instant now);
  static base::Instant NextListen(const Client& client);

  asio::io_context* const context_;
  const Options& options_;
  io::Inbox* const inbox_;
  const std::shared_ptr<io::ReplySink> sink_;
  PortState* const state_;
  const Events events_;
  const size_t frame_bytes_max_;
  net::TlsSockets tls_sockets_;
  Port plain_;
  Port secure_;
  std::atomic<size_t> plaintext_open_{0};  // counted only if the plain port also takes TLS
  absl::flat_hash_map<WatcherId, std::unique_ptr<Client>> clients_;
  absl::flat_hash_map<model::SessionId, Connection*> of_session_;
  asio::steady_timer room_poll_{*context_};
  bool polls_for_room_ = false;
  std::unique_ptr<SaslWorker> sasl_;  // null without SASL, and before Start()
  std::vector<io::Request> aside_;    // posted with the next inline run
  Alarms alarms_;
  frontend::Gate gate_;
  std::vector<WatcherId> flush_queue_;
  std::deque<WatcherId> fan_out_queue_;
  bool fanning_out_ = false;  // a call of FanOut is scheduled
  DeferredEvents deferred_;
  frontend::FanOutPace pace_;
  size_t round_left_ = 0;  // the round ends after so many connections of fan_out_queue_
  bool round_scheduled_ = false;
  asio::steady_timer round_{*context_};
  uint64_t accepted_ = 0;
  uint64_t auth_failures_ = 0;
  bool inline_run_scheduled_ = false;  // a call of RunInline is scheduled
  base::LogLimit closed_limit_{std::chrono::milliseconds(100)};
  asio::steady_timer sweep_;
};

}  // namespace pando::zookeeper

#endif  // PANDO_ZOOKEEPER_CLIENTS_H_
