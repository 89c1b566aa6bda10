#include "cli/connection/credentials.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

#include "absl/strings/str_cat.h"

namespace pando::cli {
namespace {

using ::testing::AllOf;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::Not;

template <class Value>
std::string Refusal(const absl::StatusOr<Value>& parsed) {
  EXPECT_TRUE(absl::IsInvalidArgument(parsed.status()));
  return absl::StrCat(parsed.status().message());
}

TEST(Credentials, BlankLinesCommentsAndOuterBlanksAreIgnored) {
  const auto parsed = ParseCredentials("# note: mine\n\n  digest:ann:a b#c, \t\ndigest:bob:x");
  ASSERT_TRUE(parsed.ok()) << parsed.status();
  EXPECT_THAT(*parsed, ElementsAre("digest:ann:a b#c,", "digest:bob:x"));
}

TEST(Credentials, AFileWithoutOneIsRefused) {
  for (const char* text : {"", " \n\n", "# digest:ann:secret\n"}) {
    EXPECT_THAT(Refusal(ParseCredentials(text)), HasSubstr("no credential"));
  }
}

TEST(Credentials, ErrorsNameTheLineButNotTheSecret) {
  for (const std::string line : {"secret", "\"digest:ann:secret\"", "PANDO_AUTH=digest:ann:secret",
                                 "digest:ann:secret\xfc", "digest:ann:secret\x1b"}) {
    EXPECT_THAT(Refusal(ParseCredentials("digest:bob:x\n\n" + line)),
                AllOf(HasSubstr("line 3: "), Not(HasSubstr("secret"))));
  }
}

TEST(Credentials, APasswordIsItsOnlyLine) {
  EXPECT_EQ(ParsePassword("\n# pass, word \n\n").value_or("refused"), "# pass, word ");
  EXPECT_EQ(ParsePassword("grün\n").value_or("refused"), "grün");
  EXPECT_THAT(Refusal(ParsePassword("\n")), HasSubstr("no password"));
  EXPECT_THAT(Refusal(ParsePassword("one\n\ntwo\n")), HasSubstr("line 3: "));
}

}  // namespace
}  // namespace pando::cli
