// The clients and paths that load an ensemble most, for `pando doctor` and the console.
#ifndef PANDO_CLIENTS_CLI_ENSEMBLE_HEAVIEST_H_
#define PANDO_CLIENTS_CLI_ENSEMBLE_HEAVIEST_H_

#include <cstddef>
#include <vector>

#include "cli/output/output.h"
#include "pando/v1/inspection.pb.h"

namespace pando::cli {

struct LoadRanking {
  const char* key;  // This names the ranking in JSON.
  const char* title;
  const char* column;           // This is the heading of the names.
  std::vector<v1::Load> loads;  // The heaviest comes first.

  Json ToJson() const;
};

// Adds up the answers of the servers. Returns the `count` clients with most requests and with most
// bytes, and the same for paths.
std::vector<LoadRanking> RankLoads(const std::vector<v1::GetActivityResponse>& answers,
                                   size_t count);

}  // namespace pando::cli

#endif  // PANDO_CLIENTS_CLI_ENSEMBLE_HEAVIEST_H_
