// Lock and Leadership: a lock that is held, and an election that was won. Both are a place at the
// head of a queue on the servers, first come, first served. Session::Lock and Session::Campaign
// return them.
//
// The holder should pause when the session is SUSPENDED, and must stop when lost() says so. A lost
// session is reported before another client can get the lock. A process that was suspended by the
// operating system may notice too late. Fencing tokens protect against that: a resource outside
// Pando must refuse tokens lower than the highest it has seen, and a write to Pando needs a
// transaction with Guard().
#ifndef PANDO_CLIENTS_CPP_INCLUDE_PANDO_CLIENT_LOCK_H_
#define PANDO_CLIENTS_CPP_INCLUDE_PANDO_CLIENT_LOCK_H_

#include <cstdint>
#include <memory>
#include <stop_token>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "pando/client/session.h"
#include "pando/v1/tree.pb.h"

namespace pando::client {

class Access;
class Claim;

// The head of a queue. Thread-safe. May outlive its session.
class Held {
 public:
  Held(const Held&) = delete;
  Held& operator=(const Held&) = delete;

  // Path of the ephemeral node that represents the place in the queue.
  const std::string& ownership_path() const;
  // The revision that created the node. Higher than the token of every earlier holder.
  int64_t fencing_token() const;
  // Returns a compare for transactions that must be applied only while this is held. If it is
  // false, a transaction without else_operations fails with kCompareFailed.
  v1::Compare Guard() const;

  // False after a loss or a release, in a forked process, and as soon as the session's lease has
  // run out, even if lost() does not say so yet.
  bool is_held() const;
  // A stop is requested when the session is lost or closed, or the node is deleted. A release is
  // not a loss. A std::stop_callback runs on a thread of this lock, and may block.
  std::stop_token lost() const;
  // Why it was lost: kSessionExpired, kClosed, kNoNode or kPermissionDenied. OK if it was not.
  absl::Status loss() const;

 protected:
  explicit Held(std::shared_ptr<Claim> claim) : claim_(std::move(claim)) {}
  // Leaves the queue without waiting, on any thread.
  ~Held();

  const std::shared_ptr<Claim> claim_;
};

class Lock final : public Held {
 public:
  // Releases the lock and waits for the answer. Succeeds if the lock was already lost or released.
  // After an error, the release is repeated in the background until it is done or the session ends.
  absl::Status Release();

 private:
  friend class Session;
  explicit Lock(std::shared_ptr<Claim> claim) : Held(std::move(claim)) {}
};

class Leadership final : public Held {
 public:
  // Replaces the data that others see of the leader. kNoNode: the leadership has ended.
  absl::Status Proclaim(std::string data);
  // Steps down, as Lock::Release.
  absl::Status Resign();

 private:
  friend class Session;
  friend class Leaderships;
  explicit Leadership(std::shared_ptr<Claim> claim) : Held(std::move(claim)) {}
};

// The terms in which one candidate leads an election, over lost sessions. Its destructor resigns.
// Not thread-safe. May outlive its session.
class Leaderships final {
 public:
  // Resigns the last term, and waits for the next one, which is valid until the next call. kClosed:
  // the session was closed, or a stop was requested. Errors that may pass are not returned, nor
  // are kPermissionDenied and kUnauthenticated once the candidate has been in the queue.
  absl::StatusOr<Leadership*> Next(const std::stop_token& stop = {});
  // Returns the denial while Next is shut out and keeps trying, and otherwise OK. Thread-safe.
  absl::Status status() const;

 private:
  friend class Session;
  Leaderships(std::shared_ptr<Core> core, std::string path, std::string data);

  std::shared_ptr<Core> core_;
  std::string path_;
  std::string data_;
  std::shared_ptr<Access> access_;
  bool has_been_queued_ = false;
  std::unique_ptr<Leadership> term_;
};

}  // namespace pando::client

#endif  // PANDO_CLIENTS_CPP_INCLUDE_PANDO_CLIENT_LOCK_H_
