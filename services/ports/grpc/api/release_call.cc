#include "api/release_call.h"

#include <utility>
#include <variant>

#include "acl/permission.h"
#include "api/errors.h"
#include "base/check.h"
#include "recipe/claim.h"

namespace pando::api {

std::shared_ptr<Reactor> ReleaseCall::Start(const Call& call, const v1::RequestHeader& header,
                                            const std::string& path, const std::string& name,
                                            int64_t claim_id, v1::ResponseHeader* response) {
  const auto self = std::make_shared<ReleaseCall>(call, response);
  model::Error error = call.Authorize(header, &self->caller_);
  const recipe::Claim claim{.session = self->caller_.header.session, .id = claim_id};
  if (error.ok() && !claim.session) error = SessionRequired();
  if (error.ok()) error = CheckPath(path.empty() ? name : path);
  if (error.ok()) error = recipe::CheckClaim(claim);
  if (!error.ok()) {
    self->End(error);
    return self;
  }
  if (!path.empty()) {
    self->releaser_.emplace(path, claim.session);
  } else if (claim_id == 0) {
    self->releaser_.emplace(recipe::PlacePath(name, claim), claim.session);
  } else {
    // An id stands for one write, and this may take two. A claim is safe to release again anyway.
    self->caller_.header.request = {};
    self->releaser_.emplace(name, claim.session, claim_id);
  }
  self->Execute(self->releaser_->Start());
  return self;
}

ReleaseCall::ReleaseCall(const Call& call, v1::ResponseHeader* response)
    : SingleResponseCall(call), deadline_(call.Deadline()), response_(response) {}

void ReleaseCall::OnReply(io::Completion& completion) {
  CHECK(releaser_);
  if (!finished()) {
    server_->WriteHeader(completion.reply.revision, completion.stream_revision, response_);
  }
  caller_.header.request = {};  // the first write has used it up
  Execute(releaser_->OnReply(completion.reply));
}

void ReleaseCall::Execute(recipe::Releaser::Step step) {
  if (const auto* error = std::get_if<model::Error>(&step)) return End(*error);
  if (auto* list = std::get_if<model::List>(&step)) {
    Post({.deadline = deadline_, .body = model::Query{{acl::kSuper}, {}, std::move(*list)}});
  } else {
    Post(MakeCommand(*server_, caller_, deadline_, std::get<model::Transaction>(std::move(step))));
  }
}

}  // namespace pando::api
