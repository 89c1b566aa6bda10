#include "acl/describe.h"

#include <string_view>

#include "acl/scheme.h"
#include "model/limits.h"

namespace pando::acl {
namespace {

std::string_view PublicId(const model::Identity& identity) {
  const std::string_view id = identity.id;
  return identity.scheme == std::string_view{kDigestScheme} ? id.substr(0, id.find(':')) : id;
}

}  // namespace

model::Identity WithoutSecret(model::Identity identity) {
  identity.id.resize(PublicId(identity).size());
  return identity;
}

[[gnu::flatten]] std::string Describe(const std::vector<model::Identity>& identities) {
  std::string text;
  for (const model::Identity& identity : identities) {
    if (identity.scheme == kAnyone.scheme) continue;
    if (!text.empty()) text.push_back(' ');
    const std::string_view id = PublicId(identity);
    if (text.size() + id.size() > model::kIdentityBytesMax) return text.append("...");
    text.append(identity.scheme).push_back(':');
    text.append(id);
  }
  return text;
}

}  // namespace pando::acl
