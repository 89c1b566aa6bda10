// Access: whether the servers deny an object what it needs, at present. An object that has once
// worked outlives a denial: it shows it to the program, and asks again until it is let in. The log
// gets one warning for each period of denial. Thread-safe.
#ifndef PANDO_CLIENTS_CPP_SRC_ACCESS_H_
#define PANDO_CLIENTS_CPP_SRC_ACCESS_H_

#include <chrono>
#include <mutex>
#include <string>
#include <utility>

#include "absl/status/status.h"

namespace pando::client {

class Core;

class Access final {
 public:
  // The pause before a request that was denied is repeated, or the identities are loaded again.
  static constexpr std::chrono::milliseconds kRetryPause{1'000};

  // `name`: what the log calls the object.
  explicit Access(std::string name) : name_(std::move(name)) {}

  // These two write to the log of `session`. REQUIRES: IsDenial(why).
  void Denied(Core* session, const absl::Status& why);
  void Granted(Core* session);

  // Returns the latest denial, or OK if access has been granted since.
  absl::Status denial() const;

 private:
  // Returns true if access has begun or ended with this status.
  bool Change(const absl::Status& denial);

  const std::string name_;
  mutable std::mutex mutex_;
  absl::Status denial_;  // guarded by mutex_
};

}  // namespace pando::client

#endif  // PANDO_CLIENTS_CPP_SRC_ACCESS_H_
