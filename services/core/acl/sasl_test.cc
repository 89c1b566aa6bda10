#include <string>
#include <vector>

#include "acl/permission.h"
#include "acl/scheme.h"
#include "codec/stored_detail.h"
#include "gtest/gtest.h"

namespace pando::acl {
namespace {

constexpr uint32_t kBeforeSasl = kSaslMachineVersion - 1;

model::Identity SaslUser(std::string name) { return {kSaslScheme, std::move(name)}; }
model::Acl ReadableBy(model::Identity identity) { return {{model::kRead, std::move(identity)}}; }

TEST(SaslScheme, TakesTheNamesThatZooKeeperTakes) {
  model::Acl out;
  for (const char* name : {"ann", "ann@EXAMPLE.COM", "kafka/host@EXAMPLE.COM", "a/b/c", ""}) {
    EXPECT_TRUE(Resolve(ReadableBy(SaslUser(name)), {}, kSaslMachineVersion, &out).ok()) << name;
    EXPECT_EQ(out, ReadableBy(SaslUser(name)));
  }
  for (const char* name : {"a@b@c", "a/b/c@d", "a@b/c"}) {
    EXPECT_FALSE(Resolve(ReadableBy(SaslUser(name)), {}, kSaslMachineVersion, &out).ok()) << name;
  }
}

// Servers of the first release apply the same log.
TEST(SaslScheme, IsUnknownToEarlierVersionsOfTheStateMachine) {
  model::Acl out;
  EXPECT_EQ(codec::EncodeDetail(Resolve(ReadableBy(SaslUser("ann")), {}, kBeforeSasl, &out)),
            "there is no scheme sasl: it is world, auth, digest, ip or x509");
  const model::Acl creator = ReadableBy({kAuthScheme, ""});
  EXPECT_FALSE(Resolve(creator, {SaslUser("ann")}, kBeforeSasl, &out).ok());

  const std::vector<model::Identity> caller = {SaslUser("ann"), {kDigestScheme, "ann:x"}};
  ASSERT_TRUE(Resolve(creator, caller, kBeforeSasl, &out).ok());
  EXPECT_EQ(out, ReadableBy(caller[1]));
  ASSERT_TRUE(Resolve(creator, caller, kSaslMachineVersion, &out).ok());
  EXPECT_EQ(out, (model::Acl{{model::kRead, caller[0]}, {model::kRead, caller[1]}}));
}

TEST(SaslScheme, UserSuperMatchesEveryEntryOfTheSchemeAndNoOther) {
  const model::Acl acl = {{model::kRead, SaslUser("ann")}, {model::kWrite, {kX509Scheme, "CN=a"}}};
  EXPECT_TRUE(Allows(acl, model::kRead, {SaslUser("super")}));
  EXPECT_FALSE(Allows(acl, model::kWrite, {SaslUser("super")}));
  EXPECT_EQ(Granted(acl, {SaslUser("super")}), model::kRead);
  EXPECT_EQ(Granted(acl, {SaslUser("bob"), {kX509Scheme, "super"}}), 0u);
  EXPECT_FALSE(Allows(ReadableBy(SaslUser("super")), model::kRead, {SaslUser("ann")}));
}

}  // namespace
}  // namespace pando::acl
