// Connection: one client of the ZooKeeper port, from its handshake to its end, without its socket.
//
//   frames ──► Consume ──► batch of requests ──► Host::Post ──► core
//                 │                                               │
//         outstanding_ (in order) ◄─────── OnCompletion ──────────┘
//                 └──► output ◄── SendEvent
//
// A connection is a lane: its requests get one reply each, in order. Replies that need nothing from
// the core keep their place in that order, too; only `auth` and SASL are answered out of order, as
// in ZooKeeper. A watch is set when the read that asked for it is answered, which happens between
// the changes that the reply shows and those that it does not (feed.h). The first event is
// therefore that of the first change after the reply.
//
// Its session is renewed outside of the lane, so that no queue of requests can delay a renewal
// (lease.h). A ping is answered once a leader has renewed the session, and overtakes requests that
// take long.
//
// A client that sends more than the server can take is slowed, by not reading its socket.
//
// Used by its Host's thread only.
#ifndef PANDO_ZOOKEEPER_CONNECTION_H_
#define PANDO_ZOOKEEPER_CONNECTION_H_

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "acl/digest.h"
#include "base/time.h"
#include "io/client.h"
#include "jute/records.h"
#include "model/acl.h"
#include "model/ids.h"
#include "model/limits.h"
#include "sasl/exchange.h"
#include "zookeeper/admission.h"
#include "zookeeper/contenders.h"
#include "zookeeper/denial.h"
#include "zookeeper/lease.h"
#include "zookeeper/overview.h"
#include "zookeeper/port_state.h"
#include "zookeeper/reconfiguration.h"
#include "zookeeper/traffic.h"
#include "zookeeper/translate.h"
#include "zookeeper/watch_table.h"

namespace pando::zookeeper {

class Connection;

// Receives the requests and events of connections.
class Host {
 public:
  virtual ~Host() = default;
  // Returns false if there is no room. The batch is then untouched, and RetryPost() follows.
  virtual bool Post(Connection* connection, io::RequestBatch&& batch) = 0;
  // The connection now has a session. An older connection of the same session ends.
  virtual void Attached(Connection* connection) = 0;
  virtual void Answered(jute::Opcode type, base::Duration taken, model::Reason reason) = 0;
  virtual void Denied(const Denial& denial) = 0;
};

class Connection {
 public:
  struct Options {
    // The client's identities before it authenticates: world:anyone and its address.
    std::vector<model::Identity> identities;
    std::string super_digest;  // "user:hash"; empty if there is no super user
    acl::DigestAlgorithm digest_algorithm = acl::DigestAlgorithm::kSha1;
    size_t frame_bytes_max = 0;
    size_t reply_bytes_max = 0;  // limit for replies to reads, without the frame's length
    bool reconfig = false;       // enables reconfig, for clients with WRITE on /zookeeper/config
    bool keeper = false;         // enables ClickHouse Keeper's extensions (keeper.h)
    model::ServerId server;      // this server
    int64_t timeout_ms_min = model::kSessionTimeoutMsMin;
    int64_t timeout_ms_max = model::kSessionTimeoutMsMax;
    bool sasl = false;  // the host answers TakeSaslToken()
    // Requests need an identity of one of these schemes, unless there are none.
    std::vector<std::string> required_schemes = {};
    bool new_errors = false;  // all clients know the error codes of ZooKeeper 3.7 (errors.h)
  };

  // Limit of the first frame's payload. That of a handshake has 45 bytes.
  static constexpr size_t kHandshakeBytesMax = size_t{1} << 10;
  // Limit of unanswered requests, and of the requests to the core that they consist of. At the
  // limit the socket is not read.
  static constexpr size_t kOutstandingMax = 1'000;
  // Limits of the size of unanswered requests, for a connection and for all connections of the
  // port. At either the socket is not read. The port's limit leaves every connection its reserve,
  // so that the burst of one client does not hold up the small requests of others.
  static constexpr size_t kBytesInFlightMax = size_t{2} << 20;
  static constexpr size_t kPortBytesInFlightMax = size_t{8} << 20;
  static constexpr size_t kReservedBytesInFlight = size_t{16} << 10;
  // The limit of a connection that writes to a namespace with a rate. Such requests may wait for
  // long, so each namespace has a room for them. Only what exceeds it counts for the port's limit.
  static constexpr size_t kRatedBytesInFlightMax = size_t{64} << 10;
  static constexpr size_t kNamespaceBytesInFlightMax = size_t{32} << 20;
  // Limits of the parts of a multiRead that go to the core at once, and of the copies of the
  // client's identities in them. Further parts follow when these are answered.
  static constexpr size_t kPartsAtOnceMax = 16'000;
  static constexpr size_t kIdentityCopiesBytesMax = size_t{16} << 20;
  // Limits of output that the client has not read. Above the first its requests are not read; above
  // the second, without large replies, the next event ends the connection.
  static constexpr size_t kUnreadBytesMax = size_t{1} << 20;
  static constexpr size_t kUnreadEventBytesMax = size_t{16} << 20;

