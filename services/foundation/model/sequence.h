// The end of a node's sequence numbers, of which ZooKeeper's clients read 31 bits.
#ifndef PANDO_MODEL_SEQUENCE_H_
#define PANDO_MODEL_SEQUENCE_H_

#include <cstddef>
#include <cstdint>
#include <string>

namespace pando::model {

inline constexpr int64_t kSequenceInt32Max = 0x7fff'ffff;
// Operators are told of a node that has used three quarters of its numbers. At 1,000 creates per
// second, that leaves them six days.
inline constexpr int64_t kSequenceHighMin = int64_t{3} << 29;
// Of such nodes, those with the highest numbers are named.
inline constexpr size_t kHighSequencesListedMax = 20;

struct HighSequence {
  std::string path;
  int64_t next = 0;  // the number of the node's next sequential child
  friend bool operator==(const HighSequence&, const HighSequence&) = default;
};

// Says how many numbers are left, such as "has 1000 sequence numbers left".
std::string DescribeSequence(int64_t next);

}  // namespace pando::model

#endif  // PANDO_MODEL_SEQUENCE_H_
