#include "pando/client/session.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "calls.h"
#include "core.h"
#include "errors.h"
#include "pando/client/acl.h"
#include "pando/client/internal/root.h"
#include "pem.h"
#include "tries.h"
#include "utf8.h"

namespace pando::client {
namespace {

// Returns the items of all lists, without the blanks around them.
std::vector<std::string> SplitEndpoints(const std::vector<std::string>& lists) {
  // A byte order mark, and a no-break space.
  const std::string text =
      absl::StrReplaceAll(absl::StrJoin(lists, ","), {{"\xef\xbb\xbf", ""}, {"\xc2\xa0", " "}});
  std::vector<std::string> endpoints;
  for (const auto item : absl::StrSplit(text, absl::ByAnyChar(",\r\n"), absl::SkipWhitespace())) {
    endpoints.emplace_back(absl::StripAsciiWhitespace(item));
  }
  return endpoints;
}

absl::Status Check(const Options& options) {
  if (options.endpoints.empty()) return Invalid("at least one endpoint is needed, as HOST:PORT");
  for (const std::string& endpoint : options.endpoints) {
    if (endpoint.find_first_of(" \t") != std::string::npos) {
      return Invalid("'" + endpoint + "': expected HOST:PORT, separated by commas");
    }
  }
  if (const auto split = internal::SplitRoot(options.endpoints); !split.ok()) return split.status();
  for (const auto timeout : {options.session_timeout, options.connect_timeout,
                             options.operation_timeout, options.attempt_timeout}) {
    if (timeout <= std::chrono::milliseconds(0) || timeout > kTimeoutMax) {
      return Invalid("a timeout must be from 1 ms to one year");
    }
  }
  if (absl::Status status = CheckIdentities(options.identities); !status.ok()) return status;
  if (options.load_tls && (options.tls || options.reload_tls)) {
    return Invalid("load_tls replaces tls and reload_tls: give only one or the other");
  }
  for (const auto& interceptor : options.interceptors) {
    if (interceptor == nullptr) return Invalid("an interceptor is null");
  }
  return ParseAcl(options.default_acl).status();
}

}  // namespace

absl::StatusOr<std::unique_ptr<Session>> Session::Connect(Options options) {
  options.endpoints = SplitEndpoints(options.endpoints);
  if (absl::Status status = Check(options); !status.ok()) return status;
  if (options.tls) {
    if (const std::string wrong = PrepareTls(&*options.tls); !wrong.empty()) return Invalid(wrong);
  }
  const auto core = std::make_shared<Core>(std::move(options));
  std::promise<absl::Status> opened;
  std::future<absl::Status> future = opened.get_future();
  std::thread thread = core->Start([callbacks = &core->callbacks(), opened = std::move(opened)](
                                       const absl::Status& status) mutable {
    callbacks->Post([status, opened = std::move(opened)]() mutable { opened.set_value(status); });
  });
  auto session = std::unique_ptr<Session>(new Session(core, std::move(thread)));
  if (absl::Status status = future.get(); !status.ok()) return status;
  return session;
}

Session::Session(std::shared_ptr<Core> core, std::thread thread)
    : core_(std::move(core)), thread_(std::move(thread)) {}

Session::~Session() {
  core_->Close([core = core_.get()] { core->Stop(); });
  if (core_->IsCurrent() || core_->is_inherited()) {
    thread_.detach();  // the thread keeps the core alive until it ends
  } else {
    thread_.join();
  }
}

int64_t Session::id() const { return core_->succession().published()->id(); }

std::chrono::milliseconds Session::timeout() const {
  return core_->succession().published()->timeout();
}

std::chrono::milliseconds Session::time_left() const {
  return core_->succession().published()->time_left();
}

const Options& Session::options() const { return core_->options(); }

std::shared_ptr<Feed<SessionEvent>> Session::Events() { return core_->events().NewFeed(); }

void Session::Close() {
  std::promise<void> closed;
  std::future<void> future = closed.get_future();
  core_->Close([callbacks = &core_->callbacks(), closed = std::move(closed)]() mutable {
    callbacks->Post([closed = std::move(closed)]() mutable { closed.set_value(); });
  });
  if (!core_->IsCurrent()) future.wait();
}

absl::Status Session::MayBlock() const { return core_->MayBlock(); }

void Session::Block(absl::AnyInvocable<void()> call) {
  const std::shared_ptr<Core> core = core_;  // a callback may destroy the session meanwhile
  Loop::Clock::time_point deadline;
  blocking_deadline = &deadline;
  call();
  blocking_deadline = nullptr;
  core->callbacks().Flush(deadline);
}

void Session::Run(std::shared_ptr<internal::UnaryCall> call,
                  absl::AnyInvocable<void(absl::Status)> done, CallOptions options) {
  StartForProgram(
      core_.get(), std::move(done), options,
      [call = std::move(call)](Core* core, RepeatedCall::Done deliver, const CallOptions& left) {
        RunUnary(core, call, std::move(deliver), left, GenericCallFailure);
      });
}

void Session::AsyncWalk(v1::WalkRequest request, Callback<Subtree> done, CallOptions options) {
  if (options.linearizable) {
    request.mutable_header()->set_consistency(v1::CONSISTENCY_LINEARIZABLE);
  }
  const auto subtree = std::make_shared<Subtree>();
  const auto try_once = [subtree, request = std::move(request),
                         silence = std::make_shared<SilenceLimit>()](
                            Link* link, Loop::Clock::time_point, Tried tried) {
    return TryWalk(subtree, request, silence, link, std::move(tried));
  };
  const auto start = [subtree, try_once](Core* core, Callback<Subtree> deliver,
                                         const CallOptions& left) {
    core->Run(std::make_shared<RepeatedCall>(
        core->TimeoutOf(left.timeout), try_once,
        [subtree, deliver = std::move(deliver)](const absl::Status& status) mutable {
          if (!status.ok()) return deliver(status);
          deliver(std::move(*subtree));
        }));
  };
  StartForProgram(core_.get(), std::move(done), options, start);
}

void Session::AsyncWatch(std::vector<v1::WatchTarget> targets,
                         Callback<std::unique_ptr<client::Watch>> done, WatchOptions options) {
  const auto once = [](const v1::WatchTarget& target) { return target.once(); };
  if (std::any_of(targets.begin(), targets.end(), once)) {
    return StartForProgram(core_.get(), std::move(done), {.timeout = options.timeout},
                           [](Core*, auto deliver, const CallOptions&) {
                             deliver(Invalid("once is not supported: close the watch instead"));
                           });
  }
  v1::AddWatch request;
  for (v1::WatchTarget& target : targets) *request.add_targets() = std::move(target);
  request.set_start_revision(options.start_revision);
  request.set_send_initial(options.send_initial);
  const auto subscription = std::make_shared<Subscription>(std::move(request));
  if (options.on_ready) {
    subscription->on_ready =
        std::make_shared<ReadyCallback>(&core_->callbacks(), std::move(options.on_ready));
  }
  const auto start = [subscription](Core* core, Callback<std::unique_ptr<client::Watch>> deliver,
                                    const CallOptions& left) {
    StartWatch(core, subscription, core->TimeoutOf(left.timeout),
               [core = core->shared_from_this(), subscription,
                deliver = std::move(deliver)](const absl::Status& status) mutable {
                 if (!status.ok()) return deliver(status);
                 deliver(std::make_unique<client::Watch>(std::move(core), subscription));
               });
  };
  StartForProgram(core_.get(), std::move(done), {.timeout = options.timeout}, start);
}

}  // namespace pando::client
