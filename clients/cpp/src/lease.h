// Lease: the session's id, the newest revision it has seen, and the time until which it is certain
// to be alive. Used by the session's thread only, except id() and timeout(), which are constant
// once the session is open, and time_left().
#ifndef PANDO_CLIENTS_CPP_SRC_LEASE_H_
#define PANDO_CLIENTS_CPP_SRC_LEASE_H_

#include <grpcpp/client_context.h>

#include <atomic>
#include <chrono>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "loop.h"
#include "pando/client/options.h"
#include "pando/v1/session.pb.h"

namespace pando::client {

class Lease final {
 public:
  // `expired` is called if the lease is not renewed in time.
  Lease(Loop* loop, const Options& options, Loop::Task expired);

  int64_t id() const { return id_; }
  std::chrono::milliseconds timeout() const { return timeout_; }
  std::chrono::milliseconds time_left() const;
  uint64_t cluster_id() const { return cluster_id_; }
  int64_t revision() const { return revision_; }
  const std::string& root() const { return root_; }  // empty: none
  // The identities of the current connection.
  const std::vector<std::string>& identities() const { return identities_; }
  void set_identities(std::vector<std::string> identities) { identities_ = std::move(identities); }

  // Returns a header with the session and the newest revision it has seen.
  v1::RequestHeader Header() const;
  // Adds the client's credentials and root to a call, and the session's token or, to open one, its
  // name.
  void Sign(grpc::ClientContext* context) const;

  void Opened(const v1::OpenResponse& response);
  void OnResponseHeader(const v1::ResponseHeader& header);
  // Turns to an ensemble, of which later reads see at least `revision`.
  void Adopt(uint64_t cluster_id, int64_t revision) {
    cluster_id_ = cluster_id;
    revision_ = revision;
  }
  // Later reads see at least this revision.
  void Advance(int64_t revision);
  // A server has confirmed the session for `left` from the time `sent`.
  void Renew(Loop::Clock::time_point sent, std::chrono::milliseconds left);
  void End() { expiry_.Cancel(); }

 private:
  Loop* const loop_;
  std::vector<std::string> identities_;
  const std::string root_;
  const std::string name_;
  Loop::Task expired_;
  Loop::Timer expiry_;
  std::atomic<Loop::Clock::time_point> until_;
  uint64_t cluster_id_;
  int64_t revision_ = 0;
  int64_t id_ = 0;
  std::string token_;
  std::chrono::milliseconds timeout_;
};

}  // namespace pando::client

#endif  // PANDO_CLIENTS_CPP_SRC_LEASE_H_
