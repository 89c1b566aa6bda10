// CopyPlan: the writes that make a target like its source.
//
// The plan is computed from both trees before anything is written. So it skips the nodes that are
// already right, it can be shown to the user first, and a subtree can be copied into itself. The
// large parts of the plan are kept in temporary files.
#ifndef PANDO_CLIENTS_CLI_COPY_PLAN_H_
#define PANDO_CLIENTS_CLI_COPY_PLAN_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "cli/connection/server_error.h"
#include "cli/copy/write.h"
#include "cli/subtree/command_changes.h"
#include "cli/subtree/history_reach.h"
#include "cli/subtree/sorted_tree.h"
#include "cli/subtree/spool.h"
#include "model/namespace.h"

namespace pando::cli {

// What a plan may do only if its user accepts it (consent.h).
enum class Risk {
  kSurprise,         // It widens access, lands under another root, or is ambiguous.
  kOldMembers,       // It admits the members that a removed namespace had.
  kLeavesNamespace,  // Nodes leave the protection of their namespace.
  kPartial,          // An undo is written although some nodes cannot be put back.
};

enum class CopyScope {
  kMissing,  // It creates the nodes that the target lacks, and leaves the others as they are.
  kMerge,    // It also updates the nodes that both trees have.
  // It also deletes the nodes that only the target has, and replaces those of another kind.
  kExact,
};

struct CopyOptions {
  bool Accepts(Risk risk) const { return accepted.contains(risk); }

  CopyScope scope = CopyScope::kMerge;
  std::set<Risk> accepted = {};
  subtree::OnLoss on_loss = subtree::OnLoss::kRefuse;
  bool no_acls = false;     // New nodes inherit their ACLs, and existing ones keep theirs.
  bool keeps_acls = false;  // Existing nodes keep their ACLs, and new ones get the source's.
  bool preserve = false;    // copies versions and times
  bool only_top = false;    // leaves all descendants alone
  bool list_steps = false;  // for ForEachStep
  bool show_progress = false;
  bool atomic_only = false;  // fails unless it is one transaction
  // The source is a folder. Its files also overwrite the nodes that a copy leaves alone: ephemeral
  // ones, unreadable ones, and those in /zookeeper. The root keeps its data.
  bool from_folder = false;
};

// An undo and a move never overwrite a change that was made after they were planned. Each is one
// transaction if it fits into one, and writes nothing if the plan shows that a node would fail.
enum class CopyPurpose { kCopy, kUndo, kMove };

// What is done to one node, in words.
struct CopyStep {
  std::string path;
  std::string action;                // create, update, delete, replace, keep or fail
  std::vector<std::string> changes;  // data, acl, stat
  std::string reason;                // why the node is kept or fails
  std::string detail;                // for an undo: the values before and after, shortened
};

// A node that is replaced counts as deleted and as created.
struct CopyCounts {
  uint64_t created = 0;
  uint64_t updated = 0;
  uint64_t deleted = 0;
  uint64_t overwritten = 0;  // the nodes that lose their data or their ACL to an update
  uint64_t unchanged = 0;
  uint64_t ephemeral = 0;  // left alone, because they belong to a session
  uint64_t failed = 0;
  // With CopyScope::kMissing or `taken_back`: the number of unchanged nodes that are left alone
  // only because another client has written them since.
  uint64_t kept = 0;
  uint64_t opened = 0;  // the nodes whose ACL will allow more than it did
};

struct NewQuota {
  std::string path;
  std::string text;         // as in subtree::Quota
  bool is_created = false;  // this process has created it
};

struct PlannedWrite {
  Write write;
  size_t weight = 0;  // the bytes that it sends or replaces
};

// A recursive deletion or change of ACLs (recursive_plan.h).
struct RecursiveChange {
  bool deletes() const { return operation.has_delete_(); }

  v1::TransactOperation operation;
  // If it is set, the change fails unless the topmost node has this create_revision.
  std::optional<int64_t> create_revision = std::nullopt;
  bool keeps_top = false;  // A deletion concerns only the descendants.

  // Planning sets the following.
  bool is_planned = false;  // The plan has the writes for the descendants.
  // Why the history might not keep the deletion if it were one request, or "".
  std::string atomic_loss = {};
  absl::Status obstacle = {};  // why it cannot be done in batches
  ServerError refusal = {};    // the servers' error that the obstacle stands for, if any
  uint64_t logged_bytes = 0;   // what it takes of the change log

