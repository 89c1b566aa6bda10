// Search: gets a session a channel to the next server, or finds a server that it prefers to its
// own. It does one of these at a time. Used by the session's thread only.
#ifndef PANDO_CLIENTS_CPP_SRC_SEARCH_H_
#define PANDO_CLIENTS_CPP_SRC_SEARCH_H_

#include <chrono>
#include <cstdint>
#include <functional>
#include <stop_token>

#include "absl/functional/any_invocable.h"
#include "loop.h"
#include "pando/client/internal/endpoints.h"
#include "threads.h"

namespace pando::client {

class Search final {
 public:
  using OnDialed = std::function<void(const internal::Dialer::Dialed&)>;
  // Returns false if the session cannot move now.
  using OnPreferred = std::function<bool(const internal::Address&)>;

  Search(Threads* threads, bool ordered);

  internal::Endpoints& endpoints() { return endpoints_; }

  // Dials the current address. Resolves the names first if it has none, or after a `pause`.
  void Dial(std::chrono::milliseconds pause, const OnDialed& done);
  // Every one to two `period`s, resolves the names and probes the addresses that rank before the
  // current one, until `found` accepts one.
  void SeekPreferred(std::chrono::milliseconds period, uint64_t cluster_id,
                     const OnPreferred& found);
  // No callback follows. Call it before the destructor.
  void Cancel();

 private:
  // Runs on the dialing thread, and returns what the session's thread does next.
  using Step = absl::AnyInvocable<Loop::Task(internal::Dialer&, const std::stop_token&)>;

  void Start(Step step);
  void ResolveAfter(std::chrono::milliseconds pause, bool is_connected,
                    const std::function<void()>& then);

  Threads* const threads_;
  internal::Endpoints endpoints_;
  Loop::Timer pause_;
  std::stop_source stop_;
};

}  // namespace pando::client

#endif  // PANDO_CLIENTS_CPP_SRC_SEARCH_H_
