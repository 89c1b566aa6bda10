#include "cli/subtree/dump_parser.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "base/rng.h"
#include "cli/subtree/dump.h"
#include "model/limits.h"

namespace pando::cli::subtree {
namespace {

constexpr char kFirstLine[] = R"({"format":"pando-dump","version":1,"path":"/a"})";
constexpr char kLastLine[] = R"({"end":true})";

absl::StatusOr<std::vector<Node>> Parsed(std::string_view bytes, size_t piece = 1 << 20) {
  std::vector<Node> nodes;
  DumpParser parser([&](Node node) {
    node.line = 0;
    nodes.push_back(std::move(node));
    return absl::OkStatus();
  });
  absl::Status status;
  for (size_t i = 0; i < bytes.size() && status.ok(); i += piece) {
    status = parser.Feed(bytes.substr(i, piece));
  }
  if (status.ok()) status = parser.Finish();
  if (!status.ok()) return status;
  return nodes;
}

std::string Refusal(const std::string& bytes) {
  const absl::Status status = Parsed(bytes).status();
  EXPECT_TRUE(absl::IsInvalidArgument(status)) << status;
  return absl::StrCat(status.message());
}

std::string DumpWith(const std::string& lines) {
  return absl::StrCat(kFirstLine, "\n", lines, "\n", kLastLine, "\n");
}

Node RandomNode(base::Rng* rng) {
  constexpr const char* kTexts[] = {"", "x", "\"\\\n\r\t", "\u202e\u0a0d", "\U0001f333", "null"};
  Node node;
  node.path = rng->Chance(200) ? "" : absl::StrCat("/\"\u010a ", rng->Between(0, 9));
  if (rng->Chance(700)) node.data = kTexts[rng->Between(0, 5)];
  if (node.data && rng->Chance(400)) node.data->push_back(static_cast<char>(rng->Between(0, 255)));
  for (uint64_t i = rng->Between(0, 3); i > 0; --i) {
    const auto permissions = static_cast<uint32_t>(rng->Between(0, 40));
    node.acl.push_back({permissions, {"ip", rng->Chance(500) ? "::1" : ""}});
  }
  if (rng->Chance(800)) node.kind = static_cast<model::NodeKind>(rng->Between(0, 3));
  if (node.kind == model::NodeKind::kTtl) node.ttl_ms = model::kTtlMsMax;
  node.version = static_cast<int64_t>(rng->Between(0, 2));
  node.acl_version = static_cast<int64_t>(rng->Between(0, 2));
  node.next_sequence = rng->Chance(500) ? model::kCreatesMinMax : 0;
  node.ctime_ms = static_cast<int64_t>(rng->Between(0, 2));
  node.mtime_ms = model::kImportedTimeMsMax;
  return node;
}

TEST(DumpParser, ReadsWhatWasWrittenHoweverItIsSavedAndCut) {
  constexpr const char* kLineEnds[] = {"\n", "\r\n", "\r", " \n\n"};
  for (uint64_t seed = 0; seed < 200; ++seed) {
    SCOPED_TRACE(absl::StrCat("seed ", seed));
    base::Rng rng(seed);
    std::vector<Node> nodes(rng.Between(0, 4));
    std::string text = absl::StrCat(rng.Chance(500) ? "\ufeff" : "", kFirstLine, "\n");
    for (Node& node : nodes) absl::StrAppend(&text, DumpLine("/a", node = RandomNode(&rng)), "\n");
    absl::StrAppend(&text, R"({"end":true,"nodes":)", nodes.size(), "}");
    text = absl::StrReplaceAll(text, {{"\n", kLineEnds[seed % 4]}});

    const absl::StatusOr<std::vector<Node>> parsed = Parsed(text, rng.Between(1, 50));
    ASSERT_EQ(parsed.status(), absl::OkStatus()) << text;
    EXPECT_TRUE(*parsed == nodes) << text;
    EXPECT_FALSE(Parsed(text.substr(0, rng.Between(0, text.size() - 1))).ok()) << text;
  }
}

std::string Utf16Bytes(std::u16string_view text, bool big_endian) {
  std::string bytes;
  for (const char16_t unit : text) {
    bytes.push_back(static_cast<char>(big_endian ? unit >> 8 : unit));
    bytes.push_back(static_cast<char>(big_endian ? unit : unit >> 8));
  }
  return bytes;
}

TEST(DumpParser, ReadsUtf16OnlyWithItsMark) {
  // One byte of U+010A and both of U+0A0D are those of line ends. U+1F333 has two units.
  const std::u16string text =
      u"\ufeff{\"format\":\"pando-dump\",\"version\":1,\"path\":\"/a\"}\r\n"
      u"{\"path\":\"/a\",\"data\":\"\u010a\u0a0d\U0001f333\"}\r\n{\"end\":true}\r\n";
  std::u16string damaged = text;
  damaged.erase(damaged.find(u"\U0001f333"), 1);
  for (const bool big_endian : {false, true}) {
    for (const size_t piece : {1U, 3U, 1'000U}) {
      const absl::StatusOr<std::vector<Node>> parsed = Parsed(Utf16Bytes(text, big_endian), piece);
      ASSERT_EQ(parsed.status(), absl::OkStatus()) << piece << " " << big_endian;
      EXPECT_EQ(parsed->at(0).data, "\u010a\u0a0d\U0001f333");
    }
    EXPECT_THAT(Refusal(Utf16Bytes(text.substr(1), big_endian)),
                ::testing::StartsWith("line 1: it is not UTF-8 text"));
    EXPECT_THAT(Refusal(Utf16Bytes(damaged, big_endian)),
                ::testing::StartsWith("line 2: it is not UTF-8 text"));
  }
}

TEST(DumpParser, NamesTheLineAndTheCause) {
  const std::pair<std::string, std::string> kCases[] = {
      {R"({"path":"/a","data":"x")", "not valid JSON"},
      {"{\"path\":\"/a\",\"data\":\"\xff\"}", "it is not UTF-8 text"},
      {R"({"path":"/a","data":"x"})" + std::string(1, '\0') + "y", "it is not UTF-8 text"},
      {"[1]", "expected a JSON object"},
      {R"({"data":null})", "'path' is missing"},
      {R"({"path":"/a/","data":null})", "'/a/' is not a valid path"},
      {R"({"path":"/ab","data":null})", "'/ab' is not within '/a'"},
      {R"({"path":"/a"})", "a node has either 'data'"},
      {R"({"path":"/a","data":"","data_base64":""})", "a node has either 'data'"},
      {R"({"path":"/a","data":"x","data":"y"})", "'data' is given twice"},
      {R"({"path":"/a","data":8080})", "'data' must be a string"},
      {R"({"path":"/a","data":{"a":1}})", "'data' cannot be an object"},
      {R"({"path":"/a","data_base64":"!"})", "'data_base64' is not base64"},
      {R"({"path":"/a","data":null,"alc":[]})", "unknown field 'alc'"},
      {R"({"path":"/a","data":null,"acl":[]})", "'acl' must have 1 to 128"},
      {R"({"path":"/a","data":null,"acl":["world:anyone:x"]})", "entry 1 of 'acl'"},
      {R"({"path":"/a","data":null,"kind":"file"})", "'kind' must be"},
      {R"({"path":"/a","data":null,"kind":"ttl"})", "a node of the kind ttl needs"},
      {R"({"namespace":"/b"})", "the namespace '/b' is neither above nor within"},
      {R"({"namespace":"/a","members":["sasl:ann:rw"]})", "entry 1 of 'members'"},
      {R"({"path":"/a","data":null,"version":-1})", "'version' must be a whole number"},
      {R"({"path":"/a","data":null,"version":1.5})", "'version' must be a whole number"},
      {R"({"end":true,"nodes":1})", "the dump was written with 1 nodes, but has 0"},
      {R"({"end":false})", "'end' must be true"},
  };
  for (const auto& [line, cause] : kCases) {
    EXPECT_THAT(Refusal(DumpWith("\r\n" + line)), ::testing::StartsWith("line 3: " + cause));
  }
}

TEST(DumpParser, RefusesWhatIsNotOneWholeDump) {
  using ::testing::HasSubstr;
  EXPECT_THAT(Refusal("\n"), HasSubstr("empty"));
  EXPECT_THAT(Refusal("{\n"), HasSubstr("line 1: not a dump"));
  EXPECT_THAT(Refusal("\x1f\x8b\x08..."), HasSubstr("compressed"));
  EXPECT_THAT(Refusal(R"({"format":"pando-dump","version":5,"new":1})"), HasSubstr("newer pando"));
  EXPECT_THAT(Refusal(absl::StrCat(kFirstLine, "\n")), HasSubstr("truncated"));
  EXPECT_THAT(Refusal(absl::StrCat(kFirstLine, "\n{\"pa")), HasSubstr("2: the dump is truncated"));
  EXPECT_THAT(Refusal(DumpWith("") + DumpWith("")), HasSubstr("line 4: there is more"));
}

TEST(DumpParser, LimitsTheData) {
  const auto with_data = [](size_t bytes) {
    return DumpWith(absl::StrCat(R"({"path":"/a","data":")", std::string(bytes, 'x'), "\"}"));
  };
  EXPECT_EQ(Parsed(with_data(model::kValueBytesHardMax)).status(), absl::OkStatus());
  EXPECT_THAT(Refusal(with_data(model::kValueBytesHardMax + 1)), ::testing::HasSubstr("can hold"));
}

TEST(LineSplitter, RefusesALongLineBeforeItEnds) {
  LineSplitter lines(8, [](std::string_view) { return absl::OkStatus(); });
  EXPECT_EQ(lines.Feed("12345678\n12345678"), absl::OkStatus());
  EXPECT_EQ(lines.Feed("9").message(), "it is longer than 8 bytes");
  EXPECT_EQ(lines.line(), 2);
}

}  // namespace
}  // namespace pando::cli::subtree
