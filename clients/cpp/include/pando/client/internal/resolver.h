// Resolver: turns endpoints into the addresses of single servers. Each lookup has a thread, because
// it cannot be interrupted. Not thread-safe. Internal: shared with the command line.
#ifndef PANDO_CLIENTS_CPP_INCLUDE_PANDO_CLIENT_INTERNAL_RESOLVER_H_
#define PANDO_CLIENTS_CPP_INCLUDE_PANDO_CLIENT_INTERNAL_RESOLVER_H_

#include <chrono>
#include <memory>
#include <stop_token>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "pando/client/feed.h"
#include "pando/client/internal/channel.h"
#include "pando/client/options.h"

namespace pando::client::internal {

// Asks the system's resolver, and returns IP:PORT for each address of HOST:PORT.
absl::StatusOr<std::vector<std::string>> LookUp(const std::string& endpoint);

class Resolver final {
 public:
  // REQUIRES: `options` are valid.
  explicit Resolver(const Options& options);

  // Returns at least one address, in the order of the endpoints and without duplicates. A name
  // whose lookup fails keeps its last addresses. A lookup that takes longer than the attempt
  // timeout goes on, and the next call takes its result.
  std::vector<Address> Resolve(const std::stop_token& stop = {});
  // Waits until Options::resolver is no longer running.
  void Finish();

 private:
  struct Name {
    std::string endpoint;
    std::vector<std::string> ips = {};
    std::shared_ptr<Feed<std::vector<std::string>>> lookup = {};  // null: none is under way
  };

  void StartLookup(Name* name) const;

  const decltype(Options::resolver) custom_;
  const std::chrono::milliseconds timeout_;
  std::vector<Name> names_;
};

}  // namespace pando::client::internal

#endif  // PANDO_CLIENTS_CPP_INCLUDE_PANDO_CLIENT_INTERNAL_RESOLVER_H_
