#include "peer/member_names.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <utility>
#include <vector>

namespace pando::peer {
namespace {

using testing::HasSubstr;

const model::ServerId kMember(1);
const model::ServerId kNonMember(9);

// A certificate without a signature, for `names` such as "DNS:a.example,IP:127.0.0.1".
tls::X509Certificate CertificateFor(const std::string& names) {
  tls::X509Certificate certificate(X509_new());
  X509_EXTENSION* extension =
      X509V3_EXT_conf_nid(nullptr, nullptr, NID_subject_alt_name, names.c_str());
  EXPECT_NE(extension, nullptr) << names;
  EXPECT_EQ(X509_add_ext(certificate.get(), extension, -1), 1);
  X509_EXTENSION_free(extension);
  return certificate;
}

// Returns why the server is refused; "" if it is not.
std::string Refusal(std::vector<std::string> allowed, const std::string& names,
                    const std::string& address, model::ServerId id = kNonMember) {
  MemberNames members(std::move(allowed));
  members.Set({{kMember, "pando-1.example:7401"}});
  io::PeerHello hello;
  hello.id = id;
  hello.self.peer_address = address;
  return std::string(members.Check(CertificateFor(names).get(), hello).message());
}

TEST(MemberNames, CertificateMustMatchServerHost) {
  const std::string one = "DNS:pando-1.example";
  EXPECT_EQ(Refusal({}, one, "pando-1.example:7401", kMember), "");
  EXPECT_THAT(Refusal({}, one, "pando-2.example:7401"), HasSubstr("server 9 is pando-2.example"));
  EXPECT_THAT(Refusal({}, "DNS:pando-2.example", "pando-2.example:7401", kMember),
              HasSubstr("server 1 is pando-1.example"));
}

TEST(MemberNames, OnlyACertificateForItsIdLetsAMemberMove) {
  const auto refusal = [](const std::string& name) {
    return Refusal({"*.pando.internal"}, "DNS:new.example,DNS:" + name, "new.example:1", kMember);
  };
  EXPECT_EQ(refusal("server-1.pando.internal"), "");
  EXPECT_THAT(refusal("server-11.pando.internal"), HasSubstr("server 1 is pando-1.example"));
  EXPECT_THAT(refusal("*.pando.internal"), HasSubstr("server 1 is pando-1.example"));
}

TEST(MemberNames, RejectsHostsOutsideAllowedNames) {
  const std::string application = "DNS:shop.example";
  EXPECT_EQ(Refusal({}, application, "shop.example:7401"), "") << "any name is allowed";
  EXPECT_THAT(Refusal({"pando-1.example", "*.pando.example"}, application, "shop.example:7401"),
              HasSubstr("--peer-names allows pando-1.example, *.pando.example"));
}

TEST(MemberNames, AllowedNamesMatchHostsAndSubdomains) {
  const std::vector<std::string> allowed = {"pando-1.example", "*.Pando.example", "::1"};
  EXPECT_EQ(Refusal(allowed, "DNS:pando-1.example", "pando-1.example:1"), "");
  EXPECT_EQ(Refusal(allowed, "DNS:a.b.pando.example", "a.b.pando.example:1"), "");
  EXPECT_EQ(Refusal(allowed, "DNS:*.pando.example", "a.pando.example:1"), "");
  EXPECT_EQ(Refusal(allowed, "IP:::1", "[::1]:1"), "");
  EXPECT_NE(Refusal(allowed, "DNS:pando.example", "pando.example:1"), "");
  EXPECT_NE(Refusal(allowed, "DNS:evilpando.example", "evilpando.example:1"), "");
  EXPECT_NE(Refusal(allowed, "DNS:a.pando.example.evil", "a.pando.example.evil:1"), "");
}

TEST(MemberNames, IgnoresCaseAndAFinalDot) {
  EXPECT_EQ(Refusal({"*.Pando.example."}, "DNS:a.PANDO.example", "a.pando.example:1"), "");
  EXPECT_EQ(Refusal({"A.pando.example."}, "DNS:a.pando.example", "a.Pando.example.:1"), "");
}

TEST(MemberNames, RejectsCallerWithoutCertificate) {
  EXPECT_FALSE(MemberNames({}).Check(nullptr, {}).ok());
}

}  // namespace
}  // namespace pando::peer
