#include "cli/mirror/verify.h"

#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "cli/output/output.h"

namespace pando::cli {

absl::Status Verify(const Inventory& source, Inventory target, const VerifyOptions& options) {
  if (options.merge) {
    std::erase_if(target, [&](const auto& node) { return !source.contains(node.first); });
  }
  const std::vector<std::string> differences = DifferencesOf(source, target);
  if (differences.empty()) {
    if (!options.complete) return absl::OkStatus();
    Note(absl::StrCat("verified: ", source.size(), " nodes on both sides, digest ",
                      absl::Hex(DigestOf(source), absl::kZeroPad16)));
    return absl::OkStatus();
  }
  size_t ahead = 0;
  for (size_t i = 0; i < differences.size(); ++i) {
    if (i < kToldAtMost) Note(absl::StrCat("differs: ", differences[i]));
    const auto original = source.find(differences[i]);
    const auto copy = target.find(differences[i]);
    if (original == source.end() || copy == target.end()) continue;
    const Fingerprint& a = original->second;
    const Fingerprint& b = copy->second;
    if (i < kToldAtMost && a.counters != b.counters) {
      Note(absl::StrCat("  ", DescribeDifference(a.counters, b.counters)));
    }
    if (a.data == b.data && a.acl == b.acl && !AnyAbove(a.counters, b.counters)) ++ahead;
  }
  if (options.merge && ahead == differences.size()) {
    Note(absl::StrCat("merged: ", source.size(),
                      " nodes have the same data and ACLs on both sides, "
                      "but ",
                      ahead, " count on from higher numbers in the target"));
    return absl::OkStatus();
  }
  return absl::FailedPreconditionError(absl::StrCat("the two sides differ in ", differences.size(),
                                                    " nodes; the source has ", source.size(),
                                                    ", the target ", target.size()));
}

}  // namespace pando::cli
