// The calls that the objects of this package make. Thread-safe. `done` is called on the session's
// thread, and never before the function has returned.
#ifndef PANDO_CLIENTS_CPP_SRC_CALLS_H_
#define PANDO_CLIENTS_CPP_SRC_CALLS_H_

#include <chrono>
#include <memory>
#include <string>
#include <utility>

#include "core.h"
#include "pando/client/internal/unary.h"
#include "pando/client/session.h"
#include "pando/v1/tree.pb.h"
#include "repeated_call.h"
#include "subscription.h"
#include "tries.h"

namespace pando::client {

// While this thread is in Session::Block, this points to where the call's deadline is stored.
inline thread_local Loop::Clock::time_point* blocking_deadline = nullptr;

// Starts a call of the program: runs `start(core, done, options)` with the session that new calls
// use, and moves `done` to the callback thread.
template <class Result, class Start>
void StartForProgram(Core* original, absl::AnyInvocable<void(Result)> done, CallOptions options,
                     Start start) {
  absl::AnyInvocable<void(Result)> deliver;
  if (blocking_deadline != nullptr) {
    *blocking_deadline = Loop::Clock::now() + original->TimeoutOf(options.timeout);
    deliver = std::move(done);
  } else {
    deliver = [original, done = std::move(done)](Result result) mutable {
      original->callbacks().Post([done = std::move(done), result = std::move(result)]() mutable {
        done(std::move(result));
      });
    };
  }
  if (!original->options().reopen) return start(original, std::move(deliver), options);
  original->succession().WhenOpen(
      original->TimeoutOf(options.timeout),
      [options, deliver = std::move(deliver), start = std::move(start)](
          const absl::StatusOr<Core*>& core, std::chrono::milliseconds left) mutable {
        if (!core.ok()) return deliver(core.status());
        options.timeout = left;
        start(*core, std::move(deliver), options);
      });
}

// Reads only the Stat.
void SubmitStat(Core* core, const std::string& path, Callback<v1::GetResponse> done,
                const CallOptions& options);
// Gives the session's default ACL to new nodes that have none.
void SubmitTransact(Core* core, v1::TransactRequest request, Callback<v1::TransactResponse> done,
                    const CallOptions& options);

void RunUnary(Core* core, std::shared_ptr<internal::UnaryCall> call, RepeatedCall::Done done,
              const CallOptions& options, ConvertFailure convert = CallFailure);
// Calls `done` once the watch has started, before its first events.
void StartWatch(Core* core, std::shared_ptr<Subscription> watch, std::chrono::milliseconds timeout,
                RepeatedCall::Done done);
// Like StartWatch, for locks, registrations and caches: it has no timeout, and does not retry after
// kOverloaded.
void StartObjectWatch(Core* core, std::shared_ptr<Subscription> watch, RepeatedCall::Done done);

}  // namespace pando::client

#endif  // PANDO_CLIENTS_CPP_SRC_CALLS_H_
