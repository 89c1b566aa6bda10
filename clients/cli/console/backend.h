// Backend: calls the ensemble on behalf of the console's callers. Thread-safe.
//
// A connection serves one caller at a time. Each call carries the credentials of that caller, and
// asks the server to ignore the identities of the connection itself: the console's address and
// certificate. ConsoleOptions has the exceptions. A read sees every write that was acknowledged
// before it began, or fails.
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
#include "cli/console/console.h"

namespace pando::cli::console {

struct Caller {
  std::vector<std::string> credentials;  // SCHEME:CREDENTIAL each
  int64_t min_revision = 0;
  // True for a question about a server itself, which that server can answer without a leader.
  bool needs_no_leader = false;
};

// nullopt: success. An error always has a reason.
using Failure = std::optional<ServerError>;

template <class Stub, class In, class Out>
using Method = grpc::Status (Stub::*)(grpc::ClientContext*, const In&, Out*);

class Backend {
 public:
  using Work = std::function<absl::Status(Connection*)>;

  explicit Backend(const ConsoleOptions& console);

  template <class Stub, class In, class Out>
  Failure Read(const Caller& caller, Method<Stub, In, Out> method, In request, Out* response) {
    return Use(CallKind::kRead, caller, [&](Connection* connection) {
      return connection->Call(CallKind::kRead, method, request, response);
    });
  }

  // A write to the tree has a session of its own. If its outcome stays unknown, the error has the
  // metadata maybe_applied.
  template <class Stub, class In, class Out>
  Failure Write(const Caller& caller, Method<Stub, In, Out> method, In request, Out* response) {
    return Use(CallKind::kWrite, caller, [&](Connection* connection) {
      return connection->Call(CallKind::kWrite, method, request, response);
    });
  }

  // Runs `work` on a connection for the caller. If it fails, its last call must have failed.
  Failure Use(CallKind kind, const Caller& caller, const Work& work);

  // Asks one member once, without waiting for it to come back: the page asks every second.
  absl::Status AskMember(ConnectionOptions options, v1::StatusResponse* response);

  // Runs a function of the command line on a new connection with the caller's identities.
  // Such work holds whole subtrees, so it waits while kRunsMax others run.
  Failure Run(const Caller& caller, const Work& work);

  // Returns "" if the console serves the whole tree.
  const std::string& root() const { return options_.root; }

  const ConnectionOptions& options() const { return options_; }

 private:
  static constexpr int kRunsMax = 4;

  ConnectionOptions OptionsFor(const Caller& caller) const;
  static Failure FailureOf(const absl::Status& outcome, const Connection& connection);
  void FollowRestore(const ServerError& error);
  std::unique_ptr<Connection> Borrow(ConnectionOptions options);
  void GiveBack(std::unique_ptr<Connection> connection);

  ConnectionOptions options_;
  const bool share_identity_;
  const bool personal_;
  std::atomic<uint64_t> cluster_;
  std::counting_semaphore<kRunsMax> runs_{kRunsMax};
  base::Mutex mutex_;
  // The keys are their endpoints: all servers, or one member.
  std::map<std::vector<std::string>, std::vector<std::unique_ptr<Connection>>> idle_
      PANDO_GUARDED_BY(mutex_);
};

}  // namespace pando::cli::console

#endif  // PANDO_CLIENTS_CLI_CONSOLE_BACKEND_H_
