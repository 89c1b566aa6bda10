// Backlog: the writes that wait for space on a full disk, in a form in which scans can read them.
// Immutable, and therefore thread-safe. Shares the windows with the store thread; copies no value.
#ifndef PANDO_STORE_BACKLOG_H_
#define PANDO_STORE_BACKLOG_H_

#include <memory>
#include <span>
#include <string_view>
#include <vector>

#include "io/store.h"
#include "model/record.h"

namespace pando::store {

// Writes in the order of their revisions; at least one.
using WindowWrites = std::vector<io::StoreWrite>;
using RecordWrites = std::span<const model::RecordView>;

// Returns the newest write of every key in `windows`, in key order.
std::vector<model::RecordView> LastWrites(std::span<const WindowWrites* const> windows);

class Backlog {
 public:
  // REQUIRES: at least one window; oldest first, and without a gap.
  explicit Backlog(std::vector<std::shared_ptr<const WindowWrites>> windows);

  // The state after the last window.
  io::StateMark mark() const;
  // The newest write of every key from `begin` on, in key order.
  RecordWrites From(std::string_view begin) const;

 private:
  const std::vector<std::shared_ptr<const WindowWrites>> windows_;
  std::vector<model::RecordView> last_writes_;
};

}  // namespace pando::store

#endif  // PANDO_STORE_BACKLOG_H_
