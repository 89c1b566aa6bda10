// A Root is the node that a call treats as "/". The client names it in the metadata pando-root-bin.
//
// Paths are translated in whole messages, just after a request is parsed and just before a response
// is serialised. All code in between sees the paths of the whole tree, and so do the audit log and
// the text of an error. The call's CallContext owns its Root, which is immutable and therefore
// thread-safe.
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
  // Resolve adds at most this many bytes to the paths of one message. Without a limit, a long root
  // would multiply the size of a message with many short paths.
  static constexpr size_t kAddedBytesMax = 2 * model::kCommandBytesMax;

  // Returns the root that `metadata` names, or null if it names none or "/".
  static std::unique_ptr<const Root> Of(std::span<const grpc_metadata> metadata);

  // REQUIRES: `path` is not "/".
  explicit Root(std::string path);

  const std::string& path() const { return path_; }
  // Returns an error if the root is malformed, or the call names several. The call must then be
  // refused.
  const model::Error& error() const { return error_; }

  // Puts the root before each path in `request`. A malformed path stays malformed, and is refused
  // later. Returns error() if that is set, and TOO_LARGE beyond kAddedBytesMax.
  [[nodiscard]] model::Error Resolve(google::protobuf::Message* request) const;
  // These take the root off each path. A path outside the root, such as that of the root's missing
  // parent, becomes empty.
  void Strip(google::protobuf::Message* response) const;
  std::string Strip(const std::string& path) const;
  grpc::Status Strip(const grpc::Status& status) const;

 private:
  std::string path_;
  model::Error error_;
};

}  // namespace pando::api

#endif  // PANDO_API_ROOT_H_