  // Applying sets the following.
  v1::TransactResult result = {};  // of the request for the topmost node
  int64_t batched = 0;             // the nodes that batches have deleted or changed
  int64_t gone = 0;                // the nodes that another client had deleted before their batch
  std::string blocked = {};        // the first node that had too many descendants for its batch
};

struct CopyPlan {
  static constexpr size_t kFailuresMax = 10;

  // Adds a write to one of the three phases. Writes are sent in the order of their keys, and those
  // with the same key in the order in which they were added. `old_bytes` is the size of the node's
  // data in the target, and `new_bytes` its size in the source.
  absl::Status AddWrite(subtree::Spool* phase, const std::string& key, const Write& write,
                        uint64_t old_bytes, uint64_t new_bytes);
  // Decodes a value of a phase.
  PlannedWrite WriteOf(const std::string& value) const;
  absl::Status AddStep(const CopyStep& step);
  void AddFailure(const std::string& path, const std::string& reason);
  bool empty() const {
    return writes.size() + last_acls.size() + source_removals.size() + namespaces.size() == 0 &&
           !has_quotas() && !recursive;
  }
  bool has_quotas() const { return !new_quotas.empty() || !old_quotas.empty(); }
  // Returns true if the writes of the nodes are one transaction.
  bool atomic() const;
  // True if the history would keep all that the plan replaces, even if it were one transaction.
  bool is_undoable_at_once() const;
  // Returns true if the plan destroys data or ACLs that the history could not bring back.
  bool needs_no_undo() const;

  CopyPurpose purpose = CopyPurpose::kCopy;
  CopyOptions options;
  std::string top;
  int64_t revision = 0;  // the plan has seen all changes up to this one
  // If it is set, an undo takes back only these changes, and leaves all other nodes alone.
  std::optional<subtree::CommandChanges> taken_back;
  // The changes that an undo takes back, if they were selected from the history.
  std::optional<subtree::ChangeSelector> selector;
  bool command_may_run = false;              // The command of `selector` may not have ended yet.
  std::optional<RecursiveChange> recursive;  // It is set for `rm -r` and `acl set -R`.
  // If it is set, it is called before the first of several requests that write.
  std::function<void()> before_batches;
  // If the plan is made again after a conflict, the writes before this path are already done. It is
  // empty in the first plan.
  std::string resumes_at;
  bool has_written = false;  // A write has taken effect, or may have.
  CopyCounts counts;
  // Why the history could not take the plan back, or "".
  std::string loss;
  std::vector<std::string> notes;  // how the request was understood, and what else it does
  std::vector<std::string> warnings;
  // The nodes of counts.kept that differ only in that a client has created them again as
  // containers. A write makes such a node persistent if it was created as the missing parent of
  // another.
  std::vector<std::string> kept_containers;
  std::string first_opened;  // "PATH: ACL -> ACL" of the first node in counts.opened
  // Each concern stops the plan unless its risk is accepted. `warnings` has the details.
  std::vector<std::pair<Risk, std::string>> concerns;
  // With from_folder: the paths and sizes of the files that the servers have refused as too large.
  std::vector<std::pair<std::string, uint64_t>> too_large;
  std::vector<std::string> failures;  // "PATH: reason" of the first kFailuresMax
  subtree::Spool steps;

  // These namespaces are created first. That also creates nodes, so the plan is then made again.
  std::vector<model::Namespace> namespaces;
  subtree::SortedTree source;
  std::string new_ancestor;  // the topmost ancestor of `top` that the plan creates, or ""
  // These are the three phases. Each begins when all writes of the previous one are answered.
  subtree::Spool writes;
  subtree::Spool last_acls;        // ACLs that would forbid some of `writes` if set earlier
  subtree::Spool source_removals;  // of a move
  // The paths of quotas are those of the whole tree.
  std::vector<NewQuota> new_quotas;
  std::vector<std::string> old_quotas;

  // What the writes would take of the limits of one transaction.
  struct Size {
    uint64_t bytes = 0;          // without the conditions, and with room for the response
    uint64_t command_bytes = 0;  // in the log, with the conditions
    uint64_t compares = 0;
    uint64_t rewritten_bytes = 0;
    // What the history stores in addition: the present ACLs, and a node's data once more for each
    // change of its ACL.
    uint64_t logged_bytes = 0;
    uint64_t replaced_bytes = 0;  // the data that is overwritten or deleted
  } size;
};

// Calls `take` in the order of the paths. Without list_steps, there are no steps.
absl::Status ForEachStep(CopyPlan* plan, const std::function<void(const CopyStep&)>& take);

}  // namespace pando::cli

#endif  // PANDO_CLIENTS_CLI_COPY_PLAN_H_
