#include "api/places_call.h"

#include <utility>

#include "api/errors.h"
#include "base/check.h"

namespace pando::api {

using model::Error;

std::shared_ptr<Reactor> PlacesCall::Start(const Call& call, const v1::RequestHeader& header,
                                           const std::string& name, recipe::Listing::Data data,
                                           WriteResponse write) {
  const auto self =
      std::make_shared<PlacesCall>(call, recipe::Listing(name, data), std::move(write));
  Error error = call.Authorize(header, &self->caller_);
  if (error.ok()) error = CheckPath(name);
  if (error.ok()) {
    self->SetTenant(name, self->caller_);
    self->PostPage();
  } else {
    self->End(error);
  }
  return self;
}

PlacesCall::PlacesCall(const Call& call, recipe::Listing listing, WriteResponse write)
    : SingleResponseCall(call), write_(std::move(write)), listing_(std::move(listing)) {}

void PlacesCall::PostPage() { Post(MakeQuery(caller_, call_.Deadline(), listing_.NextPage())); }

void PlacesCall::OnReply(io::Completion& completion) {
  if (finished()) return;
  model::Reply& reply = completion.reply;
  if (recipe::Listing::IsError(reply)) return End(reply.error);
  const model::Revision revision = reply.revision;
  if (!listing_.Add(std::move(reply))) return PostPage();
  if (const Error error = listing_.CheckNoContender(); !error.ok()) return End(error);
  Succeed(write_(revision, listing_.TakePlaces()));
}

}  // namespace pando::api
