#include <string>
#include <variant>
#include <vector>

#include "config/config.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace pando::server {
namespace {

std::variant<Config, Exit> ParseWith(std::vector<const char*> words) {
  words.insert(words.begin(), {"pandod", "--id", "1", "--data-dir", "/d"});
  return ParseConfig(static_cast<int>(words.size()), words.data());
}

TEST(AuthenticationFlags, FillTheOptionsOfSasl) {
  const Config config =
      std::get<Config>(ParseWith({"--sasl-users", "u", "--sasl-section", "Zk", "--sasl-keytab", "k",
                                  "--sasl-principal", "zookeeper/a@X", "--sasl-strip", "realm",
                                  "--sasl-super-users", "ann, kafka/a", "--require-auth", "sasl"}));
  EXPECT_EQ(config.sasl.users_file, "u");
  EXPECT_EQ(config.sasl.section, "Zk");
  EXPECT_EQ(config.sasl.acceptor.keytab, "k");
  EXPECT_EQ(config.sasl.acceptor.principal, "zookeeper/a@X");
  EXPECT_FALSE(config.sasl.strip.host);
  EXPECT_TRUE(config.sasl.strip.realm);
  EXPECT_THAT(config.sasl.super_users, testing::ElementsAre("ann", "kafka/a"));
  EXPECT_THAT(config.access.required_schemes, testing::ElementsAre("sasl"));
  EXPECT_THAT(config.access.administrators, testing::IsEmpty())
      << "with a superuser, not everyone is one";
}

TEST(AuthenticationFlags, MistakesAreRefused) {
  const std::pair<std::vector<const char*>, const char*> mistakes[] = {
      {{"--require-auth", "sasl"}, "requires --sasl-users or --sasl-keytab"},
      {{"--require-auth", "x509"}, "requires --tls-client-ca"},
      {{"--require-auth", "true"}, "one or more of sasl, x509 and digest"},
      {{"--require-auth", "ip"}, "one or more of sasl, x509 and digest"},
      {{"--sasl-super-users", "ann"}, "requires --sasl-users or --sasl-keytab"},
      {{"--sasl-users", "u", "--sasl-super-users", "a,,b"}, "empty item"},
      {{"--sasl-keytab", "k", "--sasl-strip", "user"}, "host, realm, or both"},
      {{"--sasl-keytab", "k", "--sasl-section", "Zk"}, "requires --sasl-users"}};
  for (const auto& [words, cause] : mistakes) {
    EXPECT_THAT(std::get<Exit>(ParseWith(words)).text, testing::HasSubstr(cause));
  }
}

TEST(AuthenticationFlags, WarnThatAnyoneHasADigest) {
  EXPECT_THAT(std::get<Config>(ParseWith({"--require-auth", "digest"})).warnings,
              testing::Contains(testing::HasSubstr("keeps nobody out")));
}

}  // namespace
}  // namespace pando::server
