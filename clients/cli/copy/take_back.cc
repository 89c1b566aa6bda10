#include "cli/copy/take_back.h"

#include <algorithm>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"

namespace pando::cli {

std::string ShellWord(const std::string& word) {
  const bool is_plain = !word.empty() && std::all_of(word.begin(), word.end(), [](char c) {
    return absl::ascii_isalnum(static_cast<uint8_t>(c)) || absl::StrContains("/_-.,:@+", c);
  });
  return is_plain ? word : absl::StrCat("'", absl::StrReplaceAll(word, {{"'", "'\\''"}}), "'");
}

std::string OptionsToReach(const ConnectionOptions& options) {
  return absl::StrCat(" --endpoints ",
                      ShellWord(absl::StrJoin(options.endpoints, ",") + options.root),
                      options.tls.on() ? " --tls" : "");
}

std::string TakeBackDeletion(const std::string& top, int64_t revision, const std::string& options) {
  return absl::StrCat("pando undo ", ShellWord(top), " --deleted-after ", revision, options);
}

std::string TakeBackPlan(const CopyPlan& plan, bool is_complete, const std::string& options) {
  if (plan.empty() || (plan.is_settled && plan.written.last == 0)) return "";
  const bool moves = plan.purpose == CopyPurpose::kMove;
  // Moving the nodes back would not give them the ACLs that --no-acls has dropped.
  if (moves && !plan.options.no_acls && is_complete)
    return absl::StrCat("pando mv ", ShellWord(plan.top), " ", ShellWord(plan.source.top), options);
  if (!plan.loss.empty() || plan.options.no_undo) return "";
  if (plan.purpose == CopyPurpose::kCopy && !plan.replaces_nodes && !plan.options.delete_extras)
    return "";
  const std::string range =
      subtree::RevisionRangeText({plan.written.first, plan.is_settled ? plan.written.last : 0});
  const auto undo = [&](const std::string& top) {
    return absl::StrCat("pando undo ", ShellWord(top), " --changes ", range,
                        plan.options.only_top ? " --only-node" : "", options);
  };
  // The copy is deleted only once the source is whole again.
  return moves ? absl::StrCat(undo(plan.source.top), " && ", undo(plan.top)) : undo(plan.top);
}

}  // namespace pando::cli
