// Core: the state of a session: connecting, attached to one server at a time, or lost.
//
//   connect ──► CONNECTED ──► SUSPENDED ──► RECONNECTED ──► …
//                                 └─ the lease expired, or a server says so ─► LOST
//
// Without a session, it is only the failover from one server to the next.
//
// Used by the session's thread only, except for the section marked thread-safe.
#ifndef PANDO_CLIENTS_CPP_SRC_CORE_H_
#define PANDO_CLIENTS_CPP_SRC_CORE_H_

#include <atomic>
#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <stop_token>
#include <string>
#include <thread>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "backlog.h"
#include "lease.h"
#include "link.h"
#include "loop.h"
#include "operation.h"
#include "own_holds.h"
#include "pando/client/acl.h"
#include "pando/client/options.h"
#include "repeated_call.h"
#include "search.h"
#include "session_events.h"
#include "silence_limit.h"
#include "subscription.h"
#include "succession.h"
#include "threads.h"
#include "watches.h"

namespace pando::client {

class Core final : public std::enable_shared_from_this<Core> {
 public:
  using Done = std::function<void(absl::Status)>;

  enum class Kind { kSession, kSessionless };

  // REQUIRES: `options` are valid.
  explicit Core(Options options, Kind kind = Kind::kSession);

  // --- Thread-safe ------------------------------------------------------------------------------

  // Starts to connect on the returned thread, which runs until Stop. `opened` is called on it with
  // OK once there is a session, else with the reason.
  std::thread Start(absl::AnyInvocable<void(absl::Status)> opened);
  // Closes the session on its server, then calls `over`. Without a server, the session expires
  // there.
  void Close(Loop::Task over);
  // REQUIRES: the session has ended.
  void Stop() { loop_->Stop(); }
  bool IsCurrent() const { return threads_->IsCurrent(); }
  Worker& callbacks() { return threads_->callbacks; }
  // Returns true in a forked process, which has none of the session's threads.
  bool is_inherited() const;
  // Returns an error on any of the session's threads, and in a forked process.
  absl::Status MayBlock() const;
  // Runs `begin` on the session's thread, and waits for the result that it is to report. kClosed:
  // the thread has ended.
  absl::Status Await(std::chrono::milliseconds timeout, absl::AnyInvocable<void(Done)> begin,
                     const std::stop_token& stop = {});

  const Options& options() const { return options_; }
  int64_t id() const { return lease_.id(); }
  std::chrono::milliseconds timeout() const { return lease_.timeout(); }
  std::chrono::milliseconds time_left() const;
  bool has_ended() const { return has_ended_; }
  // True from a suspension, or a stall of the stream of the watches, until the watches have the
  // events that they missed, and once the session may have ended.
  bool is_behind() const { return is_behind_ || time_left().count() == 0; }
  // The result of all calls after the end. REQUIRES: has_ended().
  const absl::Status& end() const { return end_; }
  const Acl& default_acl() const { return default_acl_; }
  // Returns the timeout of a call: `said`, or the default.
  std::chrono::milliseconds TimeoutOf(std::optional<std::chrono::milliseconds> said) const;
  SessionEvents& events() { return events_; }

  void Submit(std::shared_ptr<Operation> operation);
  void Run(std::shared_ptr<RepeatedCall> call);
  // Runs `then` after `pause`, or as soon as the session has ended.
  void After(std::chrono::milliseconds pause, Loop::Task then);
  void Post(Loop::Task task);
  void Unwatch(std::shared_ptr<Subscription> watch);
  void Resume(std::shared_ptr<Subscription> watch);

  // --- For the session's thread -----------------------------------------------------------------

  Lease& lease() { return lease_; }
  // How often it has loaded the identities after a denial, whatever the outcome was.
  int64_t renewals_count() const { return renewals_count_; }
  Succession& succession() { return succession_; }
  OwnHolds& own_holds() { return own_holds_; }
  int64_t NewClaimId() { return ++last_claim_id_; }
  // Null while the session has no server.
  Link* link() { return link_; }
  void Log(absl::LogSeverity severity, const std::string& text);
  // Returns why the session has no server, or "" if it has one.
  std::string Problem();
  // Opens another session on this thread, in the same ensemble or one restored from it. `opened` is
  // as for Start.
  std::shared_ptr<Core> OpenSuccessor(absl::AnyInvocable<void(absl::Status)> opened);

