// StateWriter: builds a state from its records, next to the state in force. Not thread-safe; blocks
// on the disk. A second thread writes each batch while the caller adds the next one.
#ifndef PANDO_STORE_STATE_WRITER_H_
#define PANDO_STORE_STATE_WRITER_H_

#include <cstddef>
#include <future>
#include <memory>
#include <string>
#include <string_view>

#include "base/status.h"
#include "io/disk.h"
#include "io/store.h"
#include "model/delta.h"
#include "model/ids.h"
#include "store/state.h"

namespace pando::store {

class StateWriter {
 public:
  // Creates the directory `dir` for a state at `mark`. Its change log begins after that revision.
  static absl::StatusOr<std::unique_ptr<StateWriter>> Create(io::Disk* disk, const std::string& dir,
                                                             const io::StateMark& mark,
                                                             const StateOptions& options);
  // Returns DATA_LOSS if the keys do not strictly increase; RESOURCE_EXHAUSTED if the disk has no
  // room above its reserve. A later call reports the failure of a write. After an error, destroy
  // the writer and then delete the directory.
  [[nodiscard]] absl::Status Add(std::string_view key, std::string_view value);
  // Returns the finished state, with everything synced but the name of its directory. Add must not
  // be called afterwards.
  absl::StatusOr<State> Finish();

 private:
  StateWriter(io::Disk* disk, const io::StateMark& mark, State state)
      : disk_(disk), mark_(mark), state_(std::move(state)) {}
  absl::Status AwaitWrite();
  absl::Status WriteBatch(const model::Delta& batch, const io::StateMark& mark);

  io::Disk* const disk_;
  const io::StateMark mark_;
  State state_;
  model::Delta batch_;
  std::string last_key_;
  // It is the last member, because its destructor waits for the write, which uses the others.
  std::future<absl::Status> write_;
};

}  // namespace pando::store

#endif  // PANDO_STORE_STATE_WRITER_H_
