#include "config/config_file.h"

#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "base/rng.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace pando::server {
namespace {

using testing::HasSubstr;
using testing::StartsWith;

constexpr ConfigKey kFileKeys[] = {{"id", ValueKind::kWord},
                                   {"listen", ValueKind::kWord},
                                   {"join", ValueKind::kWordList},
                                   {"data-dir", ValueKind::kPath},
                                   {"admins", ValueKind::kIdentities}};

// Returns "NAME=VALUE|" for each entry, or the error.
std::string EntriesOf(std::string_view text) {
  const absl::StatusOr<std::vector<ConfigEntry>> entries = ParseConfigFile(text, kFileKeys);
  if (!entries.ok()) return static_cast<std::string>(entries.status().message());
  std::string all;
  for (const ConfigEntry& entry : *entries) {
    absl::StrAppend(&all, base::View(kFileKeys[entry.key].name), "=", entry.value, "|");
  }
  return all;
}

TEST(ConfigFile, ValuesMeanWhatTheySay) {
  const std::pair<const char*, const char*> cases[] = {
      {"", ""},
      {"# a\n; b\n\n[DEFAULT]\n  id=1", "id=1|"},
      {"\"id\"\t=\t'1'# one", "id=1|"},
      {"id = 1#one", "id=1|"},
      {"id = 1,", "id=1|"},
      {"id = [1]", "id=1|"},
      {"id = 1,048,576", "id=1,048,576|"},
      {"id = \"\"\njoin = []", "id=|join=|"},
      {"data-dir = pando data # fast", "data-dir=pando data|"},
      {"data-dir = /d #fast", "data-dir=/d|"},
      {"data-dir = a,b;c#2=d", "data-dir=a,b;c#2=d|"},
      {"data-dir = jo's data", "data-dir=jo's data|"},
      {"data-dir = \" a # b ; c \" # \"d\"", "data-dir= a # b ; c |"},
      {R"(data-dir = "caf\u00e9 \"x\"")", "data-dir=café \"x\"|"},
      {R"(data-dir = '\u00e9\')", R"(data-dir=\u00e9\|)"},
      {"listen = [::1]:7400\nadmins = ip:::1", "listen=[::1]:7400|admins=ip:::1|"},
      {"join = [::1]:1, b:2, # both", "join=[::1]:1, b:2,|"},
      {"join = \"a:1\", 'b:2'", "join=a:1,b:2|"},
      {"join = [[::1]:1,b:2]", "join=[::1]:1,b:2|"},
      {"join = [ # all\n \"[::1]:1\", # one ]\n\n# 'x',\n 'b:2',\n] # end\nid = 1",
       "join=[::1]:1,b:2|id=1|"},
      {"admins = x509:CN=a,O=b c ; ip:::1", "admins=x509:CN=a,O=b c ; ip:::1|"},
      {R"(admins = ["x509:CN=Doe\, Jo", "ip:::1"])", R"(admins=x509:CN=Doe\, Jo;ip:::1|)"},
  };
  for (const auto& [text, entries] : cases) EXPECT_EQ(EntriesOf(text), entries) << text;
}

TEST(ConfigFile, RefusesWithLineAndCause) {
  const std::pair<const char*, const char*> cases[] = {
      {"id = 1", "id is already set in line 1"},
      {"data-dir", "expected NAME = VALUE"},
      {"data-dir: /d", "expected NAME = VALUE"},
      {"data-dir =", "the value is missing"},
      {"data-dir = # later", "the value is missing"},
      {"data-dir == d", "a second '='"},
      {"data-dir = \"d\njoin = \"a\"", "is not closed"},
      {"data-dir = d\"", "ends with a quote"},
      {"data-dir = “d”", "typographic quote"},
      {"data-dir = \"\"\"\nd\"\"\"", "triple quotes"},
      {"data-dir = \"d\" ; fast", "a comment starts with #"},
      {"data-dir = d ; fast", "cannot tell whether ';'"},
      {"data-dir = d // fast", "cannot tell whether '//'"},
      {"data-dir = C# things", "cannot tell whether '#'"},
      {"data-dir = my disk #2", "cannot tell whether '#'"},
      {"data-dir = d,", "cannot tell whether ','"},
      {"data-dir = [a, b]", "expected one value"},
      {"join = a:1,\\\nb:2", "does not continue a line"},
      {"join = [a:1,,b:2]", "empty item"},
      {"join = [\"a:1\"\n\"b:2\"]", "expected ',' or ']' before '\"b:2\"]' in line 4"},
      {"join = [a:1,\nlisten=[::1]", "'[' is not closed"},
      {"join = [a:1,", "'[' is not closed"},
      {"[server]", "no sections"},
      {"data_dir = d", "did you mean data-dir?"},
      {"PANDO_DATA_DIR=d", "did you mean data-dir?"},
  };
  for (const auto& [text, cause] : cases) {
    const std::string error = EntriesOf(absl::StrCat("id = 1\n\n", text));
    EXPECT_THAT(error, StartsWith("3: ")) << text;
    EXPECT_THAT(error, HasSubstr(cause)) << text;
  }
}

TEST(ConfigFile, WarnsOfBackslashesThatTomlWouldRemove) {
  const auto entries = ParseConfigFile(R"(admins = "x509:CN=a\\b\\")", kFileKeys);
  ASSERT_TRUE(entries.ok()) << entries.status();
  EXPECT_EQ(entries->at(0).value, R"(x509:CN=a\\b\\)");
  EXPECT_THAT(entries->at(0).warning, HasSubstr("single quotes"));
}

std::string RandomPunctuation(base::Rng* rng) {
  constexpr std::string_view kCharacters = "ab1 ,;#=:[]/\"";
  std::string text(rng->Between(1, 10), 0);
  for (char& c : text) c = kCharacters[rng->Below(kCharacters.size())];
  return text;
}

TEST(ConfigFile, AnyQuotedValueComesBackWhole) {
  for (uint64_t seed = 0; seed < 2'000; ++seed) {
    base::Rng rng(seed);
    const std::string value = RandomPunctuation(&rng);
    const std::string comment = rng.Chance(500) ? "#" + RandomPunctuation(&rng) : "";
    EXPECT_EQ(EntriesOf(absl::StrCat("data-dir = '", value, "'", comment, "\nid = 1")),
              absl::StrCat("data-dir=", value, "|id=1|"))
        << seed;
  }
}

TEST(ConfigFile, NoLineSwallowsTheNext) {
  for (uint64_t seed = 0; seed < 5'000; ++seed) {
    base::Rng rng(seed);
    const std::string line =
        absl::StrCat(base::View(kFileKeys[rng.Below(4)].name), " = ", RandomPunctuation(&rng));
    const auto entries = ParseConfigFile(line + "\nadmins=ip:[::1]\n", kFileKeys);
    if (!entries.ok()) continue;
    ASSERT_EQ(entries->size(), 2U) << line;
    EXPECT_EQ(entries->back().value, "ip:[::1]") << line;
  }
}

}  // namespace
}  // namespace pando::server
