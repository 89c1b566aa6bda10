#include "codec/backup_form.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#define ZLIB_CONST
#include <zlib.h>

#include <string>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "base/hash.h"
#include "base/wire.h"
#include "codec/snapshot.h"

namespace pando::codec {
namespace {

using ::testing::HasSubstr;
using ::testing::Not;

class BackupForm : public ::testing::Test {
 protected:
  static std::string Backup(int records = 100, const std::string& text = "two\nlines\r\n") {
    SnapshotEncoder encoder({.cluster = model::ClusterId(0x5f3a9c01d27be845), .mark = {}});
    for (int i = 0; i < records; ++i) encoder.Add(absl::StrCat(1'000'000 + i), text);
    encoder.Finish();
    return encoder.Take();
  }

  static std::string Gzipped(const std::string& bytes) {
    z_stream stream = {};
    EXPECT_EQ(deflateInit2(&stream, 6, Z_DEFLATED, MAX_WBITS + 16, 8, Z_DEFAULT_STRATEGY), Z_OK);
    std::string packed(deflateBound(&stream, bytes.size()), '\0');
    stream.next_in = reinterpret_cast<const Bytef*>(bytes.data());
    stream.avail_in = static_cast<uInt>(bytes.size());
    stream.next_out = reinterpret_cast<Bytef*>(packed.data());
    stream.avail_out = static_cast<uInt>(packed.size());
    EXPECT_EQ(deflate(&stream, Z_FINISH), Z_STREAM_END);
    packed.resize(stream.total_out);
    deflateEnd(&stream);
    return packed;
  }

  static std::string ThroughTerminal(const std::string& bytes) {
    return absl::StrReplaceAll(bytes, {{"\n", "\r\n"}});
  }

  absl::Status Unpack(const std::string& file, size_t piece_bytes = 1'000) {
    unpacked_.clear();
    const auto read = [&](const TakeBytes& take) {
      for (read_bytes_ = 0; read_bytes_ < file.size();) {
        const std::string piece = file.substr(read_bytes_, piece_bytes);
        read_bytes_ += piece.size();
        PANDO_RETURN_IF_ERROR(take(piece));
      }
      return absl::OkStatus();
    };
    return UnpackBackup("FILE", read, [&](std::string_view part) {
      unpacked_ += part;
      return absl::OkStatus();
    });
  }

  std::string unpacked_;
  size_t read_bytes_ = 0;
};

TEST_F(BackupForm, PlainAndGzippedBackupsAreReadInPiecesOfAnySize) {
  for (const std::string& backup : {Backup(), Backup(20'000)}) {
    const std::string halves = Gzipped(backup.substr(0, 99)) + Gzipped(backup.substr(99));
    for (const std::string& file :
         {backup, Gzipped(backup), halves, Gzipped(backup) + std::string(9, '\0')}) {
      for (const size_t piece_bytes : {size_t{1}, size_t{1'000}, file.size()}) {
        EXPECT_EQ(Unpack(file, piece_bytes), absl::OkStatus());
        EXPECT_TRUE(unpacked_ == backup);
      }
    }
  }
}

TEST_F(BackupForm, AnotherFormIsNamedAndNotCalledDamage) {
  const std::string backup = Backup();
  std::string utf16 = "\xff\xfe";
  std::string replaced;
  for (const char c : backup) {
    utf16 += {c, '\0'};
    replaced += (c & 0x80) != 0 ? "\xef\xbf\xbd" : std::string(1, c);
  }
  std::string newer = backup.substr(0, 48);
  newer[8] = 2;
  base::Writer(&newer).Fixed64(base::Hash64(newer));
  const std::string tar = std::string(257, '\0') + "ustar" + std::string(250, '\0') + backup;
  const std::pair<std::string, std::string> cases[] = {
      {"", "is empty"},
      {tar, "tar -xf"},
      {Gzipped(tar), "after gunzip is a tar archive"},
      {Gzipped(Gzipped(backup)), "gzip once more"},
      {absl::Base64Escape(backup), "base64 -d"},
      {ThroughTerminal(backup), "through a terminal"},
      {ThroughTerminal(Backup(100'000)), "through a terminal"},
      {ThroughTerminal(Gzipped(backup)), "through a terminal"},
      {utf16, "PowerShell"},
      {replaced, "PowerShell"},
      {"Defaulted container\n" + backup, "tail -c +21"},
      {backup + "pod deleted\n", absl::StrCat("head -c ", backup.size())},
      {newer + backup.substr(56), "newer release"},
      {Gzipped("ZKSN"), "from-zookeeper"},
      {"<html>403 Forbidden</html>", "403 Forbidden"},
      {"digest:admin:hush", "is text"},
      {"\x8c\x0d\x04\x09\x03\x02", "does not begin like a backup"}};
  for (const auto& [file, says] : cases) {
    const absl::Status status = Unpack(file);
    EXPECT_TRUE(absl::IsFailedPrecondition(status)) << says << ": " << status;
    EXPECT_THAT(status.ToString(), HasSubstr(says));
    EXPECT_THAT(status.ToString(), Not(HasSubstr("hush")));
  }
}

TEST_F(BackupForm, EachFlippedBitAndEachCutIsDamage) {
  for (const std::string& backup : {Backup(20), Backup(20, "of Windows\r\n")}) {
    for (size_t at = 0; at < backup.size(); ++at) {
      std::string flipped = backup;
      flipped[at] ^= 1;
      EXPECT_TRUE(absl::IsDataLoss(Unpack(flipped))) << at;
      EXPECT_TRUE(absl::IsDataLoss(Unpack(backup.substr(0, at + 1))) || at + 1 == backup.size());
    }
  }
  const std::string packed = Gzipped(Backup());
  EXPECT_TRUE(absl::IsDataLoss(Unpack(packed.substr(0, packed.size() - 1))));
  EXPECT_TRUE(absl::IsDataLoss(Unpack(std::string(1'000, '\0'))));
}

TEST_F(BackupForm, OnlyTheStartOfAnotherFileIsRead) {
  const std::string backup = Backup();
  const std::string text(kBackupFormBytesMax - 12, 'x');
  EXPECT_THAT(Unpack(text + backup, 1'024).ToString(), HasSubstr("before the backup"));
  EXPECT_THAT(Unpack(text + "x" + backup, 1'024).ToString(), HasSubstr("is text"));
  EXPECT_EQ(read_bytes_, kBackupFormBytesMax);
}

}  // namespace
}  // namespace pando::codec
