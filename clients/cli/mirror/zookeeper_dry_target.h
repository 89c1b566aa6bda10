// ZooKeeperDryTarget: a tree in ZooKeeper as the target of a dry run (see Rehearsal).
//
// Each write becomes one probe for each permission that it needs. A pretended node is played by a
// node with the same ACL, which the probe creates below the nearest real ancestor. Not thread-safe.
#ifndef PANDO_CLIENTS_CLI_MIRROR_ZOOKEEPER_DRY_TARGET_H_
#define PANDO_CLIENTS_CLI_MIRROR_ZOOKEEPER_DRY_TARGET_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "cli/mirror/mirror.h"
#include "cli/mirror/rehearsal.h"
#include "cli/mirror/zookeeper_target.h"
#include "cli/zookeeper/client.h"

namespace pando::cli {

class ZooKeeperDryTarget {
 public:
  // `client` must outlive this object, and must not be used by others.
  ZooKeeperDryTarget(ZooKeeperClient* client, ZooKeeperTarget::Options options);

  // Like ZooKeeperTarget::Exchange.
  absl::StatusOr<bool> Exchange(Mirror* mirror);

 private:
  // A request that changes nothing, and fails as a real one would.
  struct Probe {
    jute::Request request;
    int64_t Counters::*raises = nullptr;  // null: the write itself fails without it
  };
  struct Job {
    Write write;
    std::vector<Probe> probes;
    size_t answered = 0;
    Counters reached;
    std::string refusal;
    std::string obstacle;
  };

  // Appends what creates the stand-in of the node at `path`, with `acl`, and returns its path.
  std::string StandIn(std::string_view path, const model::Acl& acl, jute::Multi* multi) const;
  // The same for a pretended node. Returns `path` for a real one.
  std::string Locate(std::string_view path, jute::Multi* multi) const;
  void AddWriteProbes(const Write& write, std::vector<Probe>* probes) const;
  void AddRepeatProbes(const Write& write, std::vector<Probe>* probes) const;
  void Send(const Job& job);
  absl::Status Take(const ZooKeeperClient::Event& event, Mirror* mirror);
  absl::Status TakeReply(const ZooKeeperClient::Reply& reply, Mirror* mirror);

  ZooKeeperClient& client_;
  const ZooKeeperTarget::Options options_;
  uint64_t session_ = 0;
  std::deque<std::string> ancestors_;  // of the top, while it is not known whether they exist
  std::deque<Job> jobs_;
  Rehearsal rehearsal_;
};

}  // namespace pando::cli

#endif  // PANDO_CLIENTS_CLI_MIRROR_ZOOKEEPER_DRY_TARGET_H_
