// A Connection is one client of the ZooKeeper port, without its socket. It cuts the input into
// frames, and gives each to the part that it concerns:
//
//   the first frame ──► Handshake ──► Session, which renews it
//   addauth, SASL ────► Authenticator
//   all others ───────► RequestQueue ──► Lane ──► core ──► OnCompletion ──► output
//
// A client that sends more than the server can take is slowed, by not reading its socket.
//
// A ZooKeeper client authenticates only once it has a session, so an administrator can get past a
// limit only if everybody gets that far. A connection without a slot is therefore provisional
// (frontend/gate.h), and so is one whose session is over a limit. That session ends with its
// connection, unless the client turns out to be an administrator.
//
// Only the thread of the Host uses a connection.
#ifndef PANDO_ZOOKEEPER_CONNECTION_H_
#define PANDO_ZOOKEEPER_CONNECTION_H_

#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "frontend/permit.h"
#include "zookeeper/authenticator.h"
#include "zookeeper/connection_context.h"
#include "zookeeper/handshake.h"
#include "zookeeper/request_queue.h"
#include "zookeeper/session.h"

namespace pando::zookeeper {

class Connection {
 public:
  using Options = ConnectionOptions;

  // Limit of the first frame's payload. That of a handshake has 45 bytes.
  static constexpr size_t kHandshakeBytesMax = size_t{1} << 10;
  // Limits of output that the client has not read. Above the first its requests are not read; above
  // the second, which is for events alone, the next event ends the connection.
  static constexpr size_t kUnreadBytesMax = size_t{1} << 20;
  static constexpr size_t kUnreadEventBytesMax = size_t{16} << 20;

  // `state` and `host` must outlive the connection.
  Connection(WatcherId id, Options options, PortState* state, Host* host,
             frontend::Permit permit = {});

  // Adds an identity that the client has proved by its certificate. REQUIRES: no input was
  // consumed.
  void AddIdentity(model::Identity identity);

  // Consumes whole frames from the front of `bytes`, and returns their size. Consumes nothing while
  // wants_input() is false.
  size_t Consume(std::string_view bytes);
  bool wants_input() const;

  // These functions manage the memory of requests. `frame` is the next frame including its length,
  // or as much of it as has arrived.
  io::Tenant TenantOf(std::string_view frame) const;
  bool HasRoomFor(size_t frame_bytes) const { return ctx_.window.Covers(frame_bytes); }
  // Charges the frame as a request. Returns false if the frame has to wait for memory. The
  // connection then wants no input until OnRoom is called, or until its earlier requests have freed
  // enough room.
  bool TakeRoomFor(std::string_view frame);
  bool waits_for_room() const { return wanted_bytes_ > 0; }
  // Called when the connection has left PortState::waiting_for_room, because `tenant` has room.
  void OnRoom(io::Tenant tenant);
  // A frame that has arrived may have to wait again, for the memory of its parts. The connection is
  // then in PortState::waiting_for_parts, and wants no input until this has returned true.
  bool EndWaitForParts();
  bool waits_for_parts() const { return wanted_parts_bytes_ > 0; }
  // Returns true if the connection's requests wait for the client to read its replies, and hold
  // memory that other clients need.
  bool HoldsScarceRoom() const;

  // True if the server has paused reading the socket, so that the next requests may be old
  // (backlog.cc).
  bool has_backlog() const { return ctx_.lane.has_backlog(); }
  void set_has_backlog(bool has_backlog) { ctx_.lane.set_has_backlog(has_backlog); }
  bool has_lease() const { return session_.lease() != nullptr; }
  // These two REQUIRE has_lease().
  bool is_renewal_due(base::Instant now) const {
    return !session_.lease()->renewing() && now >= session_.lease()->renewal_due();
  }
  void DemandRenewal(base::Instant now) { session_.lease()->OnLateActivity(now); }

  // The client has shown that it is alive.
  void OnActivity(base::Instant now);
  // Ends the connection if its session could end soon. Must be called before the socket is read or
  // written, and at NextCheck().
  void CheckDeadlines(base::Instant now);
  base::Instant NextCheck() const;
  // Returns a KeepAlive if one is due. It is posted without a lane, and OnRenewal takes its reply.
  std::optional<io::Request> TakeRenewal(base::Instant now);
  void OnRenewal(const model::Reply& reply, base::Instant now);
  // False while output() must wait for a renewal.
  bool MayWrite(base::Instant now) const;

  // Returns the client's next SASL token, once. Nothing is read until OnSaslStep has its result.
  std::optional<std::string> TakeSaslToken() { return authenticator_.TakeSaslToken(); }
  void OnSaslStep(sasl::Step step);
  // Whether the client still lacks an identity of a required scheme.
  bool must_authenticate() const { return authenticator_.must_authenticate(); }

  // Limits on connections and sessions. The two requests are posted without a
  // lane when they are due. Their replies go to OnIdentified and OnHandshakeReply.
  std::optional<io::Request> TakeIdentification(base::Instant now);
  std::optional<io::Request> TakeProvisionalOpen(base::Instant now);
  void OnIdentified(const model::Reply& reply);
  void OnHandshakeReply(const model::Reply& reply);
  bool has_side_request() const { return session_.identify_wanted() || provisional_open_wanted_; }
  // Whether it is over a limit, and served only if its client turns out to be an administrator.
  bool provisional() const { return !permit_.has_slot() || !session_refusal_.empty(); }
  // Returns nothing if a slot has become free, which the connection then takes.
  std::string WhyProvisional();
  void EndAtLimit(std::string why);
  bool over_limit() const { return over_limit_; }  // EndAtLimit was called
  // Whether its session has to end with it.
  bool has_refused_session() const { return session() && !session_refusal_.empty(); }
  const std::string& address() const { return permit_.host(); }
  const std::vector<model::Identity>& identities() const { return ctx_.identities; }

