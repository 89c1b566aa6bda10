// Server: the public gRPC API. Validates requests, translates them and posts them to the inbox, and
// writes replies and streams. It knows nothing about the replica behind the inbox.
//
//   EventLoop ──► service ──► io::Inbox ──► core ──► io::Egress ──► EventLoop ──► sockets
#ifndef PANDO_API_SERVER_H_
#define PANDO_API_SERVER_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "base/time.h"
#include "frontend/access_policy.h"
#include "frontend/connection_limit.h"
#include "frontend/limit_listener.h"
#include "io/client.h"
#include "io/inbox.h"
#include "io/memory_account.h"
#include "io/shared_namespaces.h"
#include "model/acl.h"
#include "model/ids.h"
#include "model/inspection.h"
#include "model/limits.h"
#include "model/withdrawal.h"
#include "net/refusals.h"
#include "sasl/exchange.h"
#include "tls/presented_certificates.h"
#include "transport/server_tls.h"

namespace pando::api {

// An entry of the audit log. The views are valid only during the call of on_audit.
struct AuditEntry {
  bool denied = false;
  std::string_view method;   // "ClusterService/AddMember"
  std::string_view caller;   // identities separated by spaces, without the hashes of digests
  std::string_view path;     // the node concerned, if any
  std::string_view reason;   // "OK", "CANCELLED", or the error's name
  std::string_view request;  // as text, for administrative calls only
};

// This has the fields of DescribeServerResponse.
struct ServerDescription {
  std::map<std::string, std::string> settings;
  std::shared_ptr<const tls::Material> client_tls;  // null: the port has no TLS
  std::shared_ptr<const tls::Material> peer_tls;
  model::Withdrawals withdrawals;
  std::vector<tls::PresentedCertificates::Use> client_certificates;
  std::map<std::string, size_t> plaintext_connections;
};

// The functions may be called from any thread, and must not block.
struct Options {
  std::string listen_address;           // HOST:PORT; port 0 picks a free one
  transport::ServerTls* tls = nullptr;  // null for plaintext; must outlive the server
  bool tls_is_optional = false;         // with `tls`, the port also takes plaintext
  frontend::ConnectionLimit connections{10'000};
  net::Refusals* refusals = nullptr;  // counts rejected connections; must outlive the server
  model::ServerId server;
  size_t value_bytes_max = 0;  // limit for a node's data
  std::shared_ptr<io::MemoryAccount> memory = std::make_shared<io::MemoryAccount>();
  std::function<base::Instant()> now;
  std::function<std::string(size_t)> random_bytes;  // for session tokens
  std::function<model::ClusterId()> cluster;        // none until it is known
  // Returns an ensemble that still serves although this one has its backup, or none.
  std::function<model::ClusterId()> original = [] { return model::ClusterId(); };
  std::function<model::Term()> term;
  frontend::AccessPolicy access;
  // Checks a credential sasl:USER:PASSWORD. Null if there are no such users.
  std::function<sasl::Step(std::string_view user, std::string_view password)> check_password;
  // Null if there are never any. Must outlive the server.
  io::SharedNamespaces* namespaces = nullptr;
  // Ask the ZooKeeper port for its watches, and for their number by session; null if there is no
  // such port. Any thread may call `done`, at most once, and not after the server is destroyed.
  std::function<void(model::WatchFilter, std::function<void(model::InspectedWatches)> done)>
      inspect_zookeeper_watches;
  std::function<void(std::function<void(model::SessionActivity)> done)> inspect_zookeeper_activity;
  // Writes a part of a backup to the page cache, as UploadBackup describes. May be null.
  std::function<absl::Status(uint64_t upload, uint64_t offset, std::string_view)> store_upload;
  // These two are called only once the core has answered a request.
  std::function<ServerDescription()> describe;
  // Makes this server refuse the credentials, which takes one sync of its disk. Returns the command
  // that tells the others, or an error if there would be too many withdrawals.
  std::function<absl::StatusOr<model::Command>(const model::Withdrawals&)> withdraw;
  frontend::LimitListener on_limit = frontend::IgnoreLimit;
  // Called for calls that are denied or administrative. May be null.
  std::function<void(const AuditEntry&)> on_audit;
  // Called after each call with its method ("TreeService/Get"), its duration, and the error's name,
  // "OK" or "CANCELLED". May be null.
  std::function<void(std::string_view method, base::Duration, const char* reason)> on_request;
  // Called for each batch of watch events with the time that it took from the outbox to the
  // transport. A batch without events is a mark. May be null.
  std::function<void(base::Duration, size_t events)> on_watch_delivery;
};

// Returns all methods that Options.on_request may name.
std::vector<std::string> MethodNames();

class Server {
 public:
  // `inbox` must outlive the server. Fails if it cannot listen; the error names the address.
  static absl::StatusOr<std::unique_ptr<Server>> Start(Options options, io::Inbox* inbox);
  // REQUIRES: Shutdown() was called, and the core has stopped, so that it sends nothing more to
  // egress() or an outbox.
  ~Server();

  io::Egress* egress();
  // The port it listens on.
  int port() const;
  // Number of open connections.
  size_t connections() const;
  // Returns how many of them have begun without TLS.
  size_t plaintext_connections() const;

  // Sets the status of grpc.health.v1.Health, which is not serving at first. A change to false ends
  // the open Pipelines, KeepAlives, waits for locks and observers of elections with UNAVAILABLE, so
  // that their clients move. Watches, and which new calls are refused, are the core's decision.
  // Thread-safe; does not block.
  void SetServing(bool serving);
  // Ends the calls whose passwords are now in AccessPolicy::withdrawn. Thread-safe.
  void OnWithdrawal();
  // Ends the session's Pipelines that have an older attachment. Thread-safe.
  void OnAttached(model::SessionId session, model::Attachment attachment);
  // Reports for good that the server is not serving, but lets open calls go on. Call it before the
  // core is stopped, so that the streams ended by the core report UNAVAILABLE instead of a regular
  // end.
  void BeginShutdown();

  // Rejects new calls, asks open streams to end, and waits for running calls. Calls that still run
  // after `grace` are cancelled. Must be called once.
  void Shutdown(base::Duration grace);

 private:
  class Parts;
  explicit Server(std::unique_ptr<Parts> parts);

  const std::unique_ptr<Parts> parts_;
};

}  // namespace pando::api

#endif  // PANDO_API_SERVER_H_
