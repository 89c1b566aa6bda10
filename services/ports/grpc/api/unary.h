// UnaryCall is a call with one response. A function of its service says what to ask the core, and
// how to fill in the response. The core still executes the request of a call that is cancelled.
#ifndef PANDO_API_UNARY_H_
#define PANDO_API_UNARY_H_

#include <functional>
#include <memory>
#include <optional>

#include "api/call.h"

namespace pando::api {

class UnaryCall : public Call {
 public:
  explicit UnaryCall(CallContext* context) : Call(context) {}

  // Returns the message that Respond sends. It lasts until the call ends.
  template <class Response>
  Response* NewResponse() {
    auto response = std::make_unique<Response>();
    Response* const fields = response.get();
    header_ = fields->mutable_header();
    message_ = std::move(response);
    return fields;
  }

  // Serves a call that needs one request. Its error is that of the call. Otherwise `write`, if
  // given, fills in the response from the reply.
  using WriteResponse = std::function<void(const model::Reply&)>;
  [[nodiscard]] model::Error Forward(io::Request&& request, WriteResponse write = nullptr);

  // Takes one step of a call that needs more. `then` has to go on, respond, or return an error.
  using Continuation = std::function<model::Error(io::Completion&)>;
  [[nodiscard]] model::Error Ask(io::Request&& request, Continuation then);
  // Does nothing if the call has ended.
  void Respond(model::Revision revision);

 protected:
  // Responds to the successful request of Forward.
  virtual void Answer(const io::Completion& completion);
  void EndWithResponse(Buffer response);

 private:
  model::Error OnReply(io::Completion& completion) final;
  void Advance() final;
  void SendMessage();

  std::unique_ptr<google::protobuf::Message> message_;
  v1::ResponseHeader* header_ = nullptr;
  WriteResponse write_;
  Continuation then_;
  std::optional<model::Revision> due_;  // The response has this revision, and awaits its header.
  bool is_write_ = false;
};

}  // namespace pando::api

#endif  // PANDO_API_UNARY_H_
