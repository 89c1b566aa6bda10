// Root: the node that a call takes for "/" (metadata pando-root-bin).
//
// Paths are translated in whole messages, just after a request is parsed and just before a response
// is serialised. All code in between sees the paths of the whole tree, and so do the audit log and
// the text of an error. Immutable, and therefore thread-safe.
#ifndef PANDO_API_ROOT_H_
#define PANDO_API_ROOT_H_

#include <google/protobuf/message.h>
#include <grpc/grpc.h>
#include <grpcpp/support/status.h>

#include <cstddef>
#include <memory>
#include <span>
#include <string>
#include <string_view>

#include "model/limits.h"
#include "model/reply.h"

namespace pando::api {

class Root {
 public:
  // What the root may add to the paths of one message, which can have many short ones.
  static constexpr size_t kAddedBytesMax = 2 * model::kCommandBytesMax;

  // Returns null if the call has no root, or "/".
  static std::unique_ptr<const Root> Of(std::span<const grpc_metadata> metadata);

  // REQUIRES: `path` is not "/".
  explicit Root(std::string path);

  const std::string& path() const { return path_; }
  // Not OK if the root is malformed. The call must then be refused.
  const model::Error& error() const { return error_; }

  // Puts the root before each path. A malformed path stays malformed, and is refused later. Returns
  // error(), or TOO_LARGE.
  [[nodiscard]] model::Error Resolve(google::protobuf::Message* request) const;
  // Take the root off each path. One outside the root, such as its missing parent, is removed.
  void Strip(google::protobuf::Message* response) const;
  std::string Strip(const std::string& path) const;
  grpc::Status Strip(const grpc::Status& status) const;

 private:
  std::string path_;
  model::Error error_;
};

}  // namespace pando::api

#endif  // PANDO_API_ROOT_H_
