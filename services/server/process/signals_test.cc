#include "process/signals.h"

#include <signal.h>
#include <unistd.h>

#include "gtest/gtest.h"

namespace pando::server {
namespace {

// EXPECT_EXIT runs each case in its own process, so changed signal handlers do not affect others.

TEST(SignalsDeathTest, WaitsForSigintAndSigterm) {
  for (const int number : {SIGINT, SIGTERM}) {
    EXPECT_EXIT(
        {
          BlockStopSignals();
          kill(getpid(), number);
          _exit(WaitForStopSignal());
        },
        testing::ExitedWithCode(number), "");
  }
}

TEST(SignalsDeathTest, WaitsForSignalsInheritedAsIgnored) {
  EXPECT_EXIT(
      {
        signal(SIGINT, SIG_IGN);
        BlockStopSignals();
        kill(getpid(), SIGINT);
        _exit(WaitForStopSignal());
      },
      testing::ExitedWithCode(SIGINT), "");
}

TEST(SignalsDeathTest, SecondSignalEndsProcessImmediately) {
  EXPECT_EXIT(
      {
        BlockStopSignals();
        kill(getpid(), SIGTERM);
        WaitForStopSignal();
        kill(getpid(), SIGTERM);
        _exit(0);
      },
      testing::ExitedWithCode(128 + SIGTERM), "");
}

}  // namespace
}  // namespace pando::server
