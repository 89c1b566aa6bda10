// ZooKeeperSource: a tree in ZooKeeper as the source of a Mirror.
//
// A persistent recursive watch reports all changes of the subtree. Each new session sets it before
// any other request, so no change is missed. Not thread-safe.
#ifndef PANDO_CLIENTS_CLI_MIRROR_ZOOKEEPER_SOURCE_H_
#define PANDO_CLIENTS_CLI_MIRROR_ZOOKEEPER_SOURCE_H_

#include <chrono>
#include <cstdint>
#include <functional>
#include <string>

#include "absl/status/statusor.h"
#include "cli/mirror/mirror.h"
#include "cli/zookeeper/client.h"

namespace pando::cli {

class ZooKeeperSource {
 public:
  struct Options {
    std::string top;
    uint64_t rate = 0;  // maximum number of nodes to read per second; 0: no limit
    // Called with the reason when the connection was lost, and with "" when it was restored.
    std::function<void(const std::string&)> on_connection;
  };
  // `client` must outlive this object, and must not be used by others.
  ZooKeeperSource(ZooKeeperClient* client, Options options);

  // Passes events and answers to the mirror, and sends its questions. Does not block. Returns true
  // if there was anything.
  absl::StatusOr<bool> Exchange(Mirror* mirror);

 private:
  using Clock = std::chrono::steady_clock;

  void Watch(bool again, Mirror* mirror);
  void Ask(const Question& question, Mirror* mirror);
  absl::Status TakeReply(jute::Opcode type, const Question& question,
                         const ZooKeeperClient::Reply& reply, Mirror* mirror);
  // Returns true if the rate permits another question.
  bool MayAsk();

  ZooKeeperClient& client_;
  const Options options_;
  Answer node_;           // reply of getData, until getACL is answered
  double allowance_ = 0;  // number of questions that the rate permits
  Clock::time_point counted_;
};

// Adds what a reply without an error says about a node. The ACL must be added after the data.
absl::Status AddToAnswer(jute::Opcode type, const ZooKeeperClient::Reply& reply, Answer* answer);

// Describes an error: "it has children (-111)".
std::string ErrorText(jute::ErrorCode error);

}  // namespace pando::cli

#endif  // PANDO_CLIENTS_CLI_MIRROR_ZOOKEEPER_SOURCE_H_
