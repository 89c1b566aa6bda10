// Options of sessions and calls.
#ifndef PANDO_CLIENTS_CPP_INCLUDE_PANDO_CLIENT_OPTIONS_H_
#define PANDO_CLIENTS_CPP_INCLUDE_PANDO_CLIENT_OPTIONS_H_

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <stop_token>
#include <string>
#include <vector>

#include "absl/base/log_severity.h"
#include "absl/status/statusor.h"

namespace grpc::experimental {
class ClientInterceptorFactoryInterface;
}  // namespace grpc::experimental

namespace pando::client {

// Events of a session.
enum class SessionEvent {
  kConnected,    // open; the first event of a session
  kSuspended,    // has no server; calls wait, and holders of locks should pause
  kReconnected,  // continues, on the same server or another
  kLost,         // ended, with its ephemeral nodes; the last event, except with Options::reopen
};

// "CONNECTED".
const char* Name(SessionEvent event);

// PEM texts.
struct Tls {
  std::string ca;           // CAs of the servers' certificates; empty: the system's CAs
  std::string certificate;  // of this client, for mutual TLS
  std::string key;          // of `certificate`
  std::string server_name;  // in the servers' certificates; empty: the host of the endpoint
};

// Callbacks that return the present credentials. credentials.h has those that read files.
//
// They are called before each connection, on a thread of their own, and may block. One that fails,
// or has not returned within the attempt timeout, fails that attempt. Only an error with the code
// INVALID_ARGUMENT, or a result that cannot be used, ends Session::Connect at once.
//
// A call that blocks is not waited for: a session ends without it once it has run for a second. The
// next attempt makes another call beside it, up to 8 at a time, and takes the first result. So a
// callback must be thread-safe, and own what it uses.
using LoadTls = std::function<absl::StatusOr<Tls>()>;
using LoadIdentities = std::function<absl::StatusOr<std::vector<std::string>>()>;

// The longest timeout. Longer timeouts of calls are reduced to it.
inline constexpr std::chrono::milliseconds kTimeoutMax = std::chrono::hours(24 * 365);

using Interceptors =
    std::vector<std::shared_ptr<grpc::experimental::ClientInterceptorFactoryInterface>>;

// Timeouts are from 1 ms to kTimeoutMax.
struct Options {
  // HOST:PORT each; each address of a name counts as a server. A path after the last, as in
  // "a:7400,b:7400/app", is the session's root: all its paths are relative to that node.
  std::vector<std::string> endpoints;
  // The session expires after this long without a heartbeat.
  std::chrono::milliseconds session_timeout{10'000};
  // Time limit of Connect.
  std::chrono::milliseconds connect_timeout{10'000};
  // Default timeout of calls.
  std::chrono::milliseconds operation_timeout{10'000};
  // Time limit for connecting to one server, after which the next one is tried. It doubles after
  // each round in which no server worked and one was too slow, until one works.
  std::chrono::milliseconds attempt_timeout{1'000};
  uint64_t cluster_id = 0;              // id of the ensemble; 0: the ensemble that answers first
  std::optional<Tls> tls;               // nullopt: no TLS
  std::vector<std::string> identities;  // "digest:user:password"
  // Called on the callback thread for each event. To wait for events on another
  // thread, use Session::Events.
  std::function<void(SessionEvent)> on_event;
  // ACL of the nodes that are created without one, as in acl.h: {"auth::cdrwa", "world:anyone:r"}.
  // Empty: that of the node's parent.
  std::vector<std::string> default_acl = {};
  // With `tls`: called on a background thread before each connection, for certificates that are
  // renewed. If it returns nullopt, or texts that cannot be used, the last good ones are used.
  std::function<std::optional<Tls>()> reload_tls = {};
  // What `pando session ls` shows for the session, such as "billing on host-7".
  std::string name = {};
  // The Session opens a new session whenever it has lost one. New calls wait for that, within their
  // timeout. The calls, locks and watches of the lost session still fail.
  bool reopen = false;
  // Tries the endpoints in the given order. By default each session has a random order, and returns
  // to its first server when that is back, so that sessions spread over the servers.
  bool ordered_endpoints = false;
  // Replaces the system's resolver: returns IP:PORT for each server at HOST:PORT. It may block, and
  // is called for several names at once.
  std::function<absl::StatusOr<std::vector<std::string>>(const std::string&)> resolver = {};
  // Added to every channel. As with any asynchronous use of gRPC, they must not block.
  Interceptors interceptors = {};
  // Gets a line for each event of the session, with its cause, on a thread of its own.
  std::function<void(absl::LogSeverity, const std::string&)> log = {};
  // Instead of `tls`, for certificates that are renewed while the program runs.
  LoadTls load_tls = {};
  // Returns identities that may change, which are sent beside `identities`. It is also called after
  // kPermissionDenied or kUnauthenticated, at most once a second. If the identities have changed
  // and the server accepts them, the session reconnects with them, without an event.
  LoadIdentities load_identities = {};
};

// Options of one call.
struct CallOptions {
  std::optional<std::chrono::milliseconds> timeout;  // nullopt: Options::operation_timeout
  bool linearizable = false;  // the read sees every write committed before it, on any server
};

// Options of the wait for a lock or an election.
struct WaitOptions {
  std::string data = {};  // shown to other clients, such as this one's address
  // nullopt: no limit. 0: try once. While the session is looking for another server, the wait can
  // take operation_timeout longer.
  std::optional<std::chrono::milliseconds> timeout = {};
  std::stop_token stop = {};  // cancels the wait
  // Has no effect, because a session can follow its own place whatever the ACL of that place is.
  bool allow_unreadable = false;
  // A holder that a namespace shuts out gives up its place as soon as lost() says so. With false,
  // the place stays until it is released, so that the holder can first stop its work.
  bool release_when_shut_out = true;
};

// Options of Session::RegisterWhenFree.
struct RegisterOptions {
  std::chrono::milliseconds timeout = kTimeoutMax;
  std::stop_token stop = {};  // cancels the wait
};

// Who else may hold a lock at the same time.
struct LockMode {
  static LockMode Exclusive() { return {}; }
  // Other shared holders.
  static LockMode Shared() { return {.shared = true}; }
  // A semaphore: up to `count` holders, from 1 to 1,000. All must name the same number.
  static LockMode Permits(int count) { return {.permits = count}; }

  bool shared = false;
  std::optional<int> permits = {};
};

}  // namespace pando::client

#endif  // PANDO_CLIENTS_CPP_INCLUDE_PANDO_CLIENT_OPTIONS_H_
