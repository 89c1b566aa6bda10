#include "api/hold_token.h"

#include <cstdint>
#include <string>
#include <string_view>

#include "acl/digest.h"
#include "api/errors.h"
#include "base/hash.h"
#include "base/wire.h"
#include "model/limits.h"

namespace pando::api {

std::string HoldToken::Encode(model::ClusterId cluster) const {
  std::string bytes = secret;
  base::Writer writer(&bytes);
  for (const uint64_t number : {cluster.value(), session.value(), subject, fencing_token.value()}) {
    writer.Fixed64(number);
  }
  writer.Fixed64(base::Hash64(bytes, 0));
  return bytes;
}

model::Error HoldToken::Decode(std::string_view bytes, model::ClusterId cluster) {
  base::Reader reader(bytes);
  secret = reader.Raw(model::kTokenBytes);
  const model::ClusterId issuer(reader.Fixed64());
  session = model::SessionId(reader.Fixed64());
  subject = reader.Fixed64();
  fencing_token = model::Revision(reader.Fixed64());
  if (!session || Encode(issuer) != bytes)
    return InvalidArgument("resume_token is not from a response of Hold");
  if (!cluster) return {.reason = model::Reason::kNoLeader};
  if (issuer == cluster) return {};
  return {.reason = model::Reason::kSessionExpired,
          .detail = "the hold belongs to another ensemble, or to this one before a restore"};
}

void HoldToken::ApplyTo(Caller* caller) const {
  caller->header.session = session;
  caller->header.request = {};
  caller->token_hash = acl::Sha256(secret);
}

}  // namespace pando::api
