#include "process/file_descriptors.h"

#include <sys/resource.h>

#include <algorithm>

#include "base/log.h"

namespace pando::server {
namespace {

// LevelDB keeps up to 74 files open, and a second database exists while a snapshot is installed.
// Up to 32 deleted files stay open until their space is freed.
// The rest is for the WAL, the change log, snapshots, listening sockets and event loops.
constexpr uint64_t kFileDescriptors = 224;

// Returns the soft limit.
uint64_t RaiseOpenFileLimit() {
  constexpr uint64_t kUsualLimit = 1'024;
  rlimit limit{};
  if (prlimit(0, RLIMIT_NOFILE, nullptr, &limit) != 0) return kUsualLimit;
  // Not setrlimit: systemd's filter `~@resources` kills a process for that, but allows prlimit.
  const rlimit raised{.rlim_cur = limit.rlim_max, .rlim_max = limit.rlim_max};
  const bool changed =
      limit.rlim_cur < raised.rlim_cur && prlimit(0, RLIMIT_NOFILE, &raised, nullptr) == 0;
  return changed ? raised.rlim_cur : limit.rlim_cur;
}

}  // namespace

DescriptorBudget DivideDescriptors(uint64_t descriptors, uint64_t connections_max,
                                   frontend::ClientLimits limits) {
  const uint64_t files = std::min(kFileDescriptors, descriptors / 2);
  // A channel and a snapshot for each member, and name lookups.
  const uint64_t calls_to_peers = std::clamp<uint64_t>(descriptors / 32, 2, 256);
  const uint64_t peer_port = std::clamp<uint64_t>(descriptors / 16, 8, 2'000);
  const uint64_t http_port = std::clamp<uint64_t>(descriptors / 32, 4, 64);
  if (limits.reserve != 0) {
    limits.reserve = std::min(limits.reserve, std::max<uint64_t>(descriptors / 128, 2));
    limits.provisional = std::clamp<uint64_t>(descriptors / 32, 4, 512);
  }
  const uint64_t overflow =
      2 * (frontend::kOverflowConnectionsMax + limits.reserve + limits.provisional);
  const uint64_t reserved = files + calls_to_peers + peer_port + http_port + overflow;
  // Even under an absurd limit, an operator must be able to connect.
  constexpr uint64_t kClientsMin = 4;
  const uint64_t clients = std::max(descriptors, reserved + kClientsMin) - reserved;
  const auto [grpc, zookeeper] = frontend::ConnectionLimit::Share(connections_max, clients, limits);
  return {.peer_connections_max = peer_port,
          .http_connections_max = http_port,
          .grpc = grpc,
          .zookeeper = zookeeper};
}

DescriptorBudget ReserveDescriptors(uint64_t connections_max,
                                    const frontend::ClientLimits& limits) {
  const uint64_t descriptors = RaiseOpenFileLimit();
  DescriptorBudget budget = DivideDescriptors(descriptors, connections_max, limits);
  if (budget.grpc.connections_max() < connections_max) {
    base::Log(base::Severity::kWarning,
              "the limit on open files allows fewer connections than --max-connections; raise it "
              "with ulimit -n or LimitNOFILE",
              {{"max_connections", connections_max},
               {"room", budget.grpc.connections_max()},
               {"descriptors", descriptors}});
  }
  return budget;
}

}  // namespace pando::server
