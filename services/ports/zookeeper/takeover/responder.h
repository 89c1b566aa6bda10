// Responder: a port that answers one short request on each connection, and then closes it. It has a
// thread of its own, so it answers while the server converts or restores its data.
#ifndef PANDO_TAKEOVER_RESPONDER_H_
#define PANDO_TAKEOVER_RESPONDER_H_

#include <chrono>
#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "base/status.h"
#include "base/time.h"
#include "migration/source.h"
#include "tls/material.h"

namespace pando::takeover {

// Beyond this, a new connection takes the place of the one that has been idle longest.
inline constexpr size_t kResponderConnectionsMax = 16;
// Either side gives up a connection that has made no progress for this long.
inline constexpr base::Duration kIdleTimeMax = std::chrono::seconds(5);

using TlsSource = std::function<std::shared_ptr<const tls::Material>()>;  // null: plaintext

class Responder {
 public:
  struct Response {
    std::string head;                  // empty: the connection is closed without an answer
    migration::Source rest = nullptr;  // may be null
  };
  struct Options {
    std::string address;  // HOST:PORT; port 0 picks a free one
    std::function<base::Instant()> now;
    TlsSource tls;
    size_t request_bytes = 0;
    // Called on the port's thread. `certificate` is the caller's, or null.
    std::function<Response(std::string_view request, X509* certificate)> answer;
  };

  // UNAVAILABLE: it cannot listen.
  static absl::StatusOr<std::unique_ptr<Responder>> Start(Options options);
  ~Responder();

  int port() const;

 private:
  class Impl;
  explicit Responder(std::unique_ptr<Impl> impl);

  const std::unique_ptr<Impl> impl_;
};

}  // namespace pando::takeover

#endif  // PANDO_TAKEOVER_RESPONDER_H_
