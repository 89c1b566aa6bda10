#include "frontend/request_window.h"

#include <gtest/gtest.h>

namespace pando::frontend {
namespace {

TEST(RequestWindow, ClientThatDoesNotReadDoesNotHoldUpOthers) {
  RequestWindow::Totals totals;
  RequestWindow large(&totals);
  const RequestWindow other(&totals);
  large.Add(RequestWindow::kPortBytesMax);
  EXPECT_TRUE(other.PortAdmits(RequestWindow::kReservedBytes));
  EXPECT_FALSE(other.PortAdmits(RequestWindow::kReservedBytes + 1));
  large.SetBlockedByClient(true);
  EXPECT_TRUE(other.PortAdmits(RequestWindow::kReservedBytes + 1));
  EXPECT_TRUE(large.full());
}

TEST(RequestWindow, StaysSmallBehindARateLimitedWriteUntilItIsEmpty) {
  RequestWindow::Totals totals;
  RequestWindow window(&totals);
  window.OnWrite(model::NamespaceId(1));
  window.Add(RequestWindow::kRateLimitedBytesMax);
  window.OnWrite({});
  EXPECT_TRUE(window.full());
  EXPECT_EQ(totals.bytes, 0U);
  window.Clear();
  window.OnWrite({});
  EXPECT_FALSE(window.rate_limited());
  EXPECT_TRUE(totals.rate_limited_bytes.empty());
}

}  // namespace
}  // namespace pando::frontend
