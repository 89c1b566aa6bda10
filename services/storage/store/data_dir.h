// DataDir: the layout of a server's data dir, and whose it is (docs/formats/data-dir.md).
//
//   lock          held while a server runs; acquired by the code that opens the disk, not here
//   identity      server, storage and cluster id
//   CURRENT       which state-N is in force, and whether the WAL must first be reset to it
//   wal/          the log
//   state-N/      tree/ and changes/; all but CURRENT's are left by a crash, and get deleted
//   snapshots/
//   quorum-recovery/  temporary files of a restore or a repair (exchange.h)
//   peers         how far the other members' logs reach (peers_file.h); may be missing
//   lineage       what a restore has replaced (lineage_file.h); usually missing
//   condemned     why the data must not be used again; usually missing
//   claimed       the id of another ensemble that has this server as a member; usually missing
//   damaged/, damaged-tree/
//                 files that wait for a repair to end (set_aside.h); usually missing
//
// identity and CURRENT are short text files with a checksum in the last line. They are replaced
// atomically.
//
// After Open, one thread may call JoinCluster() while another calls the methods about states: they
// share no data. A third may call Verify() and Rewrite().
#ifndef PANDO_STORE_DATA_DIR_H_
#define PANDO_STORE_DATA_DIR_H_

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "base/mutex.h"
#include "base/status.h"
#include "io/disk.h"
#include "model/ids.h"

namespace pando::store {

inline constexpr char kIdentityFile[] = "identity";
inline constexpr char kCurrentFile[] = "CURRENT";

struct Identity {
  model::ServerId server;
  model::StorageId storage;
  model::ClusterId cluster;  // none until entry 1 is applied

  friend bool operator==(const Identity&, const Identity&) = default;
};
std::string FormatIdentity(const Identity& identity);
bool ParseIdentity(std::string_view text, Identity* identity);

struct Current {
  // Set if a snapshot was installed and the WAL has yet to begin anew after this position. A start
  // does that first.
  struct WalReset {
    model::Revision revision;
    model::Term term;
    friend bool operator==(const WalReset&, const WalReset&) = default;
  };
  uint64_t state = 0;  // the N of state-N
  std::optional<WalReset> wal_reset;

  std::string state_dir() const;
  friend bool operator==(const Current&, const Current&) = default;
};
std::string FormatCurrent(const Current& current);
bool ParseCurrent(std::string_view text, Current* current);

// Returns the N of "state-N", or zero for any other name.
uint64_t StateOf(std::string_view name);
// True for the entries that must not be there without an identity.
bool IsStoredData(std::string_view name);
// True for the names listed above, and for their temporary files.
bool IsDataDirEntry(std::string_view name);
// Returns FAILED_PRECONDITION, with the reason, if DataDir::Condemn was called for the dir.
[[nodiscard]] absl::Status CheckNotCondemned(io::Disk* disk);

class DataDir {
 public:
  // Opens the data dir of `server`. An empty dir is initialised for this server with the storage id
  // `fresh_storage`; the caller must then create state-1. Returns FAILED_PRECONDITION if the dir
  // belongs to another server, is condemned, has an unknown format, or has data but no identity;
  // DATA_LOSS if identity or CURRENT is damaged, or CURRENT is missing.
  static absl::StatusOr<DataDir> Open(io::Disk* disk, model::ServerId server,
                                      model::StorageId fresh_storage);
  // Opens the dir whatever server it belongs to; NOT_FOUND if it has no identity. For offline
  // tools.
  static absl::StatusOr<DataDir> OpenExisting(io::Disk* disk);
  // Like OpenExisting, but treats a damaged CURRENT as a missing one. For building a new state.
  static absl::StatusOr<DataDir> OpenToRecover(io::Disk* disk);

  // Initialises an empty dir for a new server. REQUIRES: the state that `current` names exists and
  // is synced. Writes the identity last, because a dir without one is never used.
  [[nodiscard]] static absl::Status Make(io::Disk* disk, const Identity& identity,
                                         const Current& current);

  const Identity& identity() const { return identity_; }
  // None if the dir is new and has no state.
  const std::optional<Current>& current() const { return current_; }

  // Marks the data as wrong: from then on Open refuses the dir, and says why.
  [[nodiscard]] absl::Status Condemn(std::string_view why);
  // Returns the ensemble in the file `claimed`, which releases up to 0.6.0 wrote, or none.
  [[nodiscard]] absl::StatusOr<model::ClusterId> ReadClaim() const;
  // Records the cluster and syncs. FAILED_PRECONDITION if the dir belongs to another; names both.
  [[nodiscard]] absl::Status JoinCluster(model::ClusterId cluster);
  // Puts a state in force and syncs. REQUIRES: the state's own files are synced.
  [[nodiscard]] absl::Status SetCurrent(const Current& current);
  // Returns the number of a state that can be built: its directory does not exist or is empty.
  [[nodiscard]] absl::StatusOr<uint64_t> NextStateNumber();
  // Deletes every state but the one in force. A start does this only after the WAL was found to
  // match that state, or to make room: if CURRENT is lost, the state must not be lost too.
  [[nodiscard]] absl::Status DeleteOtherStates();

  // For a scrub; `name` is kIdentityFile or kCurrentFile. REQUIRES: there is a current state.
  // Verify reads the file from `disk`, and returns DATA_LOSS if it differs from what is in memory.
  [[nodiscard]] absl::Status Verify(io::Disk* disk, const std::string& name) const;
  [[nodiscard]] absl::Status Rewrite(const std::string& name);

 private:
  explicit DataDir(io::Disk* disk) : disk_(disk) {}
  absl::Status ReadIdentity();
  absl::Status ReadCurrent();
  std::string TextOf(const std::string& name) const;

  io::Disk* disk_;
  // Held while identity or CURRENT and its field are replaced, and by a scrub to read the field.
  std::unique_ptr<base::Mutex> mutex_ = std::make_unique<base::Mutex>();
  Identity identity_;
  std::optional<Current> current_;
};

}  // namespace pando::store

#endif  // PANDO_STORE_DATA_DIR_H_
