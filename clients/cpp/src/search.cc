#include "search.h"

#include <optional>
#include <random>
#include <utility>

namespace pando::client {

Search::Search(Threads* threads, bool ordered)
    : threads_(threads),
      endpoints_(ordered ? std::nullopt : std::optional<uint64_t>(std::random_device()())) {}

void Search::Dial(std::chrono::milliseconds pause, const OnDialed& done) {
  Cancel();
  if (pause.count() > 0 || endpoints_.all().empty()) {
    return ResolveAfter(pause, /*is_connected=*/false, [this, done] { Dial({}, done); });
  }
  Start([address = endpoints_.current(), done](internal::Dialer& dialer,
                                               const std::stop_token& stop) -> Loop::Task {
    return [done, channel = dialer.Dial(address, stop)] { done(channel); };
  });
}

void Search::SeekPreferred(std::chrono::milliseconds period, uint64_t cluster_id,
                           const OnPreferred& found) {
  const auto again = [=, this] { SeekPreferred(period, cluster_id, found); };
  v1::RequestHeader header;
  header.set_cluster_id(cluster_id);
  // The pause is random, so that not all sessions move at the same moment.
  const auto pause = period + std::chrono::milliseconds(std::random_device()()) % period;
  ResolveAfter(pause, /*is_connected=*/true, [=, this] {
    Start([=, addresses = endpoints_.Preferred()](internal::Dialer& dialer,
                                                  const std::stop_token& stop) -> Loop::Task {
      for (const internal::Address& address : addresses) {
        if (stop.stop_requested() || !dialer.Probe(address, header, stop)) continue;
        return [found, again, address] {
          if (!found(address)) again();
        };
      }
      return again;
    });
  });
}

void Search::Cancel() {
  pause_.Cancel();
  std::exchange(stop_, std::stop_source()).request_stop();
}

void Search::Start(Step step) {
  threads_->dialing.Post(
      [threads = threads_, step = std::move(step), stop = stop_.get_token()]() mutable {
        if (stop.stop_requested()) return;
        threads->loop.Post([stop, next = step(threads->dialer, stop)]() mutable {
          if (!stop.stop_requested()) next();
        });
      });
}

void Search::ResolveAfter(std::chrono::milliseconds pause, bool is_connected,
                          const std::function<void()>& then) {
  pause_ = threads_->loop.After(pause, [=, this] {
    Start([=, this](internal::Dialer& dialer, const std::stop_token& stop) -> Loop::Task {
      return [=, this, addresses = dialer.resolver().Resolve(stop)] {
        endpoints_.Update(addresses, is_connected);
        then();
      };
    });
  });
}

}  // namespace pando::client
