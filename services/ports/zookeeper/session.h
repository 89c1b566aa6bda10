// Session keeps the session of one connection alive (lease.h), and tells the ensemble who its
// client is. Its requests travel outside of the connection's lane, so that no queue of the client's
// requests can delay them, and no reply waits for them.
#ifndef PANDO_ZOOKEEPER_SESSION_H_
#define PANDO_ZOOKEEPER_SESSION_H_

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "io/client.h"
#include "zookeeper/lease.h"

namespace pando::zookeeper {

// What a handshake has obtained.
struct SessionGrant {
  model::SessionId id;
  model::Attachment attachment;
  std::string token_hash;
  int64_t timeout_ms = 0;
  bool read_only = false;
  bool local = false;          // The session exists on this read-only connection only.
  std::optional<Lease> lease;  // A read-only connection has none.
};

class Session {
 public:
  // Before the handshake has ended, the session has no id and no lease.
  explicit Session(SessionGrant grant = {}) : grant_(std::move(grant)) {}

  const SessionGrant& grant() const { return grant_; }
  base::Duration timeout() const { return std::chrono::milliseconds(grant_.timeout_ms); }
  Lease* lease() { return grant_.lease ? &*grant_.lease : nullptr; }
  const Lease* lease() const { return grant_.lease ? &*grant_.lease : nullptr; }

  // Returns a KeepAlive if one is due.
  std::optional<io::Request> TakeRenewal(base::Instant now);
  // Returns the reason of the reply, or kSessionMoved if another connection has the session.
  model::Reason OnRenewal(const model::Reply& reply, base::Instant now);

  // The identities from before the handshake need no request: they are part of that for the
  // session.
  void OnNewIdentities() { identify_wanted_ = grant_.lease.has_value(); }
  bool identify_wanted() const { return identify_wanted_; }
  // Returns the request that tells the ensemble the identities, if one is due.
  std::optional<io::Request> TakeIdentification(const std::vector<model::Identity>& identities);
  // Returns false if the session is over a limit of one of the identities.
  bool OnIdentified(const model::Reply& reply);

 private:
  SessionGrant grant_;
  bool identify_wanted_ = false;
  bool identifying_ = false;
  bool identify_failed_ = false;
};

}  // namespace pando::zookeeper

#endif  // PANDO_ZOOKEEPER_SESSION_H_
