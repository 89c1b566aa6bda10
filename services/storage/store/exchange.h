// An Exchange is the one way in which a data directory gets other contents. It moves the present
// data into one folder, and then the contents of another folder into its place. An empty marker
// file records how far it has come:
//
//   moving-out.OUT.IN   the data is being moved to the folder OUT
//   moving-in.IN        the contents of the folder IN are being moved here
//
// The first marker commits the exchange: every start finishes it before it reads any file. Only
// names are read, so this also works while no file can be read.
//
// REQUIRES: the caller holds the directory's lock, and has none of its data open.
#ifndef PANDO_STORE_EXCHANGE_H_
#define PANDO_STORE_EXCHANGE_H_

#include <string>
#include <string_view>
#include <vector>

#include "base/status.h"
#include "io/disk.h"

namespace pando::store {

// Every start deletes this folder, after it has finished an exchange.
inline constexpr char kScratchDir[] = "quorum-recovery";
inline constexpr char kIncomingDir[] = "quorum-recovery/new";
inline constexpr char kDiscardedDir[] = "quorum-recovery/discarded";
// The folders with this prefix hold the data of ensembles that have a successor.
inline constexpr char kPredecessorPrefix[] = "before-recovery-";

struct Exchange {
  // This folder is created if need be. REQUIRES: it has no data.
  std::string out;
  // This folder is deleted afterwards. If there is none, the directory is left without data.
  // REQUIRES: its contents are synced.
  std::string in = {};
};

// If the log cannot be moved, as when it is a mount point, this fails and commits nothing.
[[nodiscard]] absl::Status RunExchange(io::Disk* disk, const Exchange& exchange);
// These two also know the markers of release 0.4.0.
[[nodiscard]] absl::StatusOr<bool> HasUnfinishedExchange(io::Disk* disk);
[[nodiscard]] absl::Status FinishExchange(io::Disk* disk);

bool IsExchangeMarker(std::string_view name);
// Returns no names for a folder that does not exist.
absl::StatusOr<std::vector<std::string>> NamesIn(io::Disk* disk, const std::string& dir);
bool HasName(const std::vector<std::string>& names, std::string_view name);

}  // namespace pando::store

#endif  // PANDO_STORE_EXCHANGE_H_
