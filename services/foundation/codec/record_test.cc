#include "codec/record.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <string>

#include "base/rng.h"

namespace pando::codec {
namespace {

TEST(NodeRecord, SingleFieldsAreReadAsTheyWereEncoded) {
  base::Rng rng(1);
  const auto number = [&] { return rng.Chance(400) ? 0 : rng.Below(uint64_t{1} << rng.Below(63)); };
  for (int i = 0; i < 10'000; ++i) {
    const std::string data(rng.Below(4), '\xff');
    NodeRecord node{.kind = static_cast<model::NodeKind>(rng.Below(4)),
                    .modify_revision = model::Revision(number()),
                    .ctime = {-static_cast<int64_t>(number())},
                    .acl_version = static_cast<int64_t>(number()),
                    .owner = model::SessionId(number()),
                    .ttl_ms = static_cast<int64_t>(number()),
                    .acl = static_cast<AclId>(number())};
    if (rng.Chance(800)) node.data = data;
    const std::string bytes = EncodeNode(node);
    ASSERT_EQ(KindOfNode(bytes), node.kind);
    ASSERT_EQ(AclOfNode(bytes), node.acl);
    ASSERT_EQ(DataOfNode(bytes), node.data.value_or(""));
  }
}

}  // namespace
}  // namespace pando::codec
