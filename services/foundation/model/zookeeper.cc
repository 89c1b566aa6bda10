#include "model/zookeeper.h"

namespace pando::model {

std::vector<int64_t> ZooKeeperFieldsOf(const Stat& stat) {
  const auto id = [](auto strong) { return static_cast<int64_t>(strong.value()); };
  const auto low = [](int64_t counter) { return int64_t{static_cast<int32_t>(counter)}; };
  return {id(stat.create_revision),
          id(stat.modify_revision),
          stat.ctime.ms,
          stat.mtime.ms,
          low(stat.version),
          low(stat.children_version),
          low(stat.acl_version),
          id(stat.ephemeral_owner),
          stat.data_length,
          stat.children_count,
          id(stat.children_revision)};
}

}  // namespace pando::model
