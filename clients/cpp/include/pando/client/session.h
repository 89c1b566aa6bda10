// Session: a session with its calls and watches, on one server at a time. docs/clients.md describes
// the guarantees.
//
// Threads. All methods are thread-safe. Callbacks run one at a time on the session's callback
// thread. One that blocks delays the later callbacks and Close, but no heartbeat and no report of a
// lost lock. A blocking call returns after the callbacks that precede its response, unless its
// timeout passes or one of them has run for a second. It fails with FAILED_PRECONDITION in a
// callback.
//
// Requests and responses are the messages of pando/v1. The session fills in the header of a
// request, and uses only `consistency` of the caller's.
#ifndef PANDO_CLIENTS_CPP_INCLUDE_PANDO_CLIENT_SESSION_H_
#define PANDO_CLIENTS_CPP_INCLUDE_PANDO_CLIENT_SESSION_H_

#include <chrono>
#include <cstdint>
#include <future>
#include <memory>
#include <optional>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "pando/client/error.h"
#include "pando/client/feed.h"
#include "pando/client/internal/unary.h"
#include "pando/client/node_options.h"
#include "pando/client/options.h"
#include "pando/client/watch.h"
#include "pando/v1/election.pb.h"
#include "pando/v1/tree.pb.h"

namespace pando::client {

class Discovery;
class Leadership;
class Leaderships;
class Lock;
class Observer;
class Registration;
class TreeCache;

// Called once, on the callback thread.
template <class Response>
using Callback = absl::AnyInvocable<void(absl::StatusOr<Response>)>;

// A subtree at one revision.
struct Subtree {
  std::vector<v1::WalkEntry> entries;  // a node before its children
  int64_t revision = 0;
};

// Calls wait while there is no server. After their timeout they fail with kTimeout; for a write,
// MaybeApplied then says whether it may have been sent. If a connection breaks, unanswered calls
// are sent to the next server, and are applied exactly once. Successive calls of one thread are
// applied in order.
class Session final {
 public:
  // Opens a session on the first endpoint that answers. kNoServer: none did within connect_timeout;
  // the message has the error of each endpoint. kUnauthenticated: a credential was refused.
  // kInvalidArgument: an option is invalid, or a file of credentials cannot be used.
  static absl::StatusOr<std::unique_ptr<Session>> Connect(Options options);

  ~Session();  // calls Close
  Session(const Session&) = delete;
  Session& operator=(const Session&) = delete;

  int64_t id() const;
  // The timeout that the servers granted.
  std::chrono::milliseconds timeout() const;
  // How long the session is certain to last if no server confirms it again; 0 once it has ended.
  std::chrono::milliseconds time_left() const;
  // Returns a feed of the session's events, starting with the latest. It ends with the session or,
  // with Options::reopen, when that is closed or no new one can be opened.
  std::shared_ptr<Feed<SessionEvent>> Events();
  // Ends the session and deletes its ephemeral nodes. Waits at most a second for the answer, and
  // not at all in a callback. Without a server, the session expires later. Also
  // closes the session's observers, registrations and caches, even after LOST.
  void Close();

  // --- The tree: blocking calls with a path ------------------------------------------------------

  // Creates a node, whose data is null without `data`. The response has its path, with the number
  // if it is sequential.
  absl::StatusOr<v1::CreateResponse> Create(std::string path, std::optional<std::string> data = {},
                                            const CreateOptions& options = {});
  // Reads a node's data and Stat, at a revision no older than any this session has seen.
  absl::StatusOr<v1::GetResponse> Get(std::string path, CallOptions options = {});
  // Returns whether the node exists. Test the value as well as ok().
  absl::StatusOr<bool> Exists(std::string path, CallOptions options = {});
  // Replaces a node's data.
  absl::StatusOr<v1::SetResponse> Set(std::string path, std::string data,
                                      const SetOptions& options = {});
  // Replaces a node's data, or creates it as a persistent node with its missing parents and the
  // default ACL, in one atomic request. The session must be allowed to read a node that exists.
  absl::StatusOr<v1::SetResponse> Put(std::string path, std::string data, CallOptions options = {});
  // Deletes a node.
  absl::StatusOr<v1::DeleteResponse> Delete(std::string path, const DeleteOptions& options = {});
  // Returns the names of all children of a node at one revision, in order.
  absl::StatusOr<std::vector<std::string>> Children(std::string path, CallOptions options = {});

  // --- The tree: blocking calls with a request ---------------------------------------------------

