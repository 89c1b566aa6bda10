#include "cli/subtree/history_reach.h"

#include <algorithm>
#include <chrono>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "base/status.h"
#include "cli/output/output.h"
#include "pando/v1/history.grpc.pb.h"

namespace pando::cli::subtree {
namespace {

// A server that takes longer to say how far its history reaches is passed over.
constexpr std::chrono::milliseconds kHistoryProbeTimeMax{3'000};
// This is the lowest value of --changes-bytes.
constexpr uint64_t kChangeLogBytesMin = 64 * model::kKiB;

// Returns a page without changes, for the facts that it has about the change log. If the server
// refuses, the page is empty, and the caller's own request will report the refusal.
absl::StatusOr<v1::ListChangesResponse> DescribeChangeLog(Connection* connection,
                                                          const std::string& path) {
  v1::ListChangesRequest request;
  request.set_path(path);
  request.set_recursive(true);
  request.set_without_data(true);
  // With this range, the server neither reads its log nor waits for it to be written.
  request.set_end_revision(1);
  auto page = connection->Read(&v1::HistoryService::Stub::ListChanges, request);
  if (page.ok() || connection->refusal().reason.empty()) return page;
  return v1::ListChangesResponse();
}

std::vector<std::string> KnownServers(Connection* connection) {
  std::vector<std::string> servers = connection->options().endpoints;
  // Only an administrator gets the list.
  const auto listed =
      connection->Read(&v1::ClusterService::Stub::ListMembers).value_or(v1::ListMembersResponse());
  if (listed.members_size() == 1) return {};
  for (const v1::Member& member : listed.members()) {
    const std::string& address = member.addresses().client();
    if (!address.empty() && std::find(servers.begin(), servers.end(), address) == servers.end())
      servers.push_back(address);
  }
  return servers;
}

}  // namespace

absl::StatusOr<std::string> WhyHistoryCannotKeep(Connection* connection, const std::string& path,
                                                 uint64_t bytes) {
  // The changes may take only half of the log. The other half is left for what other clients write
  // until the mistake is noticed.
  const uint64_t needed = 2 * bytes;
  if (needed <= kChangeLogBytesMin) return std::string();
  const auto page = DescribeChangeLog(connection, path);
  if (!page.ok()) return page.status();
  const auto log_bytes = static_cast<uint64_t>(page->log_bytes_max());
  if (log_bytes == 0 || needed <= log_bytes) return std::string();
  return absl::StrCat("its changes take about ", BytesText(bytes),
                      ", which is more than half of the server's history of ", BytesText(log_bytes),
                      " (--changes-bytes)");
}

absl::Status PreferLongestHistory(Connection* connection, const std::string& path,
                                  const HistoryStart& needed) {
  const auto own = DescribeChangeLog(connection, path);
  if (!own.ok()) return own.status();
  int64_t oldest = own->oldest_revision();
  if (oldest <= std::max<int64_t>(needed.revision, 1) || own->oldest_time_ms() < needed.time_ms)
    return absl::OkStatus();
  std::string best;
  for (const std::string& address : KnownServers(connection)) {
    // The options name the cluster, so a server of another one refuses.
    ConnectionOptions options = connection->OptionsForMember(address, kHistoryProbeTimeMax);
    options.waits = options.warn_of_stale_reads = false;
    Connection other(std::move(options));
    const auto page = DescribeChangeLog(&other, path);
    if (!page.ok() || page->oldest_revision() == 0 || page->oldest_revision() >= oldest) continue;
    oldest = page->oldest_revision();
    best = address;
  }
  if (!best.empty()) connection->MoveTo(best);
  return absl::OkStatus();
}

}  // namespace pando::cli::subtree
