#include "store/start_facts.h"

#include <string>
#include <utility>
#include <vector>

#include "store/data_dir.h"
#include "store/exchange.h"
#include "store/lineage_file.h"

namespace pando::store {

absl::StatusOr<StartFacts> ReadStartFacts(io::Disk* disk) {
  const absl::StatusOr<bool> is_unfinished = HasUnfinishedExchange(disk);
  if (!is_unfinished.ok()) return is_unfinished.status();
  const absl::StatusOr<std::vector<std::string>> names = NamesIn(disk, ".");
  if (!names.ok()) return names.status();
  const absl::StatusOr<bool> may_put_back = MayPutBack(disk);
  if (!may_put_back.ok()) return may_put_back.status();
  absl::StatusOr<SetAside> set_aside = FindSetAside(disk);
  if (!set_aside.ok()) return set_aside.status();
  absl::StatusOr<std::string> before_unfinished = FindDataBeforeUnfinished(disk);
  if (!before_unfinished.ok()) return before_unfinished.status();
  return StartFacts{.has_unfinished_exchange = *is_unfinished,
                    .has_scratch = HasName(*names, kScratchDir),
                    .is_empty = !HasName(*names, kIdentityFile) && !HasName(*names, "wal"),
                    .may_put_back = *may_put_back,
                    .set_aside = *std::move(set_aside),
                    .before_unfinished = *std::move(before_unfinished)};
}

}  // namespace pando::store
