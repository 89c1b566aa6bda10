#include "base/text.h"

#include <string>
#include <vector>

#include "base/rng.h"
#include "base/utf8.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace pando::base {
namespace {

using std::string_view_literals::operator""sv;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

std::string Decoded(std::string_view bytes) {
  const absl::StatusOr<std::string> text = DecodeText(bytes);
  return text.ok() ? *text : "error: " + static_cast<std::string>(text.status().message());
}

TEST(DecodeText, RemovesMarksAndUnifiesLineEnds) {
  EXPECT_EQ(Decoded(""), "");
  EXPECT_EQ(Decoded("\ufeffa\r\nb\rc\n\r\n"), "a\nb\nc\n\n");
  EXPECT_EQ(Decoded("\ufeffone\n\ufefftwo\n"), "one\ntwo\n");
}

TEST(DecodeText, RefusesWhatIsNotUtf8) {
  EXPECT_THAT(Decoded("abc\r\nd\0"sv), HasSubstr("line 2 is not UTF-8"));
  EXPECT_THAT(Decoded("a\n\ncaf\xe9"), HasSubstr("line 3 is not UTF-8"));
  EXPECT_THAT(Decoded("\xff\xfex\0\n\0"sv), HasSubstr("line 1 is not UTF-8"));
  EXPECT_THAT(Decoded("x\0\n\0"sv), HasSubstr("line 1 is not UTF-8"));
}

TEST(DecodeText, EveryWayOfSavingGivesTheSameText) {
  const std::string characters[] = {"a", " ", "é", "€", "🌲", "\n"};
  for (uint64_t seed = 0; seed < 300; ++seed) {
    SCOPED_TRACE(seed);
    Rng rng(seed);
    const std::string line_end = std::vector{"\n", "\r\n", "\r"}[rng.Below(3)];
    std::string clean;
    std::string saved = rng.Chance(500) ? "\ufeff" : "";
    for (uint64_t left = rng.Below(30); left > 0; --left) {
      const std::string& character = characters[rng.Below(std::size(characters))];
      clean += character;
      saved += character == "\n" ? line_end : character;
    }
    EXPECT_EQ(Decoded(saved), clean);
  }
}

TEST(NonBlankLines, KeepsNumbersAndIndentation) {
  const std::vector<Line> lines = NonBlankLines("\na\n \t\n  b");
  ASSERT_EQ(lines.size(), 2U);
  EXPECT_EQ(lines[0].number, 2U);
  EXPECT_EQ(lines[1].number, 4U);
  EXPECT_EQ(lines[1].text, "  b");
}

TEST(SplitList, IgnoresBlanksAndLastSeparator) {
  for (const char* list : {"a,b", " a , b ", "a,b,", "a,\u00a0b, ", "a,\r\nb\n", "a\nb", "a\n,b"}) {
    EXPECT_THAT(SplitList(list), ElementsAre("a", "b")) << list;
  }
  EXPECT_THAT(SplitList(" "), IsEmpty());
  EXPECT_THAT(SplitList("a,b; c d;", ';'), ElementsAre("a,b", "c d"));
}

TEST(SplitList, KeepsEmptyItems) {
  EXPECT_THAT(SplitList("a, ,b"), ElementsAre("a", "", "b"));
  EXPECT_THAT(SplitList(",a,,"), ElementsAre("", "a", ""));
}

TEST(Printable, EscapesOnlyWhatActsOnATerminal) {
  EXPECT_EQ(Printable("CN=a\\,b é 🌲"), "CN=a\\,b é 🌲");
  EXPECT_EQ(Printable("a\r\n\t\x1b[2J\x7f\xff\0"sv), R"(a\r\n\t\x1b[2J\x7f\xff\x00)");
  EXPECT_EQ(Printable("\xc2\x9b\u2028\u202e\u202c"), "\\u009b\\u2028\\u202e\\u202c");
}

TEST(Printable, AnyBytesBecomeOneLineOfUtf8) {
  for (uint64_t seed = 0; seed < 300; ++seed) {
    Rng rng(seed);
    std::string bytes(rng.Below(40), 0);
    for (char& byte : bytes) byte = static_cast<char>(rng.Next());
    const std::string printable = Printable(bytes);
    EXPECT_TRUE(IsUtf8(printable)) << seed;
    for (const char byte : printable) EXPECT_GE(static_cast<uint8_t>(byte), 0x20) << seed;
    EXPECT_EQ(Printable(printable), printable) << seed;
  }
}

TEST(Quoted, CutsBetweenCharacters) {
  const std::string longest(kQuotedBytesMax, 'a');
  EXPECT_EQ(Quoted(longest), "'" + longest + "'");
  EXPECT_EQ(Quoted(longest.substr(1) + "é"), "'" + longest.substr(1) + "…'");
}

TEST(NearestWord, SuggestsOnlyCloseWords) {
  constexpr std::string_view kWords[] = {"ls", "get", "status", "snapshot", "data-dir"};
  EXPECT_EQ(NearestWord("gte", kWords), "get");
  EXPECT_EQ(NearestWord("STAUTS", kWords), "status");
  EXPECT_EQ(NearestWord("snap", kWords), "snapshot");
  EXPECT_EQ(NearestWord("dataDir", kWords), "data-dir");
  for (const char* typed : {"", "x", "frobnicate"}) {
    EXPECT_EQ(NearestWord(typed, kWords), std::nullopt) << typed;
  }
}

}  // namespace
}  // namespace pando::base
