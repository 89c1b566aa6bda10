#include "data_dir/admin_credential.h"

#include <filesystem>
#include <string>

#include "data_dir/testing/folder_fixture.h"

namespace pando::server {
namespace {

class AdminCredentialTest : public FolderFixture {
 protected:
  absl::StatusOr<model::Identity> Credential(
      const std::string& folder, acl::DigestAlgorithm algorithm = acl::DigestAlgorithm::kSha1) {
    return ReadOrCreateAdminCredential(Disk(folder).get(), algorithm);
  }
};

TEST_F(AdminCredentialTest, EachDirectoryGetsItsOwnPasswordOnce) {
  const std::string id = Credential("a").value().id;
  const std::string line = Read("a/admin.auth");
  ASSERT_THAT(line, testing::MatchesRegex("digest:admin:[0-9a-f]{32}\n"));
  EXPECT_EQ(id, acl::DigestOf(line.substr(7, line.size() - 8)));
  EXPECT_EQ(Credential("a").value().id, id);
  EXPECT_EQ(Read("a/admin.auth"), line);
  EXPECT_NE(Credential("b").value().id, id);
}

TEST_F(AdminCredentialTest, OtherUsersCannotReadTheNewPassword) {
  using std::filesystem::perms;
  Write("a/");
  ASSERT_EQ(Credential("a").status(), absl::OkStatus());
  EXPECT_EQ(std::filesystem::status(Path("a/admin.auth")).permissions() & perms::others_all,
            perms::none);
}

TEST_F(AdminCredentialTest, OperatorsLineIsHashedAsZooKeeperDoes) {
  Write("a/admin.auth", "\n  digest:super:test \r\n\n");
  const model::Identity identity = Credential("a").value();
  EXPECT_EQ(identity.scheme, "digest");
  EXPECT_EQ(identity.id, "super:D/InIHSb7yEEbrWz8b9l71RjZJU=");
  EXPECT_EQ(Credential("a", acl::DigestAlgorithm::kSha256).value().id,
            acl::DigestOf("super:test", acl::DigestAlgorithm::kSha256));
}

TEST_F(AdminCredentialTest, MalformedFileIsNeitherReplacedNorShown) {
  for (const char* text : {"", "admin:hunter2", "sasl:admin:hunter2", "digest:hunter2",
                           "digest:hunter2:", "digest:a:hunter2\ndigest:b:hunter2"}) {
    SCOPED_TRACE(text);
    Write("a/admin.auth", text);
    const absl::Status status = Credential("a").status();
    EXPECT_TRUE(Fails(status, absl::StatusCode::kInvalidArgument, "admin.auth is not one line"));
    EXPECT_EQ(status.ToString().find("hunter2"), std::string::npos);
    EXPECT_EQ(Read("a/admin.auth"), text);
  }
}

}  // namespace
}  // namespace pando::server
