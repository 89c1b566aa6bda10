// Refusals: counts the connections that were rejected before any request, by reason, and logs at
// most one a second for each reason. Thread-safe.
#ifndef PANDO_NET_REFUSALS_H_
#define PANDO_NET_REFUSALS_H_

#include <array>
#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <utility>

#include "base/log.h"
#include "base/time.h"

namespace pando::net {

class Refusals {
 public:
  enum class Reason : uint8_t {
    kCrowded,        // the limit of connections is reached
    kSilent,         // the client sent nothing in time
    kPlaintext,      // the client does not use TLS, but the port requires it
    kTls,            // the client uses TLS, but the port does not
    kNoCertificate,  // the client presented no certificate, but must
    kCertificate,    // the client's certificate was rejected
    kHandshake,      // the TLS handshake failed for another reason
    kEnd
  };
  static const char* Name(Reason reason);

  // `port` is the name of the port in log lines: "client". `on_crowded`, unless it is null, is
  // called for each refusal with that reason.
  Refusals(std::string port, std::function<base::Instant()> now,
           std::function<void()> on_crowded = nullptr)
      : port_(std::move(port)), now_(std::move(now)), on_crowded_(std::move(on_crowded)) {}

  // `caller` is the client's address; empty if unknown.
  void Record(Reason reason, std::string_view caller, std::string_view why);
  const std::string& port() const { return port_; }
  uint64_t count(Reason reason) const { return kinds_[static_cast<size_t>(reason)].count; }

 private:
  struct Kind {
    std::atomic<uint64_t> count{0};
    base::LogLimit limit{std::chrono::seconds(1)};
  };

  const std::string port_;
  const std::function<base::Instant()> now_;
  const std::function<void()> on_crowded_;
  std::array<Kind, static_cast<size_t>(Reason::kEnd)> kinds_;
};

}  // namespace pando::net

#endif  // PANDO_NET_REFUSALS_H_
