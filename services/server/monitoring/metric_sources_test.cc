#include "monitoring/metric_sources.h"

#include <algorithm>
#include <memory>
#include <string>
#include <vector>

#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace pando::server {
namespace {

TEST(MetricSources, ReportTrafficPerPeer) {
  const auto counters = std::make_shared<peer::Counters>();
  counters->sent_bytes = 2;
  counters->sent_messages = 3;
  counters->dropped_messages = 4;
  counters->received_bytes = 5;
  counters->received_messages = 6;
  counters->opened = 8;
  const std::vector<peer::PeerStatus> peers = {
      {.id = model::ServerId(2), .connected = true, .queued_bytes = 1, .counters = counters},
      {.id = model::ServerId(3), .counters = std::make_shared<peer::Counters>()}};
  peer::Refusals refusals([] { return base::Instant(); });
  for (int i = 0; i < 8; ++i) refusals.Record(peer::Refusals::Reason::kWrongCluster, "", "");
  admin::Metrics metrics("1", {});
  metrics.SetSource([&](admin::Exposition* out) { CollectPeers(peers, refusals, out); });

  const std::string text = metrics.Scrape({});
  const auto has = [](const std::string& series, size_t value) {
    return testing::HasSubstr("\npando_peer_" + series + " " + std::to_string(value) + "\n");
  };
  const std::vector<std::string> names = {"connected",
                                          "queued_bytes",
                                          "sent_bytes_total",
                                          "sent_messages_total",
                                          "dropped_messages_total",
                                          "received_bytes_total",
                                          "received_messages_total",
                                          "reconnects_total"};
  for (size_t i = 0; i < names.size(); ++i) {
    EXPECT_THAT(text, has(names[i] + "{peer=\"2\"}", std::max<size_t>(i, 1)));
    EXPECT_THAT(text, has(names[i] + "{peer=\"3\"}", 0));
  }
  EXPECT_THAT(text, has("refused_total{reason=\"WRONG_CLUSTER\"}", 8));
}

}  // namespace
}  // namespace pando::server
