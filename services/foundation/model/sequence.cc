#include "model/sequence.h"

#include "absl/strings/str_cat.h"

namespace pando::model {

std::string DescribeSequence(int64_t next) {
  if (next >= kSequenceInt32Max) return "has used up its sequence numbers";
  return absl::StrCat("has ", kSequenceInt32Max - next, " sequence numbers left");
}

}  // namespace pando::model
