// SteeredProxy: a real HAProxy that chooses a way for each call, as the test tells it to. The
// sessions' interceptor names the way in a header. Thread-safe.
#ifndef PANDO_CLIENTS_CPP_TESTS_STEERED_PROXY_H_
#define PANDO_CLIENTS_CPP_TESTS_STEERED_PROXY_H_

#include <sys/types.h>

#include <memory>
#include <string>
#include <vector>

#include "pando/client/options.h"
#include "scratch_folder.h"

namespace pando::client {

class SteeredProxy final {
 public:
  // Calls go to the first of `endpoints`, unless they are steered.
  explicit SteeredProxy(const std::vector<std::string>& endpoints);
  ~SteeredProxy();
  SteeredProxy(const SteeredProxy&) = delete;
  SteeredProxy& operator=(const SteeredProxy&) = delete;

  // Returns `options` with the proxy as their endpoint, and with the interceptor.
  Options Through(Options options) const;
  // Later calls of the rpc `method`, such as "Lock", go to `way`: one of the endpoints, or "404" or
  // "403" for an answer of the proxy itself.
  void Steer(const std::string& method, const std::string& way);
  // Returns how many calls of the rpc have been made.
  int CountCalls(const std::string& method) const;

 private:
  struct Steering;

  const std::shared_ptr<Steering> steering_;
  ScratchFolder folder_;
  std::string endpoint_;
  pid_t process_ = 0;
};

}  // namespace pando::client

#endif  // PANDO_CLIENTS_CPP_TESTS_STEERED_PROXY_H_
