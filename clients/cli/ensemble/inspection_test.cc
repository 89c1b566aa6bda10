#include "cli/ensemble/inspection.h"

#include <cstdint>
#include <limits>
#include <optional>

#include "gtest/gtest.h"

namespace pando::cli {
namespace {

TEST(SessionId, IsReadAsLogsAndToolsWriteIt) {
  for (const char* text : {"255", "0255", "0xff", "0XFF", "ff", "0x00000000000000ff"}) {
    EXPECT_EQ(ParseSessionId(text), 255) << text;
  }
  // ZooKeeper's servers with ids from 128 on give out such sessions.
  for (const char* text : {"-2", "18446744073709551614", "0xfffffffffffffffe"}) {
    EXPECT_EQ(ParseSessionId(text), -2) << text;
  }
  for (const int64_t id : {int64_t{1}, int64_t{-1}, std::numeric_limits<int64_t>::min()}) {
    EXPECT_EQ(ParseSessionId(HexSessionId(id)), id);
  }
}

TEST(SessionId, RefusesAllElse) {
  for (const char* text : {"", "0", "0x", "0x0", "-", "-0x1", "0x-1", "1 2", "1.0", "g",
                           "18446744073709551616", "0x10000000000000000"}) {
    EXPECT_EQ(ParseSessionId(text), std::nullopt) << text;
  }
}

}  // namespace
}  // namespace pando::cli
