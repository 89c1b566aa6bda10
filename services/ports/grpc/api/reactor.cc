#include "api/reactor.h"

#include <utility>

#include "api/call_context.h"
#include "api/raw.h"
#include "base/check.h"

namespace pando::api {

void Reactor::StartRead(Buffer* message) {
  CHECK(!finished());
  CHECK(next_read_ == nullptr);
  next_read_ = message;
  Request();
}

void Reactor::StartWrite(Buffer message) {
  CHECK(!finished());
  CHECK(next_write_ == nullptr);
  next_write_ = std::move(message);
  Request();
}

void Reactor::StartWrite(const google::protobuf::Message* message) {
  StartWrite(MakeBuffer(*message));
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
