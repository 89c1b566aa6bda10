// Options of the ZooKeeper port.
#ifndef PANDO_ZOOKEEPER_OPTIONS_H_
#define PANDO_ZOOKEEPER_OPTIONS_H_

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/time.h"
#include "frontend/access_policy.h"
#include "frontend/connection_limit.h"
#include "frontend/limit_listener.h"
#include "io/memory_account.h"
#include "io/shared_namespaces.h"
#include "model/acl.h"
#include "model/ids.h"
#include "model/limits.h"
#include "net/refusals.h"
#include "sasl/exchange.h"
#include "tls/material.h"
#include "zookeeper/denial.h"
#include "zookeeper/four_letter.h"
#include "zookeeper/overview.h"

namespace pando::zookeeper {

// The functions may be called on the port's thread, and must not block.
struct Options {
  // Options of the plain or the secure port.
  struct Port {
    std::string listen_address;         // HOST:PORT; port 0 picks a free one; empty: closed
    net::Refusals* refusals = nullptr;  // counts rejected connections; must outlive the server
  };
  Port plain;
  bool plain_takes_tls = false;  // the plain port also takes TLS, with the current `material`
  std::optional<Port> secure;    // uses TLS, with the current `material`
  std::function<std::shared_ptr<const tls::Material>()> material;
  frontend::ConnectionLimit connections{10'000};  // for both ports together
  size_t value_bytes_max = 0;                     // limit for a node's data
  size_t reply_bytes_max = 0;                     // limit for replies to reads
  // The timeout that a client asks for is raised or lowered to these. REQUIRES: within the model's.
  // Clients that ask for less than 4 s rely on getting that, as from a ZooKeeper with the usual
  // tick.
  base::Duration session_timeout_min = std::chrono::seconds(4);
  base::Duration session_timeout_max = std::chrono::milliseconds(model::kSessionTimeoutMsMax);
  // Null if SASL is not configured. It and its exchanges are used by another thread than the
  // port's, until Server::Stop(), and may block.
  std::function<sasl::Exchange()> begin_sasl;
  frontend::AccessPolicy access;
  io::SharedNamespaces* namespaces = nullptr;  // null: there are none; must outlive the server
  std::shared_ptr<io::MemoryAccount> memory = std::make_shared<io::MemoryAccount>();
  std::function<base::Instant()> now;
  std::function<base::WallTime()> wall_now;
  std::function<std::string(size_t)> random_bytes;  // for passwords
  model::ServerId server;                           // this server
  bool reconfig = false;                            // enables reconfig (reconfiguration.h)
  bool keeper = false;           // enables ClickHouse Keeper's extensions (keeper.h)
  bool new_errors = false;       // all clients know the error codes of ZooKeeper 3.7 (errors.h)
  std::vector<Word> words;       // enabled four-letter words
  std::function<Facts()> facts;  // also called by Server::Measure, on its caller's thread
  std::function<OpenFiles()> open_files;  // likewise
  // Called after each request with its name ("zookeeper/getData"), its duration, and "OK" or the
  // native API's name of the error. May be null.
  std::function<void(const char* name, base::Duration taken, const char* reason)> on_request;
  frontend::LimitListener on_limit = frontend::IgnoreLimit;
  // Called when a request was denied. May be null.
  std::function<void(const Denial&)> on_denied;
  // Called for each handshake of a client that has seen writes which the move lacks. May be null.
  std::function<void()> on_lost_writes;
};

}  // namespace pando::zookeeper

#endif  // PANDO_ZOOKEEPER_OPTIONS_H_
