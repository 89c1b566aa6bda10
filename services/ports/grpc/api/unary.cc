#include "api/unary.h"

#include <utility>
#include <variant>

namespace pando::api {

model::Error UnaryCall::Forward(io::Request&& request, WriteResponse write) {
  write_ = std::move(write);
  is_write_ = std::holds_alternative<model::Command>(request.body);
  return TryPost(std::move(request), IsFirstOfItsConnection());
}

model::Error UnaryCall::Ask(io::Request&& request, Continuation then) {
  then_ = std::move(then);
  return TryPost(std::move(request));
}

model::Error UnaryCall::OnReply(io::Completion& completion) {
  if (then_) return std::exchange(then_, nullptr)(completion);
  if (completion.reply.ok()) {
    Answer(completion);
  } else {
    EndWithStatus(ToStatus(completion.reply), completion.reply.error);
  }
  return {};
}

void UnaryCall::Answer(const io::Completion& completion) {
  if (write_) write_(completion.reply);
  if (!is_write_ || !caller_.header.session) return Respond(completion.reply.revision);
  WriteHeader(completion.reply.revision, completion.stream_revision, header_);
  SendMessage();
}

void UnaryCall::Respond(model::Revision revision) { due_ = revision; }

void UnaryCall::Advance() {
  if (due_ && TryWriteHeader(*due_, header_)) SendMessage();
}

void UnaryCall::SendMessage() {
  EndWithResponse(Encode(message_.get()));
  message_.reset();
}

void UnaryCall::EndWithResponse(Buffer response) {
  const model::Error error =
      CheckRoomForResponse(grpc_byte_buffer_length(response.get()), is_write_);
  if (error.ok()) SetResponse(std::move(response));
  EndWith(error);
}

}  // namespace pando::api