  // `state` and `host` must outlive the connection.
  Connection(WatcherId id, Options options, PortState* state, Host* host, Admission admission = {});

  // Adds an identity that the client has proved by its certificate. REQUIRES: no input was
  // consumed.
  void AddIdentity(model::Identity identity);

  // Consumes whole frames from the front of `bytes`, and returns their size. Consumes nothing while
  // wants_input() is false.
  size_t Consume(std::string_view bytes);
  bool wants_input() const;
  // A paused connection wants no input. Consume pauses it at kPortBytesInFlightMax.
  bool paused() const { return paused_; }
  void SetPaused(bool paused) { paused_ = paused; }

  // The client has shown that it is alive.
  void OnActivity(base::Instant now);
  // Ends the connection if its session could end soon. Must be called before the socket is read or
  // written, and at NextCheck().
  void CheckDeadlines(base::Instant now);
  base::Instant NextCheck() const;
  // Returns a KeepAlive if one is due. It is posted without a lane, and OnRenewal takes its reply.
  std::optional<io::Request> TakeRenewal(base::Instant now);
  void OnRenewal(const model::Reply& reply, base::Instant now);
  // False while output() must wait for a renewal, or for a contender to be withdrawn.
  bool MayWrite(base::Instant now) const;

  // Returns the client's next SASL token, once. Nothing is read until OnSaslStep has its result.
  std::optional<std::string> TakeSaslToken();
  void OnSaslStep(sasl::Step step);
  // Whether the client still lacks an identity of a required scheme.
  bool must_authenticate() const { return must_authenticate_; }

  // Limits on connections and sessions (session_limits.cc). The two requests are posted without a
  // lane when they are due. Their replies go to OnIdentified and OnHandshakeReply.
  std::optional<io::Request> TakeIdentification(base::Instant now);
  std::optional<io::Request> TakeProvisionalOpen(base::Instant now);
  void OnIdentified(const model::Reply& reply);
  void OnHandshakeReply(const model::Reply& reply);
  bool has_side_request() const { return identify_wanted_ || provisional_open_wanted_; }
  // Whether it is over a limit, and served only if its client turns out to be an administrator.
  bool on_trial() const { return !admission_.has_slot() || !session_refusal_.empty(); }
  // Returns nothing if a slot has become free, which ends the trial.
  std::string WhyOnTrial();
  void EndAtLimit(std::string why);
  bool over_limit() const { return over_limit_; }  // EndAtLimit was called
  // Whether its session has to end with it.
  bool has_refused_session() const { return session_ && !session_refusal_.empty(); }
  Admission* admission() { return &admission_; }
  const std::vector<model::Identity>& identities() const { return identities_; }

  // Takes the core's reply to the oldest request.
  void OnCompletion(io::Completion&& completion);
  // Sends `frame`, an event of `revision`, if the client has READ permission in `acl`. With a null
  // `acl` every client may get it.
  // `frame` may be `count` events, of which the last is of `revision`.
  void SendEvent(const model::Acl* acl, model::Revision revision, std::string_view frame,
                 size_t count = 1);
  // Called when there is room for a batch that Post has refused.
  void RetryPost();
  // Returns true once each time the core has to be told that the lane is drained.
  bool TakeDrained();
  // The connection has sent a four-letter word instead of a handshake. Nothing more is read, and
  // AnswerWord ends the connection. REQUIRES: no input was consumed.
  void OnFourLetterWord();
  void AnswerWord(std::string answer);
  // Ends the connection and discards unwritten output. `why` is logged unless empty.
  void Abort(std::string why);

  // Output for the socket. The caller removes what it has written.
  std::string* output() { return &output_; }
  // The size of the replies that are larger than any request, in output() or still being gathered.
  size_t large_reply_bytes() const { return large_output_bytes_ + large_parts_bytes_; }
  // The caller has taken all of output(). Returns the size of the large replies in it.
  size_t OnOutputTaken() { return std::exchange(large_output_bytes_, 0); }
  // Whether the connection is over. The socket is to be closed once output() is written.
  bool ended() const { return phase_ == Phase::kEnded; }
  // Whether to close the socket without writing the rest.
  bool aborted() const { return aborted_; }
  // Why the connection ended; empty if that is not worth a log line.
  const std::string& why() const { return why_; }

