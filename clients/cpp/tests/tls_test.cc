#include "pando/v1/tree.grpc.pb.h"
#include "world.h"

namespace pando::client {
namespace {

using testing::ContainsRegex;
using testing::HasSubstr;

using TlsTest = World;

// The messages of OpenSSL and BoringSSL.
constexpr char kNotTrusted[] = "certificate verify failed|CERTIFICATE_VERIFY_FAILED";

Tls Trusting(const nlohmann::json& server, const std::string& authority) {
  return {.ca = server.at(authority)};
}

Tls Mutual(const nlohmann::json& server) {
  Tls tls = Trusting(server, "ca");
  tls.certificate = server.at("certificate");
  tls.key = server.at("key");
  return tls;
}

void IsRefused(const nlohmann::json& server, std::optional<Tls> tls, const std::string& why) {
  Takes(seconds(1), milliseconds(1500), [&] {
    const auto session = Session::Connect({.endpoints = {server.at("endpoint")},
                                           .connect_timeout = seconds(1),
                                           .attempt_timeout = milliseconds(500),
                                           .tls = std::move(tls)});
    ASSERT_THAT(session, FailedWith(Reason::kNoServer));
    EXPECT_THAT(std::string(session.status().message()), ContainsRegex(why));
  });
}

TEST_F(TlsTest, Tls) {
  const nlohmann::json server = Ask("tls");
  const auto session =
      World::Connect({.endpoints = {server.at("endpoint")}, .tls = Mutual(server)});
  const v1::WhoAmIResponse me =
      Must(session->Call(&v1::TreeService::Stub::PrepareAsyncWhoAmI, v1::WhoAmIRequest()));
  EXPECT_THAT(me.ShortDebugString(), HasSubstr("x509"));
  // The certificate is for the address, but it must be for the name.
  const auto resolver = [&](const std::string&) {
    return std::vector{server.at("endpoint").get<std::string>()};
  };
  EXPECT_THAT(Session::Connect({.endpoints = {"other.test:1"},
                                .connect_timeout = milliseconds(500),
                                .tls = Mutual(server),
                                .resolver = resolver}),
              FailedWith(Reason::kNoServer));
  // The server closes the connection, and reports the reason only in its log.
  IsRefused(server, Trusting(server, "ca"), "no session within 1000 ms");
  IsRefused(server, std::nullopt, "no session within 1000 ms");
  IsRefused(server, Trusting(server, "other_ca"), kNotTrusted);
  const nlohmann::json expired = Ask("tls expired");
  IsRefused(expired, Mutual(expired), kNotTrusted);
}

TEST_F(TlsTest, KeyFormsAndEndpointLists) {
  const nlohmann::json server = Ask("keys");
  const std::string list = "\xef\xbb\xbf " + server.at("endpoint").get<std::string>() + ",\r\n";
  const auto connect = [&](const nlohmann::json& form) {
    return Session::Connect({.endpoints = {list, ""}, .tls = Mutual(form)}).status();
  };
  for (const nlohmann::json& form : server.at("usable")) {
    EXPECT_EQ(connect(form), absl::OkStatus()) << form.at("name");
  }
  for (const nlohmann::json& form : server.at("unusable")) {
    const absl::Status refused = connect(form);
    EXPECT_TRUE(absl::IsInvalidArgument(refused)) << form.at("name") << ": " << refused;
    EXPECT_THAT(std::string(refused.message()), HasSubstr(form.at("says").get<std::string>()));
  }
}

TEST_F(TlsTest, CertificateRequiresAKey) {
  EXPECT_THAT(Session::Connect({.endpoints = endpoints(), .tls = Tls{.certificate = "x"}}),
              FailedWith(Reason::kInvalidArgument));
}

}  // namespace
}  // namespace pando::client
