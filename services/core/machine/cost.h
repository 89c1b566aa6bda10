// The terms of which the costs of operations, commands and queries are made. The unit is that of
// Machine::CostOf: touching one node counts 1, and so does 1 KiB of data.
#ifndef PANDO_MACHINE_COST_H_
#define PANDO_MACHINE_COST_H_

#include <cstdint>
#include <string_view>

#include "machine/state.h"
#include "model/acl.h"
#include "model/ids.h"
#include "model/limits.h"
#include "model/usage.h"

namespace pando::machine {

inline uint64_t CostOfBytes(uint64_t bytes) { return bytes / model::kKiB; }
inline uint64_t CostOfAcl(const model::Acl& acl) {
  constexpr size_t kEntriesPerUnit = 4;
  return acl.size() / kEntriesPerUnit;
}
// Returns the cost of a recursive operation that touches at most `bytes_max` of the subtree's data.
uint64_t CostOfSubtree(const model::Usage& usage, int64_t bytes_max);
// Returns the cost of ending a session, with its ephemeral nodes and kept replies.
uint64_t CostOfEnding(const State& state, model::SessionId id);

// These return the size of a node's data and the cost of reading it, or 0 if the node is missing.
int64_t DataBytesAt(const State& state, std::string_view path);
inline uint64_t CostOfReading(const State& state, std::string_view path) {
  return CostOfBytes(static_cast<uint64_t>(DataBytesAt(state, path)));
}

// Returns the cost of writing `data`, and adds its size to `*written`.
inline uint64_t CostOfWriting(const model::NodeBytes& data, model::Usage* written) {
  written->bytes += static_cast<int64_t>(model::DataBytes(data));
  return CostOfBytes(model::DataBytes(data));
}

}  // namespace pando::machine

#endif  // PANDO_MACHINE_COST_H_