  // Creates a node. The response has its path, with the number if it is sequential.
  absl::StatusOr<v1::CreateResponse> Create(v1::CreateRequest request, CallOptions options = {});
  // Reads a node's data and Stat, at a revision no older than any this session has seen.
  absl::StatusOr<v1::GetResponse> Get(v1::GetRequest request, CallOptions options = {});
  // Replaces a node's data.
  absl::StatusOr<v1::SetResponse> Set(v1::SetRequest request, CallOptions options = {});
  // Deletes a node.
  absl::StatusOr<v1::DeleteResponse> Delete(v1::DeleteRequest request, CallOptions options = {});
  // Reads a page of a node's children.
  absl::StatusOr<v1::ListResponse> List(v1::ListRequest request, CallOptions options = {});
  // Reads all children of a node at one revision, in the order of their names. The timeout applies
  // to each page, and limits how long the list is begun again if the servers forget that revision.
  absl::StatusOr<std::vector<v1::ListEntry>> Children(v1::ListRequest request,
                                                      CallOptions options = {});
  absl::StatusOr<v1::GetAclResponse> GetAcl(v1::GetAclRequest request, CallOptions options = {});
  absl::StatusOr<v1::SetAclResponse> SetAcl(v1::SetAclRequest request, CallOptions options = {});
  // Runs a transaction: then_operations if all compares are true, else else_operations. If one
  // operation fails, none is applied. kCompareFailed: the guard of a lock is false, and there are
  // no else_operations. Any other false compare is reported in the response. kResponseLost: the
  // transaction was applied, but the connection broke, and its reads were too large to be kept.
  absl::StatusOr<v1::TransactResponse> Transact(v1::TransactRequest request,
                                                CallOptions options = {});
  // The same, but fails with kCompareFailed if a compare is false. The else_operations have then
  // been applied.
  absl::StatusOr<v1::TransactResponse> TransactOrFail(v1::TransactRequest request,
                                                      CallOptions options = {});
  // Later reads see every write committed before this call, on any server.
  absl::StatusOr<v1::SyncResponse> Sync(CallOptions options = {});
  // Reads a subtree.
  absl::StatusOr<Subtree> Walk(v1::WalkRequest request, CallOptions options = {});

  // --- The tree: asynchronous calls, sent in the order in which they are made --------------------

  void AsyncCreate(v1::CreateRequest request, Callback<v1::CreateResponse> done,
                   CallOptions options = {});
  void AsyncGet(v1::GetRequest request, Callback<v1::GetResponse> done, CallOptions options = {});
  void AsyncSet(v1::SetRequest request, Callback<v1::SetResponse> done, CallOptions options = {});
  void AsyncPut(std::string path, std::string data, Callback<v1::SetResponse> done,
                CallOptions options = {});
  void AsyncDelete(v1::DeleteRequest request, Callback<v1::DeleteResponse> done,
                   CallOptions options = {});
  void AsyncList(v1::ListRequest request, Callback<v1::ListResponse> done,
                 CallOptions options = {});
  void AsyncGetAcl(v1::GetAclRequest request, Callback<v1::GetAclResponse> done,
                   CallOptions options = {});
  void AsyncSetAcl(v1::SetAclRequest request, Callback<v1::SetAclResponse> done,
                   CallOptions options = {});
  void AsyncTransact(v1::TransactRequest request, Callback<v1::TransactResponse> done,
                     CallOptions options = {});
  void AsyncSync(Callback<v1::SyncResponse> done, CallOptions options = {});
  void AsyncWalk(v1::WalkRequest request, Callback<Subtree> done, CallOptions options = {});

  // --- Watches -----------------------------------------------------------------------------------

  // Watches for changes from now on, from start_revision, or with send_initial from the state in
  // Watch::initial. An event is available in the watch before any call of this session returns data
  // that includes the change. kInvalidArgument: a target has `once` set; close the watch instead.
  absl::StatusOr<std::unique_ptr<client::Watch>> Watch(std::vector<v1::WatchTarget> targets,
                                                       WatchOptions options = {});
  void AsyncWatch(std::vector<v1::WatchTarget> targets,
                  Callback<std::unique_ptr<client::Watch>> done, WatchOptions options = {});

  // --- Locks and elections: lock.h, observer.h ---------------------------------------------------

