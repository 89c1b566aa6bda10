#include "pando/client/internal/credentials_loader.h"

#include <pthread.h>

#include <atomic>
#include <exception>
#include <thread>
#include <utility>

#include "absl/strings/str_cat.h"
#include "errors.h"
#include "outcome.h"
#include "pem.h"
#include "utf8.h"

namespace pando::client::internal {
namespace {

// A call that has run for this long counts as blocked, and the session's end does not wait for it.
constexpr std::chrono::seconds kCallBlockedAfter{1};

// Returns the callback's result, or what it has thrown as an error.
template <class Callback>
auto ResultOf(const Callback& callback) -> decltype(callback()) {
#if __cpp_exceptions
  try {
    return callback();
  } catch (const std::exception& thrown) {
    return absl::UnknownError(thrown.what());
  } catch (...) {
    return absl::UnknownError("the callback has thrown an exception");
  }
#else
  return callback();
#endif
}

// `what`: "certificates" or "identities".
absl::Status LoadFailure(const char* what, const absl::Status& why) {
  const std::string message = absl::StrCat("cannot load the ", what, ": ", why.message());
  return absl::IsInvalidArgument(why) ? Invalid(message) : NoServer(message);
}

}  // namespace

struct CredentialsLoader::Callbacks {
  const LoadTls load_tls;
  const LoadIdentities load_identities;
  std::atomic<size_t> running_count = 0;
};

// One call of both callbacks.
struct CredentialsLoader::Call {
  // Runs on the call's thread.
  absl::Status Run(const Callbacks& callbacks) {
    if (callbacks.load_tls) {
      loading = "certificates";
      absl::StatusOr<Tls> tls = ResultOf(callbacks.load_tls);
      if (!tls.ok()) return LoadFailure(loading, tls.status());
      const std::string wrong = PrepareTls(&*tls);
      if (!wrong.empty()) return LoadFailure(loading, Invalid(wrong));
      loaded.tls = *std::move(tls);
    }
    if (callbacks.load_identities) {
      loading = "identities";
      absl::StatusOr<std::vector<std::string>> identities = ResultOf(callbacks.load_identities);
      if (!identities.ok()) return LoadFailure(loading, identities.status());
      const absl::Status checked = CheckIdentities(*identities);
      if (!checked.ok()) return LoadFailure(loading, checked);
      loaded.identities = *std::move(identities);
    }
    return absl::OkStatus();
  }

  std::chrono::milliseconds age() const {
    return std::chrono::floor<std::chrono::milliseconds>(std::chrono::steady_clock::now() - began);
  }

  const std::chrono::steady_clock::time_point began = std::chrono::steady_clock::now();
  std::atomic<const char*> loading = "credentials";  // what the running callback returns
  Loaded loaded;                                     // may be read once `outcome` is OK
  Outcome outcome;
};

CredentialsLoader::CredentialsLoader(const Options& options)
    : callbacks_(new Callbacks{options.load_tls, options.load_identities}),
      call_age_max_(options.connect_timeout) {}

absl::StatusOr<CredentialsLoader::Loaded> CredentialsLoader::Load(std::chrono::milliseconds timeout,
                                                                  const std::stop_token& stop) {
  if (!callbacks_->load_tls && !callbacks_->load_identities) return Loaded();
  // An old call may never return, and what it has returned may have been renewed since.
  if (call_ == nullptr || call_->age() > call_age_max_) {
    if (callbacks_->running_count >= kRunningCallsMax) {
      return NoServer(absl::StrCat("cannot load the credentials: ", kRunningCallsMax,
                                   " calls of their callback have not returned"));
    }
    ++callbacks_->running_count;
    call_ = std::make_shared<Call>();
    std::thread([callbacks = callbacks_, call = call_] {
      pthread_setname_np(pthread_self(), "pando-load");
      const absl::Status status = call->Run(*callbacks);
      --callbacks->running_count;
      call->outcome.Set(status);
    }).detach();
  }
  const absl::Status status = call_->outcome.Wait(timeout, stop);
  // A call's own errors have other codes than these, with which the wait ends early.
  if (absl::IsDeadlineExceeded(status) || absl::IsCancelled(status)) {
    return LoadFailure(call_->loading, NoServer("the callback has not returned in time"));
  }
  const std::shared_ptr<Call> call = std::exchange(call_, nullptr);
  if (!status.ok()) return status;
  return std::move(call->loaded);
}

void CredentialsLoader::Finish() {
  if (call_ != nullptr) call_->outcome.Wait(kCallBlockedAfter - call_->age()).IgnoreError();
}

}  // namespace pando::client::internal
