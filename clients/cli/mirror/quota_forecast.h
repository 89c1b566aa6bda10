// QuotaForecast: adds up the writes of a dry run against the quotas of a Pando target. The server
// cannot, because it keeps none of them. Not thread-safe.
#ifndef PANDO_CLIENTS_CLI_MIRROR_QUOTA_FORECAST_H_
#define PANDO_CLIENTS_CLI_MIRROR_QUOTA_FORECAST_H_

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "cli/connection/connection.h"
#include "cli/mirror/words.h"
#include "model/usage.h"
#include "quota/limits.h"

namespace pando::cli {

class QuotaForecast {
 public:
  // Reads the quotas that concern the tree at `top`, and the sizes of their nodes, as far as the
  // client may.
  static absl::StatusOr<QuotaForecast> Read(Connection* connection, const std::string& top);

  // Counts the write and returns "", or returns why a quota forbids it.
  std::string Admit(const Write& write);

 private:
  struct Quota {
    std::string path;
    quota::Limits limits;
    model::Usage usage;
  };

  std::vector<Quota> quotas_;
  std::map<std::string, int64_t> bytes_;  // of each node that has a quota
};

}  // namespace pando::cli

#endif  // PANDO_CLIENTS_CLI_MIRROR_QUOTA_FORECAST_H_
