// ReplacedServerFixture configures the first of three voters of a ZooKeeper ensemble. Its dataDir
// is the folder "zk", its dataLogDir is "logs", and Pando's data directory is "zk/pando".
#ifndef PANDO_FROM_ZOOKEEPER_TESTING_REPLACED_SERVER_FIXTURE_H_
#define PANDO_FROM_ZOOKEEPER_TESTING_REPLACED_SERVER_FIXTURE_H_

#include <cstdint>
#include <initializer_list>

#include "config/config.h"
#include "data_dir/testing/folder_fixture.h"
#include "takeover/agreement.h"

namespace pando::server {

class ReplacedServerFixture : public FolderFixture {
 protected:
  ReplacedServerFixture() {
    config_.id = model::ServerId(1);
    config_.data_dir = Path("zk/pando");
    config_.disk_reserve_bytes = 0;
    config_.tree_bytes_max = model::kMiB;
    config_.replaced = {.config_file = "zoo.cfg", .data_dir = Path("zk"), .log_dir = Path("logs")};
    for (const uint16_t id : std::initializer_list<uint16_t>{1, 2, 3}) {
      replaced().servers.push_back({.id = id, .pando_id = model::ServerId(id)});
    }
  }

  migration::ReplacedServer& replaced() { return *config_.replaced; }

  static model::Membership Voters(std::initializer_list<uint64_t> ids) {
    model::Membership voters;
    for (const uint64_t id : ids) {
      voters.members.push_back(
          {.id = model::ServerId(id), .storage = model::StorageId(id), .peer_address = "host:1"});
    }
    return voters;
  }
  static takeover::Record FenceIn(takeover::Phase phase) {
    return {.phase = phase, .plan = {model::ServerId(2), {.epoch = 1, .zxid = 7}, Voters({1, 2})}};
  }

  Config config_;
};

}  // namespace pando::server

#endif  // PANDO_FROM_ZOOKEEPER_TESTING_REPLACED_SERVER_FIXTURE_H_
