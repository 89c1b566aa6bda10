#include "replica/sequence_warnings.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/text.h"

namespace pando::replica {

void SequenceWarnings::Update() {
  if (ctx_.state.on_worker()) return;
  std::vector<model::HighSequence> warned =
      std::exchange(listed_, ctx_.state.machine().HighSequences());
  if (ctx_.now() >= next_reminder_) {
    next_reminder_ = ctx_.now() + kReminderInterval;
    warned.clear();
  }
  for (const model::HighSequence& node : listed_) {
    const bool known = std::ranges::any_of(warned, [&node](const model::HighSequence& old) {
      return old.path == node.path &&
             (old.next >= model::kSequenceInt32Max) == (node.next >= model::kSequenceInt32Max);
    });
    if (known) continue;
    ctx_.Warn(absl::StrCat("the node ", base::Quoted(node.path), " ",
                           model::DescribeSequence(node.next),
                           "; without them, the locks and elections of ZooKeeper clients below it "
                           "fail: delete the node and create it again"));
  }
}

}  // namespace pando::replica
