// Connection: makes single calls, and says why if no server answers. Addresses,
// their order, pauses and channels are those of the C++ client, as are sessions, watches and
// Pipelines. Each address of a name counts as an endpoint, and they are tried in the given order.
//
// If a server cannot be reached, does not respond, cannot serve or belongs to another cluster, the
// call is tried on the next endpoint, in a cycle. It fails once the timeout has passed since it
// began, or since a stream that had answered broke. Time limits for a server that does not respond:
//   connect      1 s
//   unary call   the timeout, divided by the number of endpoints
//   stream       15 s (pings)
// A single endpoint gets the whole timeout. Of several servers, one that does not serve is used
// only if no other does.
//
// A read sees every write that was committed before it, on any server, or it fails. Only a
// connection with `stale`, and ReadLocal, take one server's state as it is.
//
// The first write to the tree opens a WriteSession, which ends with the connection. A write without
// one is not retried if its response was lost, because it may have been applied.
//
// The first response determines the cluster. Later calls are refused by servers of other clusters.
// Stale reads, too, see everything that earlier calls have seen, on any server.
//
// Not thread-safe, except ResetTimeout.
#ifndef PANDO_CLIENTS_CLI_CONNECTION_CONNECTION_H_
#define PANDO_CLIENTS_CLI_CONNECTION_CONNECTION_H_

#include <grpcpp/grpcpp.h>

#include <algorithm>
#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <type_traits>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "base/check.h"
#include "base/status.h"
#include "cli/connection/retry_policy.h"
#include "cli/connection/server_error.h"
#include "cli/connection/tls_options.h"
#include "cli/connection/write_session.h"
#include "pando/client/internal/dialer.h"
#include "pando/client/internal/endpoints.h"
#include "pando/client/internal/sessionless.h"
#include "pando/client/session.h"
#include "pando/v1/cluster.grpc.pb.h"
#include "pando/v1/session.grpc.pb.h"
#include "pando/v1/tree.grpc.pb.h"

namespace pando::cli {

// One server.
struct Server {
  Server(std::string at, std::shared_ptr<grpc::Channel> to);

  std::string endpoint;
  std::shared_ptr<grpc::Channel> channel;
  std::unique_ptr<v1::TreeService::Stub> tree;
  std::unique_ptr<v1::ClusterService::Stub> cluster;
  bool is_stale = false;  // its last health check has said that it does not serve
  std::chrono::steady_clock::time_point next_health_check;
  // True if the server has no data, but is configured for the ensemble whose id the user typed.
  bool awaits_typed_cluster = false;
};

struct ConnectionOptions {
  // HOST:PORT each; at least one. Connection moves a path after them to `root`.
  std::vector<std::string> endpoints;
  std::chrono::milliseconds timeout{0};
  uint64_t cluster = 0;  // id of the ensemble; 0: the ensemble that answers first
  // For reads.
  int64_t min_revision = 0;
  // True: a read gets the state of the server that answers, which is of any age if that server is
  // cut off. False: reads are linearizable.
  bool stale = false;
  std::vector<std::string> credentials;  // SCHEME:CREDENTIAL each, sent with every call
  TlsOptions tls;
  bool prefer_serving = true;  // false: use the first server that answers
  bool announce_wait = false;  // say at once on stderr why the first connection takes time
  std::string root = {};       // the node that all paths are relative to; empty: the whole tree
  std::string name = {};       // of sessions
  // True if a user of the command line has asked for the reads. With `stale`, that user is told
  // once on stderr if a server that does not serve has answered. Without it, the error of such a
  // server names --stale.
  bool warn_of_stale_reads = false;
  // If this is false, a call fails as soon as no endpoint accepts a connection.
  bool waits = true;
  std::shared_ptr<WriteSession> session = nullptr;  // The copies of these options share it.
  // True while `cluster` is an id that the user typed and no server has confirmed yet. Such an id
  // also matches a successor of that ensemble, and empty servers that are configured with the id.
  bool is_cluster_typed = false;
};

// Adds the credentials and the root to a call.
void Sign(const ConnectionOptions& options, grpc::ClientContext* context);

class Connection {
 public:
  using Clock = std::chrono::steady_clock;

  explicit Connection(ConnectionOptions options);
  ~Connection() { CloseWriteSession(); }

  // One attempt: makes the call on `server` with `context`, and returns its status.
  using Body = std::function<grpc::Status(const Server& server, grpc::ClientContext* context)>;
  // Runs `body` until it succeeds or RetryPolicy ends the call. The codes of errors are those of
  // exit_code.h.
  absl::Status Call(CallKind kind, const Body& body);

  // A unary method, such as &v1::TreeService::Stub::Get.
  template <class Stub, class Request, class Response>
  using Method = grpc::Status (Stub::*)(grpc::ClientContext*, const Request&, Response*);

