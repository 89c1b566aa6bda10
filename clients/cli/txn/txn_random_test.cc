// Writes random transactions as people might, and checks what the parser makes of them.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdint>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "base/rng.h"
#include "base/text.h"
#include "cli/txn/txn.h"

namespace pando::cli {
namespace {

constexpr uint64_t kSeeds = 1'000;

class RandomFile {
 public:
  explicit RandomFile(uint64_t seed) : rng_(seed) {
    for (uint64_t i = rng_.Between(1, 3); i > 0; --i) AddCompare();
    for (uint64_t i = rng_.Between(1, 6); i > 0; --i) AddOperation();
  }

  const v1::TransactRequest& meaning() const { return meaning_; }
  size_t line_count() const { return lines_.size(); }

  // Inserts `line` after a random one, and returns its number.
  size_t Insert(const std::string& line) {
    const size_t at = rng_.Between(1, lines_.size());
    lines_.insert(lines_.begin() + static_cast<std::ptrdiff_t>(at), line);
    return at + 1;
  }
  void Append(const std::string& line) { lines_.push_back(line); }

  // Returns the bytes that one of several editors would save.
  std::string Saved() {
    const std::string line_end = Pick({"\n", "\r\n", "\r"});
    std::string bytes = Pick({"", "\xef\xbb\xbf"});
    for (const std::string& line : lines_) absl::StrAppend(&bytes, line, line_end);
    if (rng_.Chance(500)) bytes.resize(bytes.size() - line_end.size());
    return bytes;
  }

  std::string Pick(const std::vector<std::string>& choices) {
    return choices[rng_.Below(choices.size())];
  }

 private:
  void AddLine(const std::vector<std::string>& words) {
    if (rng_.Chance(200)) lines_.push_back(Pick({"", " \t", "# it's \"odd", "  # else rm /"}));
    std::string line = Pick({"", "  ", "\t"});
    for (const std::string& word : words) absl::StrAppend(&line, word, Pick({" ", "  ", "\t"}));
    if (rng_.Chance(500)) line.erase(line.find_last_not_of(" \t") + 1);
    lines_.push_back(line);
  }

  // Sets `*data`, and returns the word for it.
  std::string Data(std::string* data) {
    if (rng_.Chance(300)) return *data = Pick({"1", "it's", "größe", "{\"a\":1}", "a=1;b=2;"});
    std::string word = "\"";
    for (uint64_t i = rng_.Below(6); i > 0; --i) {
      if (rng_.Chance(500)) {
        const std::string piece = Pick({" ", "#", "'", "“", "-r", "null", "\u00a0", ";", "else"});
        *data += piece;
        word += piece;
      } else {
        const uint64_t byte = rng_.Below(256);
        data->push_back(static_cast<char>(byte));
        absl::StrAppend(&word, "\\x", absl::Hex(byte, absl::kZeroPad2));
      }
    }
    return word + "\"";
  }

  void AddCompare() {
    v1::Compare* compare = meaning_.add_compares();
    compare->set_path(Pick({"/a", "/b/c"}));
    compare->set_subject(v1::COMPARE_SUBJECT_DATA);
    compare->set_relation(v1::COMPARE_RELATION_NOT_EQUAL);
    AddLine({"compare", "data", compare->path(), "!=", Data(compare->mutable_data())});
  }

  void AddOperation() {
    const bool is_else = rng_.Chance(500);
    v1::TransactOperation* operation =
        is_else ? meaning_.add_else_operations() : meaning_.add_then_operations();
    const bool may_omit = meaning_.else_operations().empty() && rng_.Chance(500);
    const std::string branch = is_else ? "else" : may_omit ? "" : "then";
    const std::string path = Pick({"/a", "/then", "/ü"});
    if (rng_.Chance(300)) {
      const auto version = static_cast<int64_t>(rng_.Below(1'000));
      operation->mutable_delete_()->set_path(path);
      operation->mutable_delete_()->set_expected_version(version);
      AddLine({branch, "rm", path, "--if-version", absl::StrCat(version)});
    } else if (rng_.Chance(500)) {
      operation->mutable_set()->set_path(path);
      AddLine({branch, "set", path, Data(operation->mutable_set()->mutable_data())});
    } else {
      v1::CreateRequest* create = operation->mutable_create();
      create->set_path(path);
      create->set_kind(v1::NODE_KIND_PERSISTENT);
      create->set_sequential(true);
      AddLine({branch, "create", "-s", path, Data(create->mutable_data())});
    }
  }

  base::Rng rng_;
  v1::TransactRequest meaning_;
  std::vector<std::string> lines_;
};

absl::StatusOr<TransactionFile> Read(const std::string& bytes) {
  const absl::StatusOr<std::string> text = base::DecodeText(bytes);
  if (!text.ok()) return text.status();
  return ParseTransaction(*text);
}

TEST(TxnRandom, LayoutAndLineEndsDoNotChangeTheMeaning) {
  for (uint64_t seed = 0; seed < kSeeds; ++seed) {
    RandomFile file(seed);
    const absl::StatusOr<TransactionFile> read = Read(file.Saved());
    ASSERT_TRUE(read.ok()) << "seed " << seed << ": " << read.status();
    ASSERT_EQ(ToRequest(*read).DebugString(), file.meaning().DebugString()) << "seed " << seed;
  }
}

TEST(TxnRandom, ASlipIsRefusedWithItsLine) {
  for (uint64_t seed = 0; seed < kSeeds; ++seed) {
    RandomFile file(seed);
    size_t line = 0;
    if (seed % 4 == 0) {
      file.Append("else get /a");
      file.Append(file.Pick({"  set /a 1", "\trm /a", "compare exists /a = true"}));
      line = file.line_count();
    } else {
      line = file.Insert(file.Pick({"then set /a 'x'", "else set /a „x“", "then create /a –s",
                                    "then create /a\u00a0x", "then create /a #new",
                                    "then create /a;", "then create /a \\"}));
    }
    ASSERT_THAT(absl::StrCat(Read(file.Saved()).status().message()),
                testing::StartsWith(absl::StrCat("line ", line, ": ")))
        << "seed " << seed;
  }
}

}  // namespace
}  // namespace pando::cli
