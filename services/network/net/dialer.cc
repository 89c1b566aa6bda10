#include "net/dialer.h"

#include <cstdint>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "base/host_port.h"

namespace pando::net {

class Dialer::Attempt : public std::enable_shared_from_this<Attempt> {
 public:
  using Error = asio::error_code;

  Attempt(asio::io_context& context, Options options, Done done)
      : context_(context),
        options_(std::move(options)),
        to_(base::SplitHostPort(options_.address)),
        done_(std::move(done)),
        socket_(context),
        timer_(context) {}

  bool resolving() const { return resolving_ && !ended(); }
  const asio::ip::tcp::endpoint& endpoint() const { return endpoint_; }

  void Resolve() {
    // An empty host would be resolved to this machine.
    if (to_.host.empty()) return Reject("the address has no host");
    uint32_t port = 0;
    if (!absl::SimpleAtoi(to_.port, &port) || port > UINT16_MAX) {
      return Reject("the address has no valid port");
    }
    Error is_a_name;
    const auto address = asio::ip::make_address(to_.host, is_a_name);
    if (!is_a_name) return TryOnly({address, static_cast<uint16_t>(port)});
    resolving_ = true;
    if (options_.fallback) SetTimer(options_.lookup_timeout, &Attempt::TryFallback);
    LookUp(context_, to_, [self = shared_from_this()](const Error& error, Endpoints endpoints) {
      if (!self->ended()) self->OnResolved(error, std::move(endpoints));
    });
  }

  void TryOnly(const asio::ip::tcp::endpoint& endpoint) {
    untried_ = {endpoint};
    TryNext();
  }

  void Cancel() {
    if (ended()) return;
    timer_.cancel();
    CloseSocket();
    done_ = nullptr;
  }

 private:
  bool ended() const { return done_ == nullptr; }

  void Reject(const char* why) {
    error_ = {.code = asio::error::invalid_argument, .text = why};
    asio::post(context_, [self = shared_from_this()] {
      if (!self->ended()) self->End();
    });
  }

  void OnResolved(const Error& error, Endpoints endpoints) {
    resolving_ = false;
    if (error) {
      error_ = {
          .code = error,
          .in_lookup = true,
          .text = absl::StrCat(to_.host, ": cannot resolve the host name: ", error.message())};
      if (options_.fallback) endpoints = {*options_.fallback};
    }
    untried_ = options_.order ? options_.order(std::move(endpoints)) : std::move(endpoints);
    if (!connecting_) TryNext();
  }

  void TryFallback() {
    if (resolving_) TryOnly(*options_.fallback);
  }

  void TryNext() {
    CloseSocket();
    connecting_ = !untried_.empty();
    if (!connecting_) {
      if (!resolving_) End();
      return;
    }
    if (options_.connect_timeout) SetTimer(*options_.connect_timeout, &Attempt::CloseSocket);
    endpoint_ = untried_.front();
    untried_.erase(untried_.begin());
    socket_.async_connect(endpoint_, [self = shared_from_this()](const Error& error) {
      if (!self->ended()) self->OnConnect(error);
    });
  }

  void OnConnect(const Error& error) {
    if (!error && socket_.is_open()) {
      Error ignored;
      socket_.set_option(asio::ip::tcp::no_delay(true), ignored);
      socket_.non_blocking(true, ignored);
      error_ = {};
      return End();
    }
    // A refusal says more than that this machine has no route to another address.
    if (error_.code != asio::error::connection_refused) {
      const bool late = !error || error == asio::error::operation_aborted;
      error_ = {.code = late ? Error(asio::error::timed_out) : error,
                .text = late ? "the attempt to connect timed out" : error.message()};
    }
    TryNext();
  }

  void CloseSocket() {
    Error ignored;
    socket_.close(ignored);
  }

  // Calls `on_expiry` after `wait`, unless SetTimer is called again before that.
  void SetTimer(base::Duration wait, void (Attempt::*on_expiry)()) {
    timer_.expires_after(wait);
    timer_.async_wait([self = shared_from_this(), on_expiry](const Error& error) {
      const bool anew = self->timer_.expiry() > asio::steady_timer::clock_type::now();
      if (!error && !anew && !self->ended()) (self.get()->*on_expiry)();
    });
  }

  void End() {
    timer_.cancel();
    std::exchange(done_, nullptr)(error_, std::move(socket_));
  }

  asio::io_context& context_;
  const Options options_;
  const base::HostPort to_;
  Done done_;  // null once the attempt has ended
  asio::ip::tcp::socket socket_;
  asio::steady_timer timer_;
  Endpoints untried_;
  asio::ip::tcp::endpoint endpoint_;
  DialError error_;
  bool resolving_ = false;
  bool connecting_ = false;
};

void Dialer::Dial(Options options, Done done) {
  NewAttempt(std::move(options), std::move(done))->Resolve();
}

void Dialer::Dial(const asio::ip::tcp::endpoint& endpoint, Done done) {
  NewAttempt({}, std::move(done))->TryOnly(endpoint);
}

void Dialer::Cancel() {
  if (const auto attempt = std::exchange(attempt_, {}).lock()) attempt->Cancel();
}

bool Dialer::resolving() const {
  const auto attempt = attempt_.lock();
  return attempt != nullptr && attempt->resolving();
}

asio::ip::tcp::endpoint Dialer::endpoint() const { return attempt_.lock()->endpoint(); }

std::shared_ptr<Dialer::Attempt> Dialer::NewAttempt(Options options, Done done) {
  Cancel();
  auto attempt = std::make_shared<Attempt>(context_, std::move(options), std::move(done));
  attempt_ = attempt;
  return attempt;
}

}  // namespace pando::net
