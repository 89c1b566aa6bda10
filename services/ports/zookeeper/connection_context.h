// ConnectionContext is what the parts of one Connection share: who the client is, the ways to the
// core and to the client, and whether the connection has ended.
#ifndef PANDO_ZOOKEEPER_CONNECTION_CONTEXT_H_
#define PANDO_ZOOKEEPER_CONNECTION_CONTEXT_H_

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "acl/names.h"
#include "base/rope.h"
#include "frontend/access_policy.h"
#include "frontend/request_window.h"
#include "model/identities.h"
#include "model/limits.h"
#include "zookeeper/connection_stats.h"
#include "zookeeper/lane.h"
#include "zookeeper/port_state.h"

namespace pando::zookeeper {

// A connection is not read while it has this many unanswered requests, of its client or to the
// core.
inline constexpr size_t kOutstandingMax = 1'000;
// The requests that a connection makes for itself may have to wait this long for a leader.
inline constexpr base::Duration kOwnRequestTimeout = std::chrono::seconds(10);

struct ConnectionOptions {
  // The client's identities before it authenticates: world:anyone and its address.
  std::vector<model::Identity> identities;
  const frontend::AccessPolicy* access = &frontend::kNoAccessPolicy;
  size_t frame_bytes_max = 0;
  size_t reply_bytes_max = 0;  // limit for replies to reads, without the frame's length
  bool reconfig = false;       // enables reconfig, for clients with WRITE on /zookeeper/config
  bool keeper = false;         // enables ClickHouse Keeper's extensions (keeper.h)
  model::ServerId server;      // this server
  int64_t timeout_ms_min = model::kSessionTimeoutMsMin;
  int64_t timeout_ms_max = model::kSessionTimeoutMsMax;
  bool sasl = false;        // the host answers TakeSaslToken()
  bool new_errors = false;  // all clients know the error codes of ZooKeeper 3.7 (errors.h)
};

struct ConnectionContext {
  // Returns the zxid for the header of a reply that shows `revision`. Clients take it for the
  // newest state that they have seen, so it never decreases, and is not newer than what was shown.
  int64_t Zxid(model::Revision revision) {
    zxid = std::max(zxid, revision);
    return static_cast<int64_t>(zxid.value());
  }

  void SubmitOwn(io::Request request) {
    request.deadline = port->now() + kOwnRequestTimeout;
    lane.Add() = std::move(request);
  }

  void Deny(jute::Opcode type, std::string_view path, model::Reason reason) const {
    host->Denied({NameOf(type), acl::NamesOf(identities), path, model::ReasonName(reason)});
  }

  // Ends the connection after its output is written. `why` is logged unless it is empty.
  void CloseAfterFlush(std::string why) {
    if (ended()) return;
    why_ended = std::move(why);
    window.Clear();
    lane.Discard();
  }
  // Ends the connection, and discards its output.
  void Abort(std::string why) {
    aborted = true;
    output.clear();
    CloseAfterFlush(std::move(why));
  }
  void AbortAtLimit(model::LimitKind limit, std::string why) {
    port->on_limit({.detail = why, .limit = limit}, identities);
    Abort(std::move(why));
  }
  bool ended() const { return why_ended.has_value(); }

  const WatcherId id;
  const ConnectionOptions options;
  PortState* const port;
  Host* const host;
  Lane lane;
  frontend::RequestWindow window{port->memory};
  ConnectionStats stats{&port->traffic};
  model::Identities identities = options.identities;
  base::Rope output;
  model::Revision zxid;
  std::optional<std::string> why_ended;
  bool aborted = false;
};

}  // namespace pando::zookeeper

#endif  // PANDO_ZOOKEEPER_CONNECTION_CONTEXT_H_