  bool awaiting_handshake() const { return phase_ == Phase::kHandshake; }
  // Whether the client has asked for a session.
  bool wants_session() const { return wants_session_; }
  WatcherId id() const { return id_; }
  model::SessionId session() const { return session_; }  // none before the handshake has completed
  base::Duration session_timeout() const { return std::chrono::milliseconds(timeout_ms_); }
  bool read_only() const { return read_only_; }  // opened in read-only mode
  base::Instant began() const { return began_; }
  size_t outstanding() const { return outstanding_.size(); }  // unanswered requests

  // For operators. The server adds the client's address and the time of the connection.
  ConnectionRow Row() const;
  void ResetStats();

 private:
  // Deadline for requests of the connection itself, which may have to wait for a leader.
  static constexpr base::Duration kRequestTimeout = std::chrono::seconds(10);

  enum class Phase : uint8_t {
    kHandshake,           // nothing received
    kWord,                // received a four-letter word that is not answered yet
    kCheckingNodes,       // looks for ZooKeeper's predefined nodes
    kCreating,            // creates them
    kSyncing,             // waits until this server is up to date, before it resumes a session
    kLostWrites,          // its client has seen writes that the move lacks: looks for its session
    kAttaching,           // opens or resumes a session
    kCheckingContenders,  // of a resumed session (contenders.h)
    kCheckingSession,     // checks a session against this server's state only, in read-only mode
    kOpen,
    kReconfiguring,   // changes the membership; reads nothing until that is done
    kAuthenticating,  // waits for the result of a SASL token; reads nothing
    kReadingParts,    // has parts of a multiRead left for the core; reads nothing
    kClosing,         // waits for the reply to its last request; reads nothing
    kEnded,
  };
  struct Outstanding {
    PendingRequest request;
    base::Instant began;
    size_t bytes = 0;  // its part of bytes_in_flight_
    // For the create of a contender: its reply, while the look at its queue is outstanding.
    std::unique_ptr<model::Reply> created;
  };
  struct Resumption {
    model::Reply attached;
    ContenderCheck check;
  };
  // The last request of a SASL exchange that is under way.
  struct SaslRequest {
    base::Instant began;  // of the exchange
    int32_t xid = 0;
    std::optional<std::string> token = {};  // until the host takes it
  };

  void CountReceived();
  void CountSent(size_t count = 1);
  void CountAnswered(jute::Opcode type, int32_t xid);
  void CountReply(const Outstanding& entry, model::Reason reason);
  void Handshake(std::string_view payload);
  void FindPredefinedNodes();
  void CreatePredefinedNodes();
  void RequestSession();
  io::Request OpenRequest() const;
  void OnSessionOverLimit(const model::Error& error);
  // Both return false if they have ended the connection.
  bool OnNewIdentities();
  bool PassesTrial(jute::Opcode type);
  // Returns true, and tells the operator, if the client has seen a write that the move lacks.
  bool HasSeenLostWrites() const;
  void OnSynced();
  void Attach();
  void CheckContenders();
  void Open(const model::Reply& reply);
  void HandshakeReadOnly();
  void OpenReadOnly();
  void SendConnectResponse();
  void RefuseReadOnly(jute::Opcode type, PendingRequest* pending) const;
  void RefuseSession();
  // Ends the connection after its output is written.
  void CloseAfterFlush(std::string why);
  bool PortHasRoomFor(size_t bytes) const;
  // Also updates this connection's share of the port's bytes.
  void SetBytesInFlight(size_t bytes);
  bool NamespaceHasRoom() const;
  void SetRated(model::NamespaceId space);
  size_t IdentityBytes() const;
  void OnFrame(std::string_view payload);
  void OnPing(base::Instant now);
  base::Duration PingPatience() const;
  void AnswerWaitingPings();
  bool IsSlowedByServer() const;
  bool Requires(std::string_view scheme) const;
  // Adds an identity that the client has proved. Returns false if it has too many.
  bool Grant(model::Identity identity, bool super);
  void Authenticate(int32_t xid, const jute::Auth& auth);
  // Returns why the credential is refused, if it is.
  std::optional<std::string> TakeCredential(const jute::Auth& auth);
  void OnSaslToken(int32_t xid, std::string token);
  void FailSasl(std::string why);
  void RefuseUnauthenticated(const jute::RequestHeader& header);
  // Counts and audits a refusal that is in output(), and ends the connection.
  void EndUnauthenticated(jute::Opcode type, base::Instant began, std::string why);
  void Deny(jute::Opcode type, std::string_view path, model::Reason reason);
  void Reconfigure(jute::Reconfig request, PendingRequest* pending);
  void SubmitReconfigurationStep();
  void Submit(CoreRequest&& core_request);
  void SubmitParts();
  // Adds the look at the queue if the request that was submitted last creates a contender.
  void LookAtQueueOfContender(PendingRequest* pending);
  // Turns `created` into a failure, and deletes the node, if `queue` has an older place.
  void WithdrawIfBehind(const model::Reply& queue, jute::Opcode type, model::Reply* created);
  void OnWithdrawn(const model::Reply& reply);
  // Ends the connection if `error` is none that the client may be told. Returns true if it did.
  bool EndsWith(const model::Error& error);
  // Ends the connection without a reply to its oldest request, whose outcome is unknown.
  void GiveUp(std::string why);
  // Submits a request of the connection itself, with a deadline.
  void SubmitInternal(io::Request request);
  void Flush();
  // Answers the requests at the front that need no further answer from the core.
  void Advance();
  // `reply` is the core's last answer; null if none was needed.
  void Finish(const Outstanding& entry, const model::Reply* reply);
  model::Reason FinishLocally(const PendingRequest& pending);
  void TakePart(const PendingRequest& pending, model::Reply reply);
  void TakeAllParts(const PendingRequest& pending, model::ManyResult all);
  bool IsTooLarge(jute::Opcode type, size_t bytes) const;
  // Adds the query that checks an addWatch against its namespace's limit of sessions.
  void EnterNamespaceOfWatch(PendingRequest* pending, std::vector<CoreRequest>* core_requests);
  model::Reason AddWatch(const PendingRequest& pending, jute::ErrorCode* error);
  // Returns why no watch is set, as NamespaceWatches::Add does.
  model::Reason SetReadWatch(jute::Opcode type, const std::string& path, const model::Reply& reply);
  // Returns false if there are too many watches to restore.
  bool RestoreWatches(const PendingRequest& pending, const model::Reply& reply);
  // Returns the zxid for the header of a reply that shows `revision`. Clients take it for the
  // newest state that they have seen, so it never decreases, and is not newer than what was shown.
  int64_t Zxid(model::Revision revision);