  // A unary call of one method.
  template <class Stub, class Request, class Response>
  absl::Status Call(CallKind kind, Method<Stub, Request, Response> method, Request request,
                    Response* response) {
    const Body body = [&](const Server& server, grpc::ClientContext* context) {
      if (kind == CallKind::kRead) {
        PrepareRead(request.mutable_header());
      } else {
        Prepare(request.mutable_header());
      }
      const grpc::Status status = (Stub(server.channel).*method)(context, request, response);
      if (status.ok()) OnResponseHeader(response->header());
      if constexpr (std::is_same_v<Response, v1::TransactResponse>) {
        if (status.ok() && response->data_omitted()) return ResponseLostStatus();
      }
      return status;
    };
    const bool writes_tree = std::is_same_v<Stub, v1::TreeService::Stub> && kind != CallKind::kRead;
    return writes_tree && !CreatesEphemeralNode(request)
               ? CallInSession(kind, request.mutable_header(), body)
               : Call(kind, body);
  }

  // Makes the same call, and returns its response.
  template <class Stub, class Request, class Response>
  absl::StatusOr<Response> Call(CallKind kind, Method<Stub, Request, Response> method,
                                Request request) {
    Response response;
    PANDO_RETURN_IF_ERROR(Call(kind, method, std::move(request), &response));
    return response;
  }

  template <class Stub, class Request, class Response>
  absl::StatusOr<Response> Read(Method<Stub, Request, Response> method, Request request = {}) {
    return Call(CallKind::kRead, method, std::move(request));
  }

  // Asks the server for its own state, whatever the options say. This works without a leader, and
  // is meant for questions about that server, such as its status.
  template <class Stub, class Request, class Response>
  absl::StatusOr<Response> ReadLocal(Method<Stub, Request, Response> method, Request request = {}) {
    request.mutable_header()->set_consistency(v1::CONSISTENCY_LOCAL);
    return Read(method, std::move(request));
  }

  // Sends a transaction that cannot change anything, and so needs no session.
  absl::Status Rehearse(v1::TransactRequest request);

  // Reads all pages of a list, which are of one revision, and then calls `take` for each until it
  // returns an error. If the servers cannot give a later page, it starts again, until the timeout.
  // So `take` never sees a part of a list, and may be as slow as it likes.
  template <class Stub, class Request, class Response, class Take>
  absl::Status ForEachPage(Method<Stub, Request, Response> method, const Request& request,
                           const Take& take) {
    const auto turn = [](const Response& page, Request* next) {
      next->set_page_token(page.next_page_token());
      return !page.next_page_token().empty();
    };
    return ForEachPage(method, request, take, turn);
  }
  // `turn` makes the request for the page after the one that it is given, or returns false.
  template <class Stub, class Request, class Response, class Take, class Turn>
  absl::Status ForEachPage(Method<Stub, Request, Response> method, const Request& first,
                           const Take& take, const Turn& turn) {
    const Clock::time_point restart_until = Clock::now() + options_.timeout;
    Request request = first;
    std::vector<std::string> pages;  // They are serialized, which takes a fraction of the memory.
    Response page;
    for (bool has_more = true; has_more;) {
      const absl::Status read = Call(CallKind::kRead, method, request, &page);
      if (read.ok()) {
        pages.push_back(page.SerializeAsString());
        has_more = turn(page, &request);
      } else if (pages.empty() || refusal_.reason != "COMPACTED") {
        return read;
      } else if (Clock::now() < restart_until) {
        pages.clear();
        request = first;
      } else {
        return absl::FailedPreconditionError(
            "the tree changes too fast to read this list at one revision: try again, or raise "
            "--timeout (COMPACTED)");
      }
    }
    for (const std::string& bytes : pages) {
      CHECK(page.ParseFromString(bytes));
      PANDO_RETURN_IF_ERROR(take(page));
    }
    return absl::OkStatus();
  }

  // Gives an idle connection to another user. REQUIRES: `options` have the same endpoints and TLS.
  void Reuse(ConnectionOptions options) {
    options_ = std::move(options);
    newest_revision_ = 0;
    is_denied_session_ = false;
    StopClient();
  }
  // Returns the options for a connection to one member, which waits at most `timeout`.
  ConnectionOptions OptionsForMember(const std::string& address,
                                     std::chrono::milliseconds timeout) const;

  // Returns true if the current server says that it does not serve, so that what it reads may be
  // old. Asks it at most once a second.
  bool IsServerStale();
  // If the current server is stale, makes the next call look for a better one. This is meant for
  // long-lived connections.
  void LeaveStaleServer();
  // Makes `endpoint` the first of the endpoints, and the one that the next call tries.
  void MoveTo(const std::string& endpoint);

  // Opens a session unless there is one. If a limit on sessions refuses it, this still succeeds and
  // the writes are sent without a session, so that an operator can repair an application that has
  // used up its sessions.
  absl::Status OpenWriteSession(WriteSession::Use use);
  // Closes the session that this connection has opened, if there is one. Makes one attempt, and
  // leaves refusal() as it is. If that fails, the session expires.
  void CloseWriteSession();