  // Waits for the lock at the node `path`, and returns it. Each call has its own place in the
  // queue: two threads exclude each other, and a lock is not reentrant. After any error the place
  // is given up. kTimeout, with IsLockBusy: others still held the lock when options.timeout had
  // passed. kNoServer: the time has passed, and no server has answered. kClosed: options.stop was
  // requested. kOverloaded: 500 calls of this session wait already.
  absl::StatusOr<std::unique_ptr<client::Lock>> Lock(std::string path, LockMode mode = {},
                                                     WaitOptions options = {});
  // Joins the election at the node `path`, and returns once elected. Errors are those of Lock.
  absl::StatusOr<std::unique_ptr<Leadership>> Campaign(std::string path, WaitOptions options = {});
  // Returns a candidate that joins the election again and again, also after a lost session.
  client::Leaderships Leaderships(std::string path, std::string data = "");
  // Returns the leader of an election; nullopt if it has none.
  absl::StatusOr<std::optional<v1::ElectionLeader>> Leader(std::string path,
                                                           CallOptions options = {});
  // Follows the leader of an election.
  absl::StatusOr<std::unique_ptr<Observer>> Observe(std::string path, CallOptions options = {});

  // --- Registrations and caches: registration.h, discovery.h, tree_cache.h -----------------------
  // Like an observer, they outlive a lost session: they continue on its successor, a session with
  // the same options that they share.

  // Creates an ephemeral node, with its parents, and keeps it there. kNodeExists: it is taken.
  absl::StatusOr<std::unique_ptr<Registration>> Register(std::string path, std::string data = "",
                                                         CallOptions options = {});
  // The same, but waits while the path is taken, as it is after a crash until the old session has
  // expired. kTimeout, kClosed: `options` have ended the wait, which leaves nothing behind.
  absl::StatusOr<std::unique_ptr<Registration>> RegisterWhenFree(
      std::string path, std::string data = "", const RegisterOptions& options = {});
  // Follows the children of `path`, which need not exist.
  absl::StatusOr<std::unique_ptr<Discovery>> Discover(std::string path, CallOptions options = {});
  // Returns a copy of the subtree at `path`, which need not exist.
  absl::StatusOr<std::unique_ptr<TreeCache>> Cache(std::string path, CallOptions options = {});

  // --- Other services ----------------------------------------------------------------------------

  // Makes a unary call on the session's server, with the session's id and credentials. Retries it
  // until a server answers, so it is only for idempotent rpcs, such as all those outside
  // TreeService. At most 500 calls to Lock and Campaign can wait; others fail with kOverloaded.
  //
  //   session->Call(&v1::LockService::Stub::PrepareAsyncDescribe, request)
  template <class Stub, class Request, class Response>
  absl::StatusOr<Response> Call(internal::UnaryMethod<Stub, Request, Response> method,
                                Request request, CallOptions options = {}) {
    return Await<Response>([&](Callback<Response> done) {
      AsyncCall(method, std::move(request), std::move(done), options);
    });
  }
  template <class Stub, class Request, class Response>
  void AsyncCall(internal::UnaryMethod<Stub, Request, Response> method, Request request,
                 Callback<Response> done, CallOptions options = {}) {
    auto call = std::make_shared<internal::UnaryCallOf<Stub, Request, Response>>(
        method, std::move(request));
    Run(
        call,
        [call, done = std::move(done)](absl::Status status) mutable {
          if (status.ok()) {
            done(std::move(call->response()));
          } else {
            done(std::move(status));
          }
        },
        options);
  }

  const Options& options() const;

 private:
  Session(std::shared_ptr<Core> core, std::thread thread);

  void Run(std::shared_ptr<internal::UnaryCall> call, absl::AnyInvocable<void(absl::Status)> done,
           CallOptions options);
  // Returns an error in a callback.
  absl::Status MayBlock() const;
  // Runs `call`, which begins a call and waits for it. Its result bypasses the callback thread.
  void Block(absl::AnyInvocable<void()> call);

  // Calls `begin` with a callback, and waits for its result.
  template <class Response, class Begin>
  absl::StatusOr<Response> Await(Begin begin) {
    if (absl::Status status = MayBlock(); !status.ok()) return status;
    std::promise<absl::StatusOr<Response>> promise;
    std::future<absl::StatusOr<Response>> future = promise.get_future();
    Block([&] {
      begin([promise = std::move(promise)](absl::StatusOr<Response> response) mutable {
        promise.set_value(std::move(response));
      });
      future.wait();
    });
    return future.get();
  }

  const std::shared_ptr<Core> core_;
  std::thread thread_;
};

}  // namespace pando::client

#endif  // PANDO_CLIENTS_CPP_INCLUDE_PANDO_CLIENT_SESSION_H_