  // Takes the core's reply to the oldest request.
  void OnCompletion(io::Completion&& completion);
  // Sends `frame`, an event of `revision`, if the client has READ permission in `acl`. With a null
  // `acl` every client may get it.
  // `frame` may be `count` events, of which the last is of `revision`.
  void SendEvent(const model::Acl* acl, model::Revision revision, std::string_view frame,
                 size_t count = 1);
  // Called when there is room for a batch that Post has refused.
  void RetryPost() { ctx_.lane.Retry(); }
  // Returns true once each time the core has to be told that the lane is drained.
  bool TakeDrained();
  // The connection has sent a four-letter word instead of a handshake. Nothing more is read, and
  // AnswerWord ends the connection. REQUIRES: no input was consumed.
  void OnFourLetterWord();
  void AnswerWord(std::string answer);
  // Ends the connection and discards unwritten output. `why` is logged unless empty.
  void Abort(std::string why) { ctx_.Abort(std::move(why)); }
  void AbortStalled(const char* why) { ctx_.AbortAtLimit(model::LimitKind::kStalledClient, why); }

  // Output for the socket. The caller removes what it has written.
  base::Rope* output() { return &ctx_.output; }
  // The caller has taken all of output().
  void OnOutputTaken() { unread_event_bytes_ = charged_event_bytes_ = 0; }
  // Returns true if the connection's unsent output holds memory that other clients need.
  bool HoldsScarceMemory() const;
  // Whether the connection is over. The socket is to be closed once output() is written.
  bool ended() const { return ctx_.ended(); }
  // Whether to close the socket without writing the rest.
  bool aborted() const { return ctx_.aborted; }
  // Why the connection ended; empty if that is not worth a log line.
  std::string why() const { return ctx_.why_ended.value_or(""); }

  bool awaiting_handshake() const { return !ended() && !wants_session() && !sent_word_; }
  // Whether the client has asked for a session.
  bool wants_session() const { return handshake_ != nullptr || session(); }
  WatcherId id() const { return ctx_.id; }
  model::SessionId session() const {
    return session_.grant().id;
  }  // none before the handshake has completed
  base::Duration session_timeout() const { return session_.timeout(); }
  bool read_only() const { return (handshake_ ? handshake_->grant() : session_.grant()).read_only; }
  base::Instant began() const { return began_; }
  size_t outstanding() const { return ended() ? 0 : requests_.size(); }  // unanswered requests

  // For operators. The server adds the client's address and the time of the connection.
  ConnectionRow Row() const;
  void ResetStats() { ctx_.stats = ConnectionStats(&ctx_.port->traffic); }

 private:
  void OnFirstFrame(std::string_view payload);
  // Returns false, and does nothing else, if the frame has to wait for the memory of its parts.
  bool OnFrame(std::string_view frame);
  bool HasRoomForParts(size_t parts_bytes, io::Tenant tenant) const;
  // Charges the frame as a request with its parts. Returns false if it has to wait for memory.
  bool TakeRoomForParts(std::string_view frame, size_t parts_bytes);
  void OnRequest(const jute::RequestHeader& header, jute::Decoded decoded, jute::Request&& request,
                 size_t bytes, std::unique_ptr<io::Charge> large_parts);
  void TakeSessionIfGranted();
  // Applies the limits to the identities that the client has proved since the last call.
  void CheckIdentities();
  void ChargeEvents();
  void KeepUntilSent(std::shared_ptr<const io::Charge> charge);

  ConnectionContext ctx_;
  frontend::Permit permit_;
  const base::Instant began_;
  Authenticator authenticator_{ctx_};
  std::unique_ptr<Handshake> handshake_;
  Session session_;
  RequestQueue requests_{ctx_, session_};
  bool sent_word_ = false;
  // The size of the frame that waits for memory, and the tenant to which it will be charged.
  size_t wanted_bytes_ = 0;
  io::Tenant wanted_tenant_;
  // The connection is in PortState::waiting_for_room for `wanted_tenant_`. It stays in that queue
  // even if its frame gets room in another way first.
  bool is_queued_ = false;
  // The memory of the parts for which the next frame waits, and its tenant.
  size_t wanted_parts_bytes_ = 0;
  io::Tenant wanted_parts_tenant_;
  bool lane_full_ = false;  // The core waits for the client to read its replies.
  // This is true if the next frame is larger than a ping, and has met a full window.
  bool request_waits_ = false;
  size_t unread_event_bytes_ = 0;
  size_t charged_event_bytes_ = 0;
  std::weak_ptr<const io::Charge> last_charge_;

  size_t checked_identities_ = 0;
  bool exempt_ = false;
  std::string session_refusal_;  // This says which limit the session exceeds, if any.
  bool provisional_open_wanted_ = false;
  bool over_limit_ = false;
};

}  // namespace pando::zookeeper

#endif  // PANDO_ZOOKEEPER_CONNECTION_H_
