#include "core.h"

#include <pthread.h>

#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "errors.h"
#include "outcome.h"
#include "pando/v1/session.grpc.pb.h"
#include "pem.h"
#include "tries.h"
#include "utf8.h"

namespace pando::client {
namespace {

using std::chrono::milliseconds;

// After a link that lasted this long, the next attempts start without a pause.
constexpr milliseconds kLinkGood{1'000};
constexpr milliseconds kCloseTimeout{1'000};
// A server accepts 1,000 streams a connection. Calls beyond that would block until one of these is
// answered, including the Unlock that they wait for.
constexpr int kWaitingCallsMax = 500;

// Returns how many forks lie between this process and the first that has asked. That is cheaper to
// ask for each request than the id of the process.
int CountForks() {
  static std::atomic<int> forks{0};
  [[maybe_unused]] static const int kRegistered = pthread_atfork(nullptr, nullptr, [] { ++forks; });
  return forks;
}

}  // namespace

Core::Core(Options options, Kind kind) : Core(std::move(options), kind, nullptr) {}

Core::Core(Options options, Kind kind, Core* original)
    : options_(std::move(options)),
      kind_(kind),
      forks_(CountForks()),
      default_acl_(ParseAcl(options_.default_acl).value_or(Acl())),
      original_(original != nullptr ? original : this),
      threads_(original != nullptr ? original->threads_
                                   : std::make_shared<Threads>(options_, kind == Kind::kSession)),
      loop_(&threads_->loop),
      backlog_(kind == Kind::kSession ? Backlog::kUnansweredMax
                                      : Backlog::kSessionlessUnansweredMax),
      watches_([this] {
        if (link_ != nullptr) link_->Release();
      }),
      search_(threads_.get(), options_.ordered_endpoints),
      lease_(loop_, options_, [this] { OnLeaseExpired(); }),
      succession_(this, loop_),
      own_holds_(loop_,
                 [this](const std::string& text) { Log(absl::LogSeverity::kWarning, text); }) {}

// --- Thread-safe ---------------------------------------------------------------------------------

std::thread Core::Start(absl::AnyInvocable<void(absl::Status)> opened) {
  opened_ = std::move(opened);
  Post([this] { Open(); });
  // The thread keeps the core alive, even if it is detached.
  return std::thread([self = shared_from_this()] {
    pthread_setname_np(pthread_self(), "pando-session");
    self->threads_->Run();
  });
}

void Core::Close(Loop::Task over) {
  Post([this, over = std::move(over)]() mutable {
    succession_.Close([self = shared_from_this(), over = std::move(over)]() mutable {
      if (self->has_ended()) return over();
      self->over_.push_back(std::move(over));
      self->BeginClose();
    });
  });
}

bool Core::is_inherited() const { return forks_ != CountForks(); }

absl::Status Core::MayBlock() const {
  if (is_inherited()) return Lost("a forked process cannot use the session of its parent");
  if (!IsCurrent()) return absl::OkStatus();
  return absl::FailedPreconditionError(
      "a blocking call in a callback of its session would never end; use its asynchronous form");
}

absl::Status Core::Await(milliseconds timeout, absl::AnyInvocable<void(Done)> begin,
                         const std::stop_token& stop) {
  if (absl::Status status = MayBlock(); !status.ok()) return status;
  const auto result = std::make_shared<Outcome>();
  // Runs its deleter when the last callback is dropped, as a stopped loop does with its tasks.
  std::shared_ptr<void> dropped(nullptr, [result](void*) { result->Set(Closed()); });
  Post([result, dropped = std::move(dropped), begin = std::move(begin)]() mutable {
    begin([result, dropped](const absl::Status& status) { result->Set(status); });
  });
  return result->Wait(timeout, stop);
}

milliseconds Core::time_left() const {
  return has_ended() || is_inherited() ? milliseconds(0) : lease_.time_left();
}

void Core::Post(Loop::Task task) {
  if (is_inherited()) return;
  loop_->Post([self = shared_from_this(), task = std::move(task)]() mutable { task(); });
}

void Core::Submit(std::shared_ptr<Operation> operation) {
  Post([this, operation = std::move(operation)] { Take(operation); });
}

void Core::Run(std::shared_ptr<RepeatedCall> call) {
  Post([this, call = std::move(call)] {
    call->Begin(loop_, [this, call = call.get()] {
      if (call->waits()) --waiting_calls_count_;
      calls_.erase(call->shared_from_this());
    });
    BeginWork();
    calls_.insert(call);
    if (call->waits()) ++waiting_calls_count_;
    if (!end_.ok()) {
      call->End(end_);
    } else if (waiting_calls_count_ > kWaitingCallsMax) {
      call->End(MakeError(
          Reason::kOverloaded, absl::StatusCode::kResourceExhausted,
          absl::StrCat(kWaitingCallsMax, " calls of this session wait for locks or elections"),
          {{"retriable", "true"}}));
    } else if (link_ != nullptr) {
      call->Linked(link_);
    }
  });
}

void Core::After(milliseconds pause, Loop::Task then) {
  // A call without attempts ends with its timeout, or with the session.
  Run(std::make_shared<RepeatedCall>(
      pause, [](Link*, Loop::Clock::time_point, const Tried&) { return RepeatedCall::Cancel(); },
      [then = std::move(then)](const absl::Status&) mutable { then(); }));
}

void Core::Unwatch(std::shared_ptr<Subscription> watch) {
  Post([this, watch = std::move(watch)] { watches_.Close(watch); });
}

void Core::Resume(std::shared_ptr<Subscription> watch) {
  Post([this, watch = std::move(watch)] { watches_.Resume(watch); });
}

// --- Connecting and closing ----------------------------------------------------------------------

std::shared_ptr<Core> Core::OpenSuccessor(absl::AnyInvocable<void(absl::Status)> opened) {
  std::shared_ptr<Core> successor(new Core(options_, kind_, original_));
  successor->opened_ = std::move(opened);
  successor->lease_.Adopt(lease_.cluster_id(), lease_.revision());
  successor->Open();
  return successor;
}

void Core::Open() {
  stalled_since_ = Loop::Clock::now();
  lease_.Renew(stalled_since_, options_.connect_timeout);
  Connect();
}

void Core::Connect(milliseconds pause, Search::Using credentials) {
  const milliseconds timeout =
      std::min(options_.attempt_timeout * search_.endpoints().timeout_factor(),
               std::max(options_.attempt_timeout, lease_.time_left()));
  const auto dialed = [this, timeout](const internal::Dialer::Dialed& channel,
                                      const Search::Credentials& used) {
    certificate_ = used.certificate;
    LogLoad(used.status);
    if (!used.status.ok()) return OnLoadFailed(used.status);
    lease_.set_identities(used.identities);
    if (!channel.ok()) return Ended(channel.status());
    attempt_ = std::make_shared<Link>(
        *channel, loop_, &lease_, &backlog_, &watches_, &pipeline_silence_,
        Link::Handlers{.attached = [this] { Attached(); },
                       .ended = [this](const absl::Status& why) { Ended(why); },
                       .denied = [this] { OnDenied(); },
                       .stalled =
                           [this] {
                             if (!is_behind_.exchange(true)) AwaitWatches();
                           }});
    silence_ = loop_->After(timeout, [this, timeout] { attempt_->Fail(Silent(timeout)); });
    Enter();
  };
  search_.Dial(pause, timeout, credentials, dialed);
}

void Core::OnLoadFailed(const absl::Status& why) {
  // Later on, unusable credentials may be a renewal that is only half written.
  const bool is_first_connect = original_ == this && !is_open();
  Ended(is_first_connect ? why : NoServer(std::string(why.message())));
}

void Core::LogLoad(const absl::Status& status) {
  if (std::exchange(last_load_, status).message() == status.message() || status.ok()) return;
  Log(absl::LogSeverity::kWarning, std::string(status.message()));
}

void Core::OnDenied() {
  if (!options_.load_identities || link_ == nullptr) return;
  const auto reloaded = [this](const Search::Credentials& loaded) {
    ++renewals_count_;
    LogLoad(loaded.status);
    if (!loaded.status.ok() || loaded.identities == lease_.identities() || closing_) return;
    Log(absl::LogSeverity::kInfo, "the identities have changed: reconnecting with the new ones");
    link_->Fail(absl::OkStatus());
  };
  search_.Reload(link_->channel(), lease_.identities(), reloaded);
}

std::string Core::Problem() { return link_ != nullptr ? "" : search_.endpoints().Failures(); }

bool Core::Move(const internal::Address& address) {
  const auto is_queued = [](const auto& call) { return call->is_queued(); };
  if (closing_ || std::any_of(calls_.begin(), calls_.end(), is_queued)) return false;
  search_.endpoints().MoveTo(address);
  link_->Fail(absl::OkStatus());
  return true;
}

void Core::FollowRestore() {
  const uint64_t restored = search_.endpoints().RestoredClusterId();
  if (restored == 0 || original_ == this || lease_.id() != 0 || options_.cluster_id != 0) return;
  Log(absl::LogSeverity::kWarning,
      absl::StrCat("the ensemble was restored from a backup: following cluster ",
                   absl::Hex(restored, absl::kZeroPad16)));
  lease_.Adopt(restored, /*revision=*/0);
  search_.endpoints().ResetBackoff();
}

void Core::Enter() {
  if (kind_ == Kind::kSessionless) {
    Greet();
  } else if (lease_.id() == 0) {
    OpenSession();
  } else {
    Attach();
  }
}

std::chrono::milliseconds Core::TimeoutOf(std::optional<std::chrono::milliseconds> said) const {
  return std::min(said.value_or(options_.operation_timeout), kTimeoutMax);
}

void Core::OpenSession() {
  v1::OpenRequest request;
  request.set_timeout_ms(options_.session_timeout.count());
  using OpenCall =
      internal::UnaryCallOf<v1::SessionService::Stub, v1::OpenRequest, v1::OpenResponse>;
  const auto call =
      std::make_shared<OpenCall>(&v1::SessionService::Stub::PrepareAsyncOpen, request);
  cancel_call_ = TryUnary(call, /*linearizable=*/false, attempt_.get(), std::nullopt,
                          [this, call](absl::Status status) {
                            cancel_call_ = nullptr;
                            if (!status.ok()) return attempt_->Fail(std::move(status));
                            lease_.Opened(call->response());
                            Attach();
                          });
}

void Core::Greet() {
  using WhoAmICall =
      internal::UnaryCallOf<v1::TreeService::Stub, v1::WhoAmIRequest, v1::WhoAmIResponse>;
  cancel_call_ = TryUnary(
      std::make_shared<WhoAmICall>(&v1::TreeService::Stub::PrepareAsyncWhoAmI, v1::WhoAmIRequest()),
      /*linearizable=*/false, attempt_.get(), std::nullopt, [this](absl::Status status) {
        cancel_call_ = nullptr;
        if (!status.ok()) return attempt_->Fail(std::move(status));
        Attached();
      });
}

void Core::BeginWork() {
  if (kind_ == Kind::kSession || !is_idle() || has_ended()) return;
  stalled_since_ = Loop::Clock::now();
  refusal_ = absl::OkStatus();
  if (link_ == nullptr) lease_.Renew(stalled_since_, options_.connect_timeout);
}

void Core::Stall(const absl::Status& why, bool was_useful) {
  if (is_idle()) return lease_.End();
  if (was_useful) {
    stalled_since_ = Loop::Clock::now();
    refusal_ = absl::OkStatus();
  }
  if (ReasonOf(why) != Reason::kNoServer) refusal_ = why;
  lease_.Renew(stalled_since_, options_.connect_timeout);
}

void Core::Attach() {
  attached_ = Loop::Clock::now();
  attempt_->Attach();
}

void Core::Attached() {
  silence_.Cancel();
  search_.endpoints().ResetTimeout();
  if (kind_ == Kind::kSession) {
    // From the time of the request: the server's lease starts later.
    lease_.Renew(attached_, lease_.timeout());
  } else {
    lease_.End();
  }
  backlog_.Rewind();
  attached_ = Loop::Clock::now();
  link_ = attempt_.get();
  const std::string where = " to " + search_.endpoints().current().Text();
  if (std::exchange(is_connected_, true)) {
    Log(absl::LogSeverity::kInfo, "moved" + where);
  } else {
    if (original_ != this && options_.reopen) original_->succession_.Publish(shared_from_this());
    Emit(is_open() ? SessionEvent::kReconnected : SessionEvent::kConnected, where);
  }
  if (opened_) std::exchange(opened_, nullptr)(absl::OkStatus());
  if (kind_ == Kind::kSession && !options_.ordered_endpoints) {
    search_.SeekPreferred(lease_.timeout(), lease_.cluster_id(),
                          [this](const internal::Address& address) { return Move(address); });
  }
  if (closing_) SendClose();
  link_->Serve();
  if (is_behind_) AwaitWatches();
  for (const auto& call : std::set(calls_)) call->Linked(link_);
}

void Core::AwaitWatches() {
  v1::ResponseHeader known;
  known.set_revision(lease_.revision());
  link_->Hold(known, [this] { is_behind_ = false; });
}

void Core::Ended(const absl::Status& why) {
  if (!end_.ok()) return;
  CancelCall();
  internal::Endpoints& endpoints = search_.endpoints();
  const bool served = std::exchange(link_, nullptr) != nullptr;
  if (served && Loop::Clock::now() - attached_ > kLinkGood) endpoints.ResetBackoff();
  if (served) {
    for (const auto& call : std::set(calls_)) call->Unlinked();
  }
  // A session has no heartbeats during a move, so it must not wait for the program's callbacks.
  if (why.ok()) return Connect({}, Search::Using::kCredentialsJustLoaded);
  const bool may_be_renewed = IsDenial(why) && options_.load_identities && is_open();
  if (closing_ || (IsFinal(why) && !may_be_renewed)) {
    return Finish(is_open() && kind_ == Kind::kSession ? Lost(std::string(why.message())) : why);
  }
  if (kind_ == Kind::kSessionless) Stall(why, served && attempt_->was_useful());
  const absl::Status cause = WithValidity(why);
  if (std::exchange(is_connected_, false)) {
    is_behind_ = true;
    Emit(SessionEvent::kSuspended,
         absl::StrCat(": ", endpoints.current().Text(), ": ", cause.message()));
  }
  const milliseconds pause = endpoints.MoveToNext(cause, !served && search_.HasTimedOut());
  if (pause.count() > 0) FollowRestore();
  Connect(may_be_renewed ? search_.PauseAfterDenial() : pause);
}

absl::Status Core::WithValidity(const absl::Status& why) const {
  if (certificate_.empty() || ReasonOf(why) != Reason::kNoServer) return why;
  const std::string invalid = CheckValidity(certificate_);
  return invalid.empty() ? why : NoServer(absl::StrCat(invalid, " (", why.message(), ")"));
}

void Core::OnLeaseExpired() {
  const internal::Endpoints& endpoints = search_.endpoints();
  if (kind_ == Kind::kSessionless) {
    Finish(refusal_.ok() ? NoServer(endpoints.Failures()) : refusal_);
  } else if (is_open()) {
    Finish(MakeError(Reason::kSessionExpired, absl::StatusCode::kFailedPrecondition,
                     absl::StrCat("no server confirmed the session within ", Text(lease_.timeout()),
                                  ": ", endpoints.Failures()),
                     {{"unconfirmed", "true"}}));
  } else {
    const std::string message = absl::StrCat("no session within ", Text(options_.connect_timeout),
                                             ": ", endpoints.Failures());
    // A round may take longer than the timeout. The next successor inherits the cluster.
    FollowRestore();
    const size_t strangers = endpoints.CountFailures(Reason::kWrongCluster);
    const bool is_replaced =
        original_ != this && strangers > 0 && 2 * strangers >= endpoints.all().size();
    Finish(is_replaced
               ? MakeError(Reason::kWrongCluster, absl::StatusCode::kFailedPrecondition, message)
               : NoServer(message));
  }
}

void Core::BeginClose() {
  if (std::exchange(closing_, true)) return;
  if (!is_connected_ || kind_ == Kind::kSessionless) return Finish(Closed());
  // During a move, the new server gets the request.
  if (link_ != nullptr) SendClose();
  After(kCloseTimeout, [this] { Finish(Closed()); });
}

void Core::SendClose() {
  using CloseCall =
      internal::UnaryCallOf<v1::SessionService::Stub, v1::CloseRequest, v1::CloseResponse>;
  cancel_call_ = TryUnary(
      std::make_shared<CloseCall>(&v1::SessionService::Stub::PrepareAsyncClose, v1::CloseRequest()),
      /*linearizable=*/false, link_, std::nullopt,
      [this](const absl::Status&) { Finish(Closed()); });
}

void Core::Finish(const absl::Status& why) {
  if (!end_.ok()) return;
  end_ = closing_ ? Closed() : why;
  has_ended_ = true;
  is_connected_ = false;
  const bool lost = is_open() && ReasonOf(end_) != Reason::kClosed;
  lease_.End();
  search_.Cancel();
  CancelCall();
  link_ = nullptr;
  if (attempt_ != nullptr) attempt_->Fail(end_);
  if (lost) Emit(SessionEvent::kLost, absl::StrCat(": ", end_.message()));
  if (!options_.reopen) events_.End();
  for (const auto& operation : backlog_.Outstanding()) operation->Abandon(end_);
  watches_.End(end_);
  for (const auto& call : std::set(calls_)) call->End(end_);
  if (opened_) std::exchange(opened_, nullptr)(end_);
  if (lost) original_->succession_.Replace();
  for (Loop::Task& over : std::exchange(over_, {})) over();
}

void Core::CancelCall() {
  silence_.Cancel();
  if (cancel_call_) std::exchange(cancel_call_, nullptr)();
}

void Core::Emit(SessionEvent event, const std::string& detail) {
  Log(is_connected_ ? absl::LogSeverity::kInfo : absl::LogSeverity::kWarning, Name(event) + detail);
  if (original_->events_.Emit(event) && options_.on_event) {
    callbacks().Post([original = original_, event] { original->options_.on_event(event); });
  }
}

void Core::Log(absl::LogSeverity severity, const std::string& text) {
  if (!options_.log) return;
  std::string line = id() == 0 ? text : absl::StrCat("session ", id(), ": ", text);
  const auto is_control = [](char c) { return absl::ascii_iscntrl(static_cast<unsigned char>(c)); };
  std::replace_if(line.begin(), line.end(), is_control, ' ');
  threads_->logging.Post(
      [original = original_, severity, line] { original->options_.log(severity, line); });
}

// --- Calls ---------------------------------------------------------------------------------------

void Core::Take(const std::shared_ptr<Operation>& operation) {
  if (!end_.ok()) return operation->Abandon(end_);
  if (operation->message.ByteSizeLong() > Backlog::kOperationBytesMax) {
    return operation->Refuse(TooLarge("the request is larger than 34 MiB"));
  }
  if (const absl::Status text = CheckUtf8(operation->message); !text.ok())
    return operation->Refuse(text);
  BeginWork();
  backlog_.Add(operation);
  // The operation outlives its timer.
  operation->deadline = loop_->After(operation->timeout, [operation = operation.get()] {
    operation->Abandon(TimedOut(operation->timeout));
  });
  if (link_ != nullptr) link_->Wake();
}

}  // namespace pando::client
