#include "cli/output/acl_text.h"

#include "gtest/gtest.h"

namespace pando::cli {
namespace {

TEST(AclText, EntriesRoundTrip) {
  for (const char* text : {"world:anyone:cdrwa", "digest:ann:J1scEM42CKaLPP5+ElgpgGsuONg=:rw",
                           "ip:2001:db8::/32:r", "x509:CN=ann,O=Example:a", "auth::cd"}) {
    const absl::StatusOr<model::AclEntry> entry = ParseAclEntry(text);
    ASSERT_TRUE(entry.ok()) << entry.status();
    EXPECT_EQ(AclEntryText(*entry), text);
  }
}

TEST(AclText, PermissionsMayHaveAnyOrder) {
  const absl::StatusOr<model::AclEntry> entry = ParseAclEntry("world:anyone:awr");
  ASSERT_TRUE(entry.ok());
  EXPECT_EQ(entry->permissions, model::kAdmin | model::kWrite | model::kRead);
  EXPECT_EQ(AclEntryText(*entry), "world:anyone:rwa");
}

TEST(AclText, ErrorContainsTheInvalidEntry) {
  for (const char* text : {"", "world", "world:anyone", "world:anyone:", "world:anyone:x",
                           "world:anyone:R", "world:anyone:r w"}) {
    const absl::StatusOr<model::AclEntry> entry = ParseAclEntry(text);
    ASSERT_FALSE(entry.ok()) << text;
    EXPECT_NE(entry.status().message().find(text), absl::string_view::npos);
  }
}

TEST(AclText, PlainPasswordIsRejected) {
  for (const char* text : {"digest:ann:r", "digest:ann:secret:cdrwa", "digest:ann:x:r",
                           "digest:ann:J1scEM42CKaLPP5+ElgpgGsuON==:r"}) {
    const absl::StatusOr<model::AclEntry> entry = ParseAclEntry(text);
    ASSERT_TRUE(absl::IsInvalidArgument(entry.status())) << text;
    const std::string message(entry.status().message());
    EXPECT_NE(message.find("pando acl digest"), std::string::npos);
    EXPECT_EQ(message.find("secret"), std::string::npos) << "the password is printed";
  }
}

TEST(AclText, ConvertsToAndFromProto) {
  const model::Acl acl = {{model::kRead, {"world", "anyone"}}, {model::kAdmin, {"digest", "a:b"}}};
  AclEntries entries;
  ToProto(acl, &entries);
  EXPECT_EQ(ToModel(entries), acl);
  EXPECT_EQ(AclText(acl), "world:anyone:r digest:a:b:a");
}

}  // namespace
}  // namespace pando::cli