  // Opens a session of the C++ client. Pass the errors of its calls through Failure.
  absl::StatusOr<std::unique_ptr<client::Session>> OpenSession(std::chrono::milliseconds timeout);
  // Closes `session` like Session::Close, but waits for a server, and fails if none answers.
  absl::Status CloseSession(client::Session* session) const;
  // Returns the client for calls that need no session. The object stays the same until StopClient.
  // Its reads see everything that this connection has seen so far.
  absl::StatusOr<client::internal::Sessionless*> Client();
  void StopClient() { client_ = nullptr; }
  // Starts a stream of Client, and waits until it has ended.
  absl::Status Follow(const std::function<void(client::internal::Sessionless*,
                                               client::internal::Sessionless::OnEnd)>& start);
  // Converts a status of the C++ client to the codes of exit_code.h. Leaves others as they are.
  absl::Status Failure(const absl::Status& status) const;

  // A Body uses these to fill in the header of its request, and to process that of its response.
  // PrepareRead keeps a consistency that the header has already.
  void Prepare(v1::RequestHeader* header) const;
  void PrepareRead(v1::RequestHeader* header);
  void OnResponseHeader(const v1::ResponseHeader& header);
  // Later reads see at least this revision.
  void Advance(int64_t revision) {
    options_.min_revision = std::max(options_.min_revision, revision);
  }
  // The Body of a stream calls this when the server has responded, so that the timeout restarts.
  void ResetTimeout();
  // The error with which a server refused the last Call; without a reason if none did.
  const ServerError& refusal() const { return refusal_; }
  // The error of the last attempt of the last Call, also if that was not a refusal.
  const ServerError& last_error() const { return last_error_; }
  // The newest revision that a response has had.
  int64_t newest_revision() const { return newest_revision_; }
  uint64_t cluster() const { return options_.cluster; }
  // Returns the options with the current cluster and the newest revision seen.
  const ConnectionOptions& options() const { return options_; }

 private:
  // Makes the attempts of a Call.
  absl::Status RepeatUntilDone(CallKind kind, const Body& body);
  // Sends the write of `body`, whose request has `header`.
  absl::Status CallInSession(CallKind kind, v1::RequestHeader* header, const Body& body);
  void AddSessionToken(grpc::ClientContext* context) const;
  // Finds a server, and returns options for the C++ client that begin with it.
  absl::StatusOr<client::Options> ClientOptions();
  // Returns the C++ client's options that do not depend on the server. REQUIRES: `material_` is
  // set.
  client::Options BaseOptions() const;
  // Runs `body` once on `server_`.
  grpc::Status Send(CallKind kind, const Body& body);
  // Gives the call its whole timeout, and makes the pauses start from the shortest again.
  void ResetTimeoutAndBackoff();
  // Returns a deadline that leaves time for the other servers if this one does not respond.
  Clock::time_point AttemptDeadline() const;
  void WarnIfReadIsStale();
  // Sets `server_` to a connected server. UNAVAILABLE: none was found within the timeout.
  absl::Status Connect();
  // Tries each endpoint once, and sets `server_` if one answers.
  void TryEndpoints();
  // Fails if waiting cannot help at any endpoint. UNAVAILABLE: every endpoint is the wrong kind of
  // port. FAILED_PRECONDITION: TLS prevents the connection.
  absl::Status CheckWaitingMayHelp() const;
  // Returns the error for a search that has timed out.
  absl::Status NoServerError(const std::string& cause = "") const;
  // Returns true if the server has refused the cluster id that the user typed (`last_error_`), but
  // is a successor of that ensemble, or is empty and configured for it. The call can then be sent
  // again.
  bool AcceptsServerOfTypedCluster();
  // Abandons the current server. The next attempt uses the next endpoint.
  void AbandonServer();
  // Waits if a whole round has failed. Returns false if the timeout has passed.
  bool Pause();
  Clock::time_point deadline() const { return alive_.load() + options_.timeout; }

  ConnectionOptions options_;  // cluster and min_revision are updated by OnResponseHeader
  client::internal::Endpoints endpoints_;
  std::optional<client::internal::Dialer> dialer_;  // from the first call on
  std::unique_ptr<Server> server_;                  // null: not connected
  absl::Status invalid_;  // what is wrong with the root; every call fails with it
  bool was_connected_ = false;
  // The current Call is a read whose consistency comes from `options_.stale`.
  bool follows_stale_option_ = false;
  bool owns_session_ = false;  // This connection has opened `options_.session`.
  // A limit on sessions has refused this connection a session.
  bool is_denied_session_ = false;
  std::set<std::string> successor_addresses_;  // These have answered for a successor.
  int64_t newest_revision_ = 0;
  std::optional<tls::Material> material_;  // as last read without an error
  ServerError refusal_;
  ServerError last_error_;
  std::atomic<Clock::time_point> alive_;
  std::chrono::milliseconds pause_{0};
  // Declared last, so that it is destroyed first: its callbacks may call Failure.
  std::unique_ptr<client::internal::Sessionless> client_;
};

}  // namespace pando::cli

#endif  // PANDO_CLIENTS_CLI_CONNECTION_CONNECTION_H_
