// The first part of a start reads what the names in the data directory show. It changes nothing.
#ifndef PANDO_STORE_START_FACTS_H_
#define PANDO_STORE_START_FACTS_H_

#include <string>

#include "base/status.h"
#include "io/disk.h"
#include "store/set_aside.h"

namespace pando::store {

struct StartFacts {
  // If this is true, the other facts mean nothing yet.
  bool has_unfinished_exchange = false;
  bool has_scratch = false;
  bool is_empty = false;  // It has neither an identity nor a log.
  bool may_put_back = false;
  SetAside set_aside = {};
  // If the data is that of an unfinished successor, this is the folder with the data before it.
  std::string before_unfinished = {};
};

absl::StatusOr<StartFacts> ReadStartFacts(io::Disk* disk);

}  // namespace pando::store

#endif  // PANDO_STORE_START_FACTS_H_
