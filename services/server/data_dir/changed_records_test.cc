#include "data_dir/changed_records.h"

#include <optional>
#include <string>
#include <string_view>

#include "gtest/gtest.h"

namespace pando::server {
namespace {

class ChangedRecordsTest : public testing::Test {
 protected:
  void Change(std::string_view key, std::optional<std::string_view> value) {
    model::Delta delta;
    delta.Add(key, value);
    changed_.Add(delta);
  }

  // Merges the changes with the stored records b, d and f, and returns the writes and any error.
  // The write of the key `refused` fails.
  std::string Merged(std::string_view refused = "", const absl::Status& end_of_source = {}) const {
    std::string text;
    const absl::Status status = changed_.Merge(
        [&](const store::TreeDb::RecordReader& read) -> absl::Status {
          for (const char* key : {"b", "d", "f"}) PANDO_RETURN_IF_ERROR(read(key, "old"));
          return end_of_source;
        },
        [&](std::string_view key, std::string_view value) {
          if (key == refused) return absl::ResourceExhaustedError("full");
          text.append(key).append("=").append(value).append(" ");
          return absl::OkStatus();
        });
    return text + status.ToString();
  }

  ChangedRecords changed_;
};

TEST_F(ChangedRecordsTest, NewKeysTakeTheirPlacesInOrder) {
  EXPECT_EQ(Merged(), "b=old d=old f=old OK");
  for (const char* key : {"h", "c", "\xff", "a", "cc"}) Change(key, "new");
  EXPECT_EQ(Merged(), "a=new b=old c=new cc=new d=old f=old h=new \xff=new OK");
}

TEST_F(ChangedRecordsTest, LatestWriteOfAKeyCounts) {
  Change("b", "replaced");
  Change("b", std::nullopt);
  Change("d", std::nullopt);
  Change("d", "");
  Change("e", "short-lived");
  Change("e", std::nullopt);
  Change("g", std::nullopt);
  EXPECT_EQ(Merged(), "d= f=old OK");
}

TEST_F(ChangedRecordsTest, FirstErrorEndsTheMerge) {
  for (const char* key : {"a", "d", "g"}) Change(key, "new");
  EXPECT_EQ(Merged("a"), "RESOURCE_EXHAUSTED: full");
  EXPECT_EQ(Merged("b"), "a=new RESOURCE_EXHAUSTED: full");
  EXPECT_EQ(Merged("d"), "a=new b=old RESOURCE_EXHAUSTED: full");
  EXPECT_EQ(Merged("g"), "a=new b=old d=new f=old RESOURCE_EXHAUSTED: full");
  EXPECT_EQ(Merged("", absl::DataLossError("cut")), "a=new b=old d=new f=old DATA_LOSS: cut");
}

}  // namespace
}  // namespace pando::server
