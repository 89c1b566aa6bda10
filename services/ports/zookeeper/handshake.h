// A Handshake obtains the session that a client asks for in its first frame, and answers that
// frame. It exists only until then.
#ifndef PANDO_ZOOKEEPER_HANDSHAKE_H_
#define PANDO_ZOOKEEPER_HANDSHAKE_H_

#include <string>

#include "jute/records.h"
#include "zookeeper/connection_context.h"
#include "zookeeper/session.h"

namespace pando::zookeeper {

class Handshake {
 public:
  // The limits on sessions do not apply to an `exempt` client.
  Handshake(ConnectionContext& ctx, jute::ConnectRequest request, bool exempt);

  // After each of these two, the handshake is done(), has ended the connection, or has added a
  // request to its lane.
  void Start();
  void OnReply(const model::Reply& reply);

  // Returns true if `reply` refuses a new session for a limit. It is then not given to OnReply.
  bool IsOverLimit(const model::Reply& reply) const;
  // Returns the request for a new session beyond that limit.
  io::Request OpenBeyondLimit();

  bool done() const { return static_cast<bool>(grant_.id); }
  const SessionGrant& grant() const { return grant_; }

 private:
  // What the pending request is for.
  enum class Phase : uint8_t {
    kCheckingNodes,    // It looks for ZooKeeper's predefined nodes.
    kCreating,         // It creates them.
    kSyncing,          // It brings this server up to date before a session is resumed.
    kLostWrites,       // It looks for the session of a client that has seen lost writes.
    kAttaching,        // It opens or resumes the session.
    kCheckingSession,  // It looks the session up on this server alone, in read-only mode.
  };

  void Ask(Phase phase, io::Request request);
  void FindPredefinedNodes();
  void CreatePredefinedNodes();
  void RequestSession();
  io::Request OpenRequest() const;
  // Returns true, and tells the operator, if the client has seen a write that the move lacks.
  bool HasSeenLostWrites() const;
  void OnSynced();
  void Open(const model::Reply& reply);
  void StartReadOnly();
  void Accept(model::SessionId session);
  void RefuseSession();
  void Respond(jute::ConnectResponse response);

  ConnectionContext& ctx_;
  const jute::ConnectRequest request_;
  const model::SessionId resumed_;  // This is empty if the client asks for a new session.
  bool exempt_;
  std::string password_;
  Phase phase_ = Phase::kCheckingNodes;
  base::Instant asked_at_;
  SessionGrant grant_;
};

}  // namespace pando::zookeeper

#endif  // PANDO_ZOOKEEPER_HANDSHAKE_H_
