// Backend: calls the ensemble on behalf of the console's callers. Thread-safe.
//
// The connections are shared and have no credentials. Each call carries those of its caller, and
// asks the server to ignore the identities of the connection itself: the console's address and
// certificate. A read sees all that earlier calls have seen, whichever server answers it.
#ifndef PANDO_CLIENTS_CLI_CONSOLE_BACKEND_H_
#define PANDO_CLIENTS_CLI_CONSOLE_BACKEND_H_

#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <semaphore>
#include <string>
#include <utility>
#include <vector>

#include "base/mutex.h"
#include "cli/connection/connection.h"
#include "cli/connection/server_error.h"

namespace pando::cli::console {

struct Caller {
  std::vector<std::string> credentials;  // SCHEME:CREDENTIAL each
  int64_t min_revision = 0;
  bool linearizable = false;
  // Backend sets this when a server that does not serve has answered a read.
  mutable bool has_stale_read = false;
};

// nullopt: success. An error always has a reason.
using Failure = std::optional<ServerError>;

template <class Stub, class In, class Out>
using Method = grpc::Status (Stub::*)(grpc::ClientContext*, const In&, Out*);

class Backend {
 public:
  // Ignores the credentials in `options`. `share_identity`: callers get the connection's, too.
  Backend(ConnectionOptions options, bool share_identity);

  template <class Stub, class In, class Out>
  Failure Read(const Caller& caller, Method<Stub, In, Out> method, In request, Out* response) {
    PrepareRead(caller, request.mutable_header());
    return Unary(CallKind::kRead, caller, method, request, response);
  }

  // Is not repeated if its response is lost. The error then has the metadata maybe_applied.
  template <class Stub, class In, class Out>
  Failure Write(const Caller& caller, Method<Stub, In, Out> method, In request, Out* response) {
    request.mutable_header()->set_cluster_id(cluster_);
    return Unary(CallKind::kWrite, caller, method, request, response);
  }

  // As Connection::Call.
  Failure Call(CallKind kind, const Caller& caller, const Connection::Body& body);
  // Runs `body` once on the server at `endpoint`, for at most a second. Returns true if it
  // succeeds.
  bool CallMember(const std::string& endpoint, const Caller& caller, const Connection::Body& body);

  // Runs a function of the command line on a new connection with the caller's identities.
  // Such work holds whole subtrees, so it waits while kRunsMax others run.
  Failure Run(const Caller& caller, const std::function<absl::Status(Connection*)>& work);

  // Returns "" if the console serves the whole tree.
  const std::string& root() const { return root_; }

  // For bodies.
  void PrepareRead(const Caller& caller, v1::RequestHeader* header) const;
  void OnResponseHeader(const v1::ResponseHeader& header);
  // For a body that uses a context of its own.
  void Identify(const Caller& caller, grpc::ClientContext* context) const;

 private:
  static constexpr int kRunsMax = 4;

  template <class Stub, class In, class Out>
  Failure Unary(CallKind kind, const Caller& caller, Method<Stub, In, Out> method,
                const In& request, Out* response) {
    return Call(kind, caller, [&](const Server& server, grpc::ClientContext* context) {
      const grpc::Status status = (Stub(server.channel).*method)(context, request, response);
      if (status.ok()) OnResponseHeader(response->header());
      return status;
    });
  }

  Failure CallOn(Connection* connection, CallKind kind, const Caller& caller,
                 const Connection::Body& body) const;
  void FollowRestore(const ServerError& error);
  std::unique_ptr<Connection> Borrow();
  void GiveBack(std::unique_ptr<Connection> connection);

  ConnectionOptions options_;
  std::string root_;  // empty: none
  const bool share_identity_;
  std::atomic<uint64_t> cluster_;
  std::atomic<int64_t> revision_;  // the newest that a response has had
  std::counting_semaphore<kRunsMax> runs_{kRunsMax};
  base::Mutex mutex_;
  std::vector<std::unique_ptr<Connection>> idle_ PANDO_GUARDED_BY(mutex_);
  std::map<std::string, std::shared_ptr<const Server>> members_ PANDO_GUARDED_BY(mutex_);
};

}  // namespace pando::cli::console

#endif  // PANDO_CLIENTS_CLI_CONSOLE_BACKEND_H_
