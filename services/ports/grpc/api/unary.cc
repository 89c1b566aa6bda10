#include "api/unary.h"

#include "api/errors.h"
#include "base/check.h"

namespace pando::api {

UnaryCall::UnaryCall(const Call& call, WriteResponse write, bool is_write)
    : SingleResponseCall(call), write_(std::move(write)), is_write_(is_write) {}

std::shared_ptr<Reactor> UnaryCall::Post(const Call& call, io::Request request,
                                         WriteResponse write) {
  const bool is_write = std::holds_alternative<model::Command>(request.body);
  const auto unary = std::make_shared<UnaryCall>(call, std::move(write), is_write);
  InboxQuota* const quota = call.server()->loop()->inbox_quota();
  if (quota->in_use()) unary->tenant_ = quota->TenantOf(request);
  unary->SingleResponseCall::Post(std::move(request), call.IsFirstOfItsConnection());
  return unary;
}

std::shared_ptr<Reactor> UnaryCall::Fail(const Call& call, const model::Error& error) {
  const auto unary = std::make_shared<UnaryCall>(call, nullptr, false);
  unary->End(error);
  return unary;
}

void UnaryCall::OnReply(io::Completion& completion) {
  if (finished()) return;
  if (completion.reply.ok()) return Succeed(write_(completion), is_write_);
  call_.RecordResult(completion.reply.error);
  Finish(ToStatus(completion.reply));
}

}  // namespace pando::api
