// The profiles of tests/conformance/profiles.py.
#include <string>

#include "pando/client/credentials.h"
#include "world.h"

namespace pando::client {
namespace {

using testing::HasSubstr;
using testing::Not;

using Profiles = World;

TEST_F(Profiles, Profile) {
  const nlohmann::json table = Ask("profiles").at("profiles");
  for (const nlohmann::json& one : table.at("usable")) {
    SCOPED_TRACE(one.at("path"));
    const auto session = Connect(Must(OptionsFromProfile(one.at("path"))));
    ASSERT_NE(session, nullptr);
    Must(session->Get(GetOf(one.at("node"))));
  }
  for (const nlohmann::json& one : table.at("unusable")) {
    const absl::StatusOr<Options> options = OptionsFromProfile(one.at("path"));
    EXPECT_THAT(options, FailedWith(Reason::kInvalidArgument)) << one.at("path");
    const std::string message(options.status().message());
    for (const std::string part : one.at("says")) EXPECT_THAT(message, HasSubstr(part));
    for (const std::string part : table.at("secrets")) EXPECT_THAT(message, Not(HasSubstr(part)));
  }
  for (const std::string path : table.at("distrusting")) {
    Options options = Must(OptionsFromProfile(path));
    options.connect_timeout = milliseconds(500);
    EXPECT_THAT(Session::Connect(options), FailedWith(Reason::kNoServer)) << path;
  }

  Options options = Must(OptionsFromProfile(table.at("renewable")));
  options.session_timeout = options.operation_timeout = seconds(60);
  const auto session = Connect(options);
  ASSERT_NE(session, nullptr);
  Ask("reissue");
  Must(session->Get(GetOf("/renewed")));
  Ask("downgrade");
  EXPECT_THAT(Session::Connect(options).status().ToString(), HasSubstr("tls has changed"));
}

}  // namespace
}  // namespace pando::client