  const WatcherId id_;
  const Options options_;
  PortState* const state_;
  Host* const host_;
  const base::Instant began_;

  Phase phase_ = Phase::kHandshake;
  bool aborted_ = false;
  std::string why_;
  std::vector<model::Identity> identities_;
  jute::ConnectRequest connect_request_;
  bool wants_session_ = false;
  bool read_only_ = false;
  bool local_session_ = false;  // the session exists on this read-only connection only
  bool speaks_keeper_ = false;  // keeper.h
  bool must_authenticate_ = false;
  Admission admission_;
  std::string session_refusal_;  // why its session is over a limit; empty: it is not
  bool over_limit_ = false;
  bool provisional_open_wanted_ = false;
  bool identify_wanted_ = false;  // the ensemble has not been told all identities
  bool identifying_ = false;
  bool identify_failed_ = false;
  std::unique_ptr<SaslRequest> sasl_;  // null unless an exchange is under way
  std::string password_;
  std::string token_hash_;
  model::SessionId session_;
  model::Attachment attachment_;
  int64_t timeout_ms_ = 0;
  model::Revision zxid_;        // never decreases
  std::optional<Lease> lease_;  // none before the session is open, and in read-only mode
  base::Instant last_internal_request_;
  base::Instant pings_overtake_at_ = base::kNever;

  std::unique_ptr<Reconfiguration> reconfiguration_;  // set in kReconfiguring
  std::unique_ptr<Resumption> resumption_;            // set in kCheckingContenders
  io::RequestBatch batch_;                            // requests not posted yet
  std::vector<CoreRequest> unsubmitted_parts_;        // not empty in kReadingParts
  bool post_blocked_ = false;
  bool paused_ = false;
  size_t bytes_in_flight_ = 0;  // of outstanding_
  bool has_requests_ = false;   // after its handshake
  bool has_own_room_ = false;   // port_bytes_ count for rated_, not for the port
  model::NamespaceId rated_;    // of its last write, if that namespace has a rate
  size_t port_bytes_ = 0;       // this connection's share of PortState::bytes_in_flight
  std::deque<Outstanding> outstanding_;
  size_t unanswered_ = 0;              // requests posted and not answered by the core
  uint64_t completions_ = 0;           // answers of the core so far
  std::vector<uint64_t> withdrawals_;  // the numbers of the answers that no request waits for
  std::string output_;
  size_t large_output_bytes_ = 0;
  size_t large_parts_bytes_ = 0;  // of the oldest multiRead
  bool lane_full_ = false;        // the core waits for LaneDrained
  Traffic traffic_;
  struct Last {
    std::optional<jute::Opcode> type;
    int64_t xid = -1;
    int64_t zxid = -1;
    base::Instant at;
  };
  Last last_;  // the last request answered
};

}  // namespace pando::zookeeper

#endif  // PANDO_ZOOKEEPER_CONNECTION_H_
