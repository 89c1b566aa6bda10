#include "cli/copy/undo.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "base/status.h"
#include "base/text.h"
#include "cli/connection/cluster_id.h"
#include "cli/copy/copy.h"
#include "cli/copy/past_acls.h"
#include "cli/copy/quota_plan.h"
#include "cli/copy/take_back.h"
#include "cli/output/output.h"
#include "cli/subtree/changes.h"
#include "cli/subtree/command_session.h"
#include "cli/subtree/history_reach.h"
#include "cli/subtree/past_deletion.h"
#include "cli/subtree/past_tree.h"

namespace pando::cli {
namespace {

void NoteTime(const subtree::Moment& moment, CopyPlan* plan) {
  if (moment.time_ms == 0) return;
  plan->notes.push_back(absl::StrCat(moment.interpretation,
                                     "; the state just before is that of revision ",
                                     plan->source.revision));
}

void WarnOfKeptNodes(const char* what_happened, int64_t revision, CopyPlan* plan) {
  if (plan->counts.kept == 0) return;
  plan->warnings.push_back(absl::StrCat(
      "this keeps ", subtree::NodesText(plan->counts.kept), " that a client has ", what_happened,
      "; --to ", revision, " puts the whole subtree back as it was, and deletes newer nodes"));
}

// A gap in the history counts like nodes that cannot be put back. So it stops the plan unless its
// user accepts a partial undo, and the undo fails even then.
absl::Status AddGap(const std::string& path, uint64_t nodes, const std::string& what_it_lacks,
                    CopyPlan* plan) {
  const std::string reason = "the history lacks " + what_it_lacks + "; use --backup (COMPACTED)";
  plan->AddFailure(path, reason);
  plan->counts.failed += nodes - 1;
  return plan->AddStep({.path = path, .action = "fail", .reason = reason});
}

absl::Status PlanToBringBack(Connection* connection, const subtree::PastDeletion& deletion,
                             CopyPlan* plan) {
  plan->options.scope = CopyScope::kMissing;
  std::vector<subtree::DeletionGap> gaps;
  PANDO_RETURN_IF_ERROR(subtree::ReadDeletedNodes(connection, plan->top, !plan->options.only_top,
                                                  deletion, SourceReadOptions(plan->options),
                                                  &plan->source, &gaps));
  PANDO_RETURN_IF_ERROR(CompareWithTarget(connection, plan));
  PANDO_RETURN_IF_ERROR(JudgePastAcls(connection, deletion.after, plan));
  for (const auto& [parent, children] : gaps) {
    PANDO_RETURN_IF_ERROR(
        AddGap(parent, children,
               absl::StrCat(children,
                            " of its deleted children, which belong to "
                            "this deletion unless they were ephemeral or had gone before"),
               plan));
  }
  WarnOfKeptNodes("created again with other contents", deletion.after, plan);
  return absl::OkStatus();
}

absl::Status PlanToReset(Connection* connection, const subtree::Moment& moment, CopyPlan* plan) {
  plan->options.scope = CopyScope::kExact;
  subtree::ReadOptions read = SourceReadOptions(plan->options);
  // A backup without the subtree is more likely the wrong file than a request to delete it.
  read.may_be_missing = moment.backup.empty();
  PANDO_RETURN_IF_ERROR(subtree::ReadTreeAt(connection, plan->top, moment, read, &plan->source));
  if (!NameOneEnsemble(plan->source.origin.cluster, ClusterIdText(connection->cluster()))) {
    plan->warnings.push_back("the backup is of another ensemble, " + plan->source.origin.cluster);
  }
  if (moment.backup.empty())
    PANDO_RETURN_IF_ERROR(subtree::FindRemovedNamespace(connection, &plan->source));
  NoteTime(moment, plan);
  PANDO_RETURN_IF_ERROR(CompareWithTarget(connection, plan));
  return JudgePastAcls(connection, plan->source.revision, plan);
}

// Returns a line for each change that the user may mean, with the command that takes it back. At
// most five of each kind are listed: the newest deletions and writes of commands, and the largest
// deletions of applications.
std::vector<std::string> ListCandidates(subtree::UndoCandidates found, const CopyPlan& plan,
                                        const std::string& reach) {
  constexpr size_t kListedOfEachKindMax = 5;
  std::vector<std::string> lines;
  size_t unlisted = 0;
  const auto add = [&](size_t* listed, const std::string& what, int64_t time_ms,
                       const std::string& author, const std::string& choice) {
    if (++*listed > kListedOfEachKindMax) return static_cast<void>(++unlisted);
    lines.push_back(absl::StrCat(what, " at ", PreciseTimeText(time_ms), " by ", author,
                                 ": pando undo ", ShellWord(plan.top), " ", choice,
                                 plan.options.only_top ? " --only-node" : "", reach));
  };
  std::vector<subtree::PastDeletion>& deletions = found.deletions;
  const auto rank = [](const subtree::PastDeletion& one) {
    return subtree::IsCommand(one.author) ? UINT64_MAX : one.missing;
  };
  std::stable_sort(deletions.begin() + (deletions.empty() ? 0 : 1), deletions.end(),
                   [&](const auto& a, const auto& b) { return rank(a) > rank(b); });
  size_t of_commands = 0, of_applications = 0, writes = 0;
  for (const subtree::PastDeletion& one : deletions) {
    add(subtree::IsCommand(one.author) ? &of_commands : &of_applications,
        one.missing == 0 ? "a deletion whose nodes exist again,"
                         : absl::StrCat("the deletion of ", subtree::NodesText(one.missing),
                                        ", such as ", base::Quoted(one.example), ","),
        one.last_time_ms,
        one.authors.empty() ? "an unknown author" : subtree::AuthorText(one.author),
        absl::StrCat("--deletion ", one.through));
  }
  for (const v1::HistoryEntry& write : found.writes) {
    const int64_t session = write.author().session_id();
    const int64_t revision = write.event().revision();
    add(&writes, "a write to " + base::Quoted(write.event().path()), write.time_ms(),
        subtree::AuthorText(write.author()),
        "--changes " + subtree::ChangeSelectorText({revision, revision, session}));
  }
  if (unlisted > 0) {
    lines.push_back(absl::StrCat("and ", unlisted, " more: `pando history -r` shows the revisions",
                                 " for --deletion, and the sessions for --changes"));
  }
  return lines;
}

// Takes back a command that has only deleted nodes. This reads only the deletions in the history,
// which are kept longer than other changes.
absl::Status PlanToTakeBackDeletions(Connection* connection,
                                     const subtree::ChangeSelector& selector,
                                     subtree::CommandChanges changes, CopyPlan* plan) {
  bool may_lack_writes = false;
  if (!changes.HasDeleted("") && !changes.is_of_rm) {
    v1::ListChangesRequest without_gaps = selector.Request(plan->top);
    without_gaps.set_page_size(1);
    absl::Status read = subtree::ForEachChange(connection, without_gaps, [](const auto&) {
                          return false;
                        }).status();
    if (!read.ok() && connection->refusal().reason != "COMPACTED") return read;
    may_lack_writes = !read.ok();
  }
  changes.last_changes.clear();
  v1::Author author;
  author.set_session_id(selector.session);
  PANDO_RETURN_IF_ERROR(PlanToBringBack(
      connection, {selector.first - 1, changes.last_revision, {subtree::AuthorKey(author)}}, plan));
  if (!may_lack_writes) return absl::OkStatus();
  return AddGap(plan->top, 1, "whatever the command has written besides its deletions", plan);
}

absl::Status PlanToTakeBackWrites(Connection* connection, const subtree::ChangeSelector& selector,
                                  subtree::CommandChanges changes, CopyPlan* plan) {
  const bool is_open = selector.session == 0 && selector.last == 0;
  if (changes.authors.size() > 1 || (is_open && changes.first_revision != changes.last_revision)) {
    plan->warnings.emplace_back(
        "these revisions may have the writes of several commands; `pando history -r` lists them");
    plan->concerns.emplace_back(Risk::kSurprise, "it may take back somebody else's writes");
  } else if (!changes.contested.empty()) {
    plan->warnings.push_back("another client has written " + changes.contested +
                             " while the command ran, and it goes back to before both writes");
    plan->concerns.emplace_back(Risk::kSurprise, "it takes back somebody else's write");
  }
  plan->taken_back = std::move(changes);
  PANDO_RETURN_IF_ERROR(PlanToReset(connection, {.revision = selector.first - 1}, plan));
  WarnOfKeptNodes("written or created", selector.first - 1, plan);
  return absl::OkStatus();
}

}  // namespace

absl::Status PlanUndo(Connection* connection, const std::string& top, const subtree::Moment& moment,
                      const CopyOptions& options, CopyPlan* plan) {
  PANDO_RETURN_IF_ERROR(BeginPlan(connection, CopyPurpose::kUndo, top, options, plan));
  return PlanToReset(connection, moment, plan);
}

absl::Status PlanUndoOfDeletions(Connection* connection, const std::string& top,
                                 const subtree::Moment& moment, const CopyOptions& options,
                                 CopyPlan* plan) {
  PANDO_RETURN_IF_ERROR(BeginPlan(connection, CopyPurpose::kUndo, top, options, plan));
  const absl::StatusOr<int64_t> after =
      subtree::RevisionOf(connection, top, !options.only_top, moment);
  if (!after.ok()) return after.status();
  PANDO_RETURN_IF_ERROR(PlanToBringBack(connection, {.after = *after}, plan));
  NoteTime(moment, plan);
  return absl::OkStatus();
}

absl::Status PlanUndoOfDeletion(Connection* connection, const std::string& top,
                                const DeletionChoice& choice, const CopyOptions& options,
                                CopyPlan* plan) {
  PANDO_RETURN_IF_ERROR(BeginPlan(connection, CopyPurpose::kUndo, top, options, plan));
  PANDO_RETURN_IF_ERROR(subtree::PreferLongestHistory(connection, top));
  const bool is_named = choice.revision != 0;
  const absl::StatusOr<subtree::UndoCandidates> found = subtree::FindDeletions(
      connection, top, !options.only_top,
      is_named ? std::min(choice.revision, plan->revision) : plan->revision, is_named);
  if (!found.ok()) return found.status();
  if (found->deletions.size() > 1 || !found->writes.empty())
    plan->warnings = ListCandidates(*found, *plan, choice.reach);
  if (found->deletions.empty()) {
    const int64_t start_ms = found->history_start_ms;
    return absl::FailedPreconditionError(absl::StrCat(
        "the history has no deletion at ", options.only_top ? "" : "or below ", top,
        start_ms != 0 ? " since about " + TimeText(start_ms) : "",
        "; --to or --backup takes back other changes, and `pando history -r` lists them"));
  }
  if (!plan->warnings.empty()) {
    const std::string concern = "you may mean another change than the last deletion";
    if (!choice.is_preview && !options.Accepts(Risk::kSurprise)) {
      return absl::FailedPreconditionError("nothing was written, because " + concern +
                                           "; run the command of the one that you mean");
    }
    plan->concerns.emplace_back(Risk::kSurprise, concern);
  }
  const subtree::PastDeletion& deletion = found->deletions.front();
  const int64_t first = deletion.after + 1;
  plan->notes.push_back(absl::StrCat(
      "the last deletion began at ", PreciseTimeText(deletion.first_time_ms), " with revision ",
      first,
      deletion.through == first
          ? ""
          : absl::StrCat(", and ended at ", PreciseTimeText(deletion.last_time_ms),
                         " with revision ", deletion.through),
      deletion.authors.empty() ? "" : "; its author is " + subtree::AuthorText(deletion.author)));
  return PlanToBringBack(connection, deletion, plan);
}

absl::Status PlanTakeBack(Connection* connection, const std::string& top,
                          const subtree::ChangeSelector& selector, const CopyOptions& options,
                          CopyPlan* plan) {
  // The last batch of a just interrupted command may not be applied yet. This empty write waits for
  // it, because it enters the log behind that batch.
  connection->Rehearse(subtree::NoChangeAt(top)).IgnoreError();
  PANDO_RETURN_IF_ERROR(BeginPlan(connection, CopyPurpose::kUndo, top, options, plan));
  plan->selector = selector;
  // RevisionOf fails for a revision in the future. It also moves the connection to a server whose
  // history has the revision.
  for (const int64_t revision : {selector.last, selector.first - 1}) {
    if (revision == 0) continue;
    PANDO_RETURN_IF_ERROR(
        subtree::RevisionOf(connection, top, /*recursive=*/true, {.revision = revision}).status());
  }
  absl::StatusOr<subtree::CommandChanges> changes =
      subtree::ReadCommandChanges(connection, top, selector);
  if (!changes.ok()) return changes.status();
  // A command deletes its topmost node last, so it has ended if that node is deleted.
  plan->command_may_run = selector.session != 0 && !changes->HasDeleted("");
  if (changes->last_changes.empty())
    plan->notes.push_back("the history has no such changes at or below " + top);
  const bool is_of_rm = selector.session != 0 && changes->is_of_rm;
  PANDO_RETURN_IF_ERROR(
      selector.session != 0 && changes->last_revision != 0 && changes->only_deletes
          ? PlanToTakeBackDeletions(connection, selector, *std::move(changes), plan)
          : PlanToTakeBackWrites(connection, selector, *std::move(changes), plan));
  return is_of_rm ? absl::OkStatus() : PlanQuotaTakeBack(connection, selector, plan);
}

absl::Status JudgeUseOfCopy(Connection* connection, const std::string& copy, CopyPlan* plan) {
  if (!plan->selector || plan->command_may_run) return absl::OkStatus();
  const subtree::ChangeSelector& selector = *plan->selector;
  const auto take = [&](const v1::HistoryEntry& entry) {
    if (!entry.has_author() || selector.Selects(entry)) return true;
    plan->warnings.push_back(absl::StrCat(
        "another client has written ", entry.event().path(), " since; `pando mv ", ShellWord(copy),
        " ", ShellWord(plan->top), "` moves the nodes back as they are now"));
    plan->concerns.emplace_back(Risk::kSurprise, "it leaves later writes behind");
    return false;
  };
  return base::Annotate(subtree::ForEachChange(connection, selector.Request(copy), take).status(),
                        "nothing was written; `pando mv` moves the nodes back without the history");
}

absl::StatusOr<uint64_t> CountKeptNodes(Connection* connection, const CopyPlan& plan) {
  uint64_t kept = plan.counts.kept;
  for (const std::string& path : plan.kept_containers) {
    subtree::SortedTree now;
    const absl::Status read = subtree::ReadTree(
        connection, path, {.depth_max = 1, .may_be_missing = true, .show_progress = false}, &now);
    if (!read.ok() && connection->refusal().reason.empty()) return read;
    PANDO_RETURN_IF_ERROR(subtree::ForEachNode(&now, [&kept](const subtree::Node& node) {
      if (node.path.empty() && node.kind == model::NodeKind::kPersistent) --kept;
      return absl::OkStatus();
    }));
  }
  return kept;
}

absl::Status CheckCommandHasEnded(Connection* connection, const CopyPlan& plan) {
  if (!plan.selector || !plan.command_may_run) return absl::OkStatus();
  const subtree::ChangeSelector since{.first = plan.revision + 1,
                                      .session = plan.selector->session};
  const auto later = subtree::ReadCommandChanges(connection, plan.top, since);
  // A large undo may have pushed its own first changes out of the history.
  if (connection->refusal().reason == "COMPACTED") return absl::OkStatus();
  if (!later.ok() || later->last_revision == 0) return later.status();
  return absl::FailedPreconditionError(
      "the command has written more meanwhile; stop it if it still runs, and run this again");
}

absl::Status PlanRollback(Connection* connection, subtree::CommandChanges changes, CopyPlan* plan) {
  const CopyOptions options{.scope = CopyScope::kExact,
                            .accepted = {Risk::kLeavesNamespace, Risk::kPartial},
                            .on_loss = subtree::OnLoss::kIgnore,
                            .preserve = true,
                            .list_steps = true};
  PANDO_RETURN_IF_ERROR(BeginPlan(connection, CopyPurpose::kUndo, plan->source.top, options, plan));
  plan->taken_back = std::move(changes);
  return CompareWithTarget(connection, plan);
}

}  // namespace pando::cli
