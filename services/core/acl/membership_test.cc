#include "acl/membership.h"

#include "absl/strings/str_cat.h"
#include "acl/scheme.h"
#include "gtest/gtest.h"

namespace pando::acl {
namespace {

TEST(CheckRole, RefusalNamesTheNeededRoleAndTheCallers) {
  using enum model::NamespaceRole;
  for (const model::NamespaceRole role : {kRead, kWrite}) {
    for (const model::NamespaceRole needed : {kWrite, kAdmin}) {
      if (role >= needed) continue;
      model::Namespace space;
      space.path = "/app";
      space.members = {{kAnyone, role}};
      EXPECT_EQ(CheckRole(space, needed, {}).detail,
                absl::StrCat("this needs the role ", model::RoleName(needed),
                             " in the namespace /app, and the caller has ", model::RoleName(role)));
    }
  }
}

}  // namespace
}  // namespace pando::acl
