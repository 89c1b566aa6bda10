#include "api/reactor.h"

#include <utility>

#include "api/call_context.h"
#include "api/raw.h"
#include "base/check.h"

namespace pando::api {

void Reactor::StartRead(grpc::ByteBuffer* message) {
  CHECK(!finished());
  CHECK(next_read_ == nullptr);
  next_read_ = message;
  Request();
}

void Reactor::StartWrite(const grpc::ByteBuffer* message) {
  CHECK(!finished());
  CHECK(!next_write_.Valid());
  next_write_ = *message;  // shares the slices
  Request();
}

void Reactor::StartWrite(const google::protobuf::Message* message) {
  CHECK(!finished());
  CHECK(!next_write_.Valid());
  SerializeMessage(*message, &next_write_);
  Request();
}

void Reactor::Finish(grpc::Status status) {
  CHECK(!finished());
  status_ = std::move(status);
  Request();
}

void Reactor::ListenForCancel() {
  listens_ = true;
  Request();
}

void Reactor::Request() {
  if (context_ != nullptr) context_->StartRequested();
}

}  // namespace pando::api
