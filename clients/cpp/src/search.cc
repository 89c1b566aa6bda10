#include "search.h"

#include <algorithm>
#include <optional>
#include <random>
#include <utility>

#include "access.h"

namespace pando::client {
namespace {

Search::Credentials CredentialsOf(const internal::Dialer& dialer) {
  const Options& loaded = dialer.options();
  return {.status = absl::OkStatus(),
          .identities = loaded.identities,
          .certificate = loaded.tls ? loaded.tls->certificate : ""};
}

}  // namespace

Search::Search(Threads* threads, bool ordered)
    : threads_(threads),
      endpoints_(ordered ? std::nullopt : std::optional<uint64_t>(std::random_device()())) {}

void Search::Dial(std::chrono::milliseconds pause, std::chrono::milliseconds timeout,
                  Using credentials, const OnDialed& done) {
  Cancel();
  if (pause.count() > 0 || endpoints_.all().empty()) {
    return ResolveAfter(pause, /*is_connected=*/false,
                        [=, this] { Dial({}, timeout, credentials, done); });
  }
  timed_out_at_ = Loop::Clock::now() + timeout;
  Start([=, address = endpoints_.current()](internal::Dialer& dialer,
                                            const std::stop_token& stop) -> Loop::Task {
    if (credentials == Using::kNewCredentials) {
      // This wait ends well before the connect timeout, so that Connect's error can name the
      // callback as the cause.
      const absl::Status loaded =
          dialer.LoadCredentials(std::min(timeout, dialer.options().connect_timeout / 2), stop);
      if (!loaded.ok()) return [done, loaded] { done(loaded, {.status = loaded}); };
    }
    const internal::Dialer::Dialed channel = dialer.Dial(address, timeout);
    return [done, channel, used = CredentialsOf(dialer)] { done(channel, used); };
  });
}

void Search::Reload(const std::shared_ptr<grpc::Channel>& channel,
                    const std::vector<std::string>& current, const OnLoaded& done) {
  if (std::exchange(is_reloading_, true)) return;
  reload_ = threads_->loop.After(PauseAfterDenial(), [=, this] {
    Start([=, this](internal::Dialer& dialer, const std::stop_token& stop) -> Loop::Task {
      absl::Status status = dialer.LoadCredentials(dialer.options().connect_timeout, stop);
      if (status.ok() && dialer.options().identities != current) {
        status = dialer.CheckIdentitiesOn(channel, stop);
      }
      return [=, this, loaded = status.ok() ? CredentialsOf(dialer) : Credentials{status}] {
        is_reloading_ = false;
        done(loaded);
      };
    });
  });
}

std::chrono::milliseconds Search::PauseAfterDenial() {
  const Loop::Clock::time_point now = Loop::Clock::now();
  const Loop::Clock::time_point due = std::max(now, next_reload_);
  next_reload_ = due + Access::kRetryPause;
  return std::chrono::ceil<std::chrono::milliseconds>(due - now);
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
        if (stop.stop_requested()) break;
        if (!dialer.LoadCredentials(dialer.options().connect_timeout, stop).ok()) break;
        if (!dialer.Probe(address, header, stop)) continue;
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
  reload_.Cancel();
  is_reloading_ = false;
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