 private:
  // `original`: null for the first session.
  Core(Options options, Kind kind, Core* original);

  void Open();
  void Connect(std::chrono::milliseconds pause = {},
               Search::Using credentials = Search::Using::kNewCredentials);
  // Ends Session::Connect if the credentials are unusable, and otherwise fails only the attempt.
  void OnLoadFailed(const absl::Status& why);
  // Logs why the credentials could not be loaded, unless that has just been logged.
  void LogLoad(const absl::Status& status);
  // Loads the identities again, and reconnects if they have changed and the server accepts them.
  void OnDenied();
  // Leaves the server for `address`, without events. Returns false if that would do harm now.
  bool Move(const internal::Address& address);
  // Turns to an ensemble that was restored from the predecessor's, unless the program named one.
  void FollowRestore();
  // Opens the session on the new server, or moves it there.
  void Enter();
  // Without a session: checks the server's cluster, and the credentials.
  void Greet();
  // Without a session: limit the time to find a useful server, while there is something to do.
  void BeginWork();
  void Stall(const absl::Status& why, bool was_useful);
  void OpenSession();
  void Attach();
  void Attached();
  // Clears is_behind_ once the watches have all events that the session knows of.
  void AwaitWatches();
  // `why` is OK for a Move.
  void Ended(const absl::Status& why);
  // Returns `why` with the dates of the client's certificate if those may have caused it. A server
  // refuses such a certificate by closing the connection, and gives no reason.
  absl::Status WithValidity(const absl::Status& why) const;
  void OnLeaseExpired();
  void BeginClose();
  void SendClose();
  void Finish(const absl::Status& why);
  // Cancels Open or Close.
  void CancelCall();

  void Emit(SessionEvent event, const std::string& detail);
  void Take(const std::shared_ptr<Operation>& operation);
  bool is_idle() const { return backlog_.empty() && calls_.empty(); }
  bool is_open() const { return opened_ == nullptr; }

  const Options options_;
  const Kind kind_;
  const int forks_;
  const Acl default_acl_;
  Core* const original_;                    // the first session; it exists while the loop runs
  const std::shared_ptr<Threads> threads_;  // must outlive the members with timers
  Loop* const loop_;
  SessionEvents events_;
  Backlog backlog_;
  Watches watches_;
  SilenceLimit pipeline_silence_;  // outlives the links, because reaching it ends one
  Search search_;
  Lease lease_;
  Succession succession_;
  OwnHolds own_holds_;
  int64_t last_claim_id_ = 0;
  std::set<std::shared_ptr<RepeatedCall>> calls_;
  int waiting_calls_count_ = 0;
  absl::AnyInvocable<void(absl::Status)> opened_;  // null: it was called
  std::vector<Loop::Task> over_;                   // callbacks of Close
  std::shared_ptr<Link> attempt_;                  // the newest link
  Link* link_ = nullptr;                           // the link in use; null: none
  Loop::Clock::time_point attached_;
  std::string certificate_;           // the client's, in the newest attempt; empty if it had none
  absl::Status last_load_;            // how the last load of the credentials has ended
  RepeatedCall::Cancel cancel_call_;  // cancels a call to connect or to close; null: there is none
  Loop::Timer silence_;               // limits the time to attach, or to close
  // Without a session: since when no server has been useful, and the last error of one.
  Loop::Clock::time_point stalled_since_;
  absl::Status refusal_;
  int64_t renewals_count_ = 0;
  bool closing_ = false;
  bool is_connected_ = false;  // stays true during a Move
  std::atomic<bool> is_behind_{false};
  std::atomic<bool> has_ended_{false};
  absl::Status end_;  // result of all later calls; OK: the session has not ended
};

}  // namespace pando::client

#endif  // PANDO_CLIENTS_CPP_SRC_CORE_H_
