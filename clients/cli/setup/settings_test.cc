#include "cli/setup/settings.h"

#include <gtest/gtest.h>

#include <random>

#include "cli/setup/record.h"

namespace pando::cli::setup {
namespace {

TEST(SetupSettings, AChangeKeepsAllOtherLines) {
  EXPECT_EQ(WithSettings("# a = 1\na = 1  # why\nb = [\n 'x=1',\n]\nc = [::1]:7\nd='4'",
                         {{"a", "1"}, {"b", "2"}, {"e", ""}}),
            "# a = 1\na = 1  # why\nb = \"2\"\nc = [::1]:7\nd='4'\ne = \"\"\n");
}

TEST(SetupSettings, AnEmptyValueCanRemoveItsSetting) {
  EXPECT_EQ(WithSettings("a = 1\nb = ''\n", {{"a", ""}, {"c", ""}}, /*removes_empty=*/true),
            "b = ''\n");
}

TEST(SetupSettings, AnArrayIsReadAsItsFlagTakesIt) {
  EXPECT_EQ(ParseSettings("a = [ # why\n 'x', \"y #\",\n z,\n]\nb = \"x\", 'y' # 'z'\nc = [::1]:7\n"
                          "admin-identity = ['x509:CN=a,O=b', 'ip:::1']"),
            (Settings{{"a", "x,y #,z"},
                      {"b", "x,y"},
                      {"c", "[::1]:7"},
                      {"admin-identity", "x509:CN=a,O=b;ip:::1"}}));
}

TEST(SetupSettings, AnyValueIsReadAsItWasWritten) {
  constexpr std::string_view kCharacters = "au05c \t\n\"'\\#;=[]";
  for (uint32_t seed = 0; seed < 2'000; ++seed) {
    std::mt19937 random(seed);
    Settings settings;
    for (const char* name : {"a", "b", "c"}) {
      for (size_t i = random() % 8; i > 0; --i)
        settings[name] += kCharacters[random() % kCharacters.size()];
    }
    ASSERT_EQ(ParseSettings(WithSettings("", settings)), settings) << "seed " << seed;
  }
}

constexpr char kRecordOfVersion1[] =
    R"({"version":1,"cluster_id":"own","hosts":[[3,"c"]],"applications":[{"name":"shop",)"
    R"("paths":["/a","/b"],"has_root":false,"digest":"shop:x","secret_namespace":"n"}]})";

TEST(SetupRecord, Version1IsReadWhole) {
  EXPECT_EQ(RecordText(ParseRecord(kRecordOfVersion1, "own").value(), "own"), kRecordOfVersion1);
  EXPECT_TRUE(ParseRecord(kRecordOfVersion1, "other").value().hosts.empty());
}

TEST(SetupRecord, Version2IsReadWhole) {
  constexpr char kRecord[] =
      R"({"version":2,"cluster_id":"own","hosts":[],"applications":[],"administrators":["ann"]})";
  EXPECT_EQ(RecordText(ParseRecord(kRecord, "own").value(), "own"), kRecord);
  EXPECT_TRUE(ParseRecord(kRecord, "other").value().administrators.empty());
}

TEST(SetupRecord, DamageIsAnErrorThatNamesTheNode) {
  for (const char* text : {"", "[]", R"({"version":2})", R"({"version":3})",
                           R"({"version":1,"applications":[{"name":"../a"}]})"}) {
    EXPECT_NE(ParseRecord(text, "own").status().message().find(kRecordPath), std::string::npos)
        << text;
  }
}

}  // namespace
}  // namespace pando::cli::setup
