// Machine: applies log entries to the replicated state. Deterministic: the same entries lead to the
// same state, the same bytes and the same replies on every server.
//
// Apply is total: invalid input gives an error reply, and no input stops the process. Limits that
// are set by flags may differ between servers; they are checked before a command is proposed, never
// here.
//
// Not thread-safe, not even the const methods: a lookup moves the tree's finger.
#ifndef PANDO_MACHINE_MACHINE_H_
#define PANDO_MACHINE_MACHINE_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string_view>
#include <vector>

#include "absl/functional/function_ref.h"
#include "base/status.h"
#include "base/time.h"
#include "machine/state.h"
#include "model/acl.h"
#include "model/change.h"
#include "model/command.h"
#include "model/delta.h"
#include "model/ids.h"
#include "model/membership.h"
#include "model/move.h"
#include "model/query.h"
#include "model/record.h"
#include "model/reply.h"
#include "model/sequence.h"

namespace pando::machine {

// The effect of one entry: a delta, and what is derived from it.
struct Applied {
  // False if the command was out of its source's order: it had no effect and gets no reply.
  bool effective = true;
  model::Delta delta;
  model::Reply reply;
  std::shared_ptr<const model::ChangeBatch> changes;  // null: none
};

class Machine {
 public:
  // --- Loading, before any other call ---------------------------------------------------------

  // Loads one record. REQUIRES: keys in ascending order. Returns DATA_LOSS if it is not a valid
  // record.
  [[nodiscard]] absl::Status Load(std::string_view key, std::string_view value) {
    return state_.Load(key, value);
  }
  // Ends the loading. Returns DATA_LOSS if the loaded state does not have this digest.
  [[nodiscard]] absl::Status FinishLoad(model::Revision applied, uint64_t digest);

  // --- Applying -------------------------------------------------------------------------------

  // REQUIRES: revisions strictly increase over all five methods.
  Applied Apply(model::Revision revision, const model::Command& command);
  // As Apply, but faster for long paths: the delta may have references to the changes in the place
  // of keys (codec/key_reference.h), which the store resolves.
  Applied ApplyWithKeyReferences(model::Revision revision, const model::Command& command);
  Applied ApplyMembership(model::Revision revision, const model::Membership& membership);
  Applied ApplyNoop(model::Revision revision);
  // Turns the state of a restored backup into the first state of a new ensemble: keeps the nodes,
  // but removes the old ensemble's members and name, all sessions and their ephemeral nodes.
  // `origin` identifies the backup: all founders of the new ensemble must begin with the same one.
  // With `keep_sessions`, the sessions and their nodes stay.
  Applied ResetForNewEnsemble(model::Revision revision, uint64_t origin,
                              bool keep_sessions = false);

  // --- Reading --------------------------------------------------------------------------------

  // Reads the present state, also for a List with a first_page.
  model::Reply Query(const model::Query& query) const;
  // Returns all changes since the first page of a list, the oldest first, or none if some are gone.
  using ChangesSince = absl::FunctionRef<std::optional<std::vector<const model::ChangeBatch*>>()>;
  // Answers a List with a first_page, as of that page's revision (later_page.h). The result may be
  // a ListResult even if the list asks only for names. REQUIRES: that revision is applied.
  model::Reply LaterPage(const model::Query& query, ChangesSince changes) const;
  bool Has(std::string_view path) const { return state_.tree().Find(path) != nullptr; }
  // Returns none if there is no such node.
  std::optional<model::Stat> StatOf(std::string_view path) const;
  // Returns null if there is no such node. The pointer is valid until the next command.
  const model::Acl* AclOf(std::string_view path) const;
  // True if the node exists and `identities` may read it, by its ACL and its namespace.
  bool MayRead(const std::vector<model::Identity>& identities, std::string_view path) const;

  // Returns null if there is no such session.
  const session::Session* FindSession(model::SessionId id) const { return state_.FindSession(id); }
  const session::SessionTable& sessions() const { return state_.sessions(); }
  // Returns the stamp of the last command, which never goes back.
  base::WallTime stamp() const { return state_.stamp(); }
  // What is added to a stamp to get the ctime or mtime of a node.
  int64_t clock_offset_ms() const { return state_.clock().offset_ms(); }
  // Returns up to `max` nodes, and no more than fit a command: containers that lost their last
  // child at or before `emptied_by` (by default, all), and TTL nodes that are due at `stamp`.
  std::vector<model::Reap::Node> DueForReap(base::WallTime stamp, size_t max,
                                            std::optional<model::Revision> emptied_by = {}) const;

  // --- Namespaces -----------------------------------------------------------------------------

  // Never null. Another object after each change, so comparing pointers detects one.
  const std::shared_ptr<const model::Namespaces>& namespaces() const { return state_.namespaces(); }
  // The namespaces of the nodes that a request names, as far as its caller is a member: an outsider
  // must not use up their rates. Valid until the next Apply.
  std::vector<const model::Namespace*> NamespacesOf(const model::Command& command) const;
  const model::Namespace* NamespaceOf(const model::Query& query) const;
  // Returns the error with which a read in `space` is refused: PERMISSION_DENIED, or QUOTA_EXCEEDED
  // if the session, which may be none, would be one too many.
  model::Error CheckEntry(const model::Namespace& space, model::SessionId session,
                          const std::vector<model::Identity>& identities) const;
  // True if a read or a watch of the session in `space` has to be followed by a JoinNamespace.
  bool MustJoin(const model::Namespace& space, model::SessionId session,
                const std::vector<model::Identity>& identities) const;
  model::Usage UsageOf(const model::Namespace& space) const { return state_.UsageOf(space); }
  int64_t SessionsOf(model::NamespaceId space) const { return state_.SessionsOf(space); }
  // Of the whole ensemble. An address is the identity {"ip", ADDRESS}.
  int64_t SessionsOf(const model::Identity& identity) const { return state_.SessionsOf(identity); }

  // --- Estimates, in time linear in the size of the argument ----------------------------------

  // About how much work it is at most, in the present state. Touching one node counts 1, and so
  // does 1 KiB of data.
  uint64_t CostOf(const model::Command& command) const;
  uint64_t CostOf(const model::Query& query) const;
  // Like CostOf, but leaves out the work for nested quotas. The bound on that work also grows with
  // quotas elsewhere in the tree, so use this for decisions that make a command wait.
  uint64_t CostWithoutQuotas(const model::Command& command) const;
  // About how many bytes the command's operations add to Counts::tree_bytes; 0 if they add none.
  uint64_t GrowthOf(const model::Command& command) const;
  // Returns true for a transaction whose branches each free at least as much as they add, if it is
  // applied to the present state.
  bool FreesWhatItAdds(const model::Command& command) const;

  // --- Properties -----------------------------------------------------------------------------

  model::Revision applied() const { return applied_; }
  uint64_t digest() const { return state_.digest(); }
  // None until the ensemble's first command is applied.
  model::ClusterId cluster() const { return state_.cluster(); }
  // Identifies the backup that the ensemble began with; 0 if it began empty.
  uint64_t origin() const { return state_.origin(); }
  bool is_restored() const { return origin() != 0; }
  bool Supports(uint32_t feature) const { return state_.Supports(feature); }
  // As in model::SetLeaseGrace.
  uint32_t lease_grace_ms() const { return state_.lease_grace_ms(); }
  // None unless the ensemble's data has come from ZooKeeper.
  const std::optional<model::Move>& move() const { return state_.move(); }
  const std::shared_ptr<const std::string>& withdrawals() const { return state_.withdrawals(); }
  // At most kHighSequencesListedMax, the highest first.
  std::vector<model::HighSequence> HighSequences() const;
  const model::Membership& membership() const { return state_.membership(); }
  // Revision of the data of /zookeeper/config; none if there is no such node.
  model::Revision config_revision() const;

  // Returns true if a server has numbered a command for a client since the ensemble began.
  bool has_sources() const { return state_.has_sources(); }
  // Returns the start count and the number of the last applied command from the server with the
  // data directory `storage`.
  codec::SourceRecord LastCommandOf(model::StorageId storage) const {
    return state_.SourceOf(storage);
  }
  // The number of the last command of this source that was applied; none if there was none.
  model::SourceNumber LastNumberOf(const model::Source& source) const;
  // The version of the machine's behaviour that is in force.
  uint32_t version() const { return state_.version(); }

  struct Counts {
    uint64_t nodes = 0;
    uint64_t data_bytes = 0;
    uint64_t ephemerals = 0;
    uint64_t sessions = 0;
    // An estimate of the memory of the whole state. The same on all servers at one revision.
    uint64_t tree_bytes = 0;
    uint64_t session_bytes = 0;  // the part of it that sessions and their kept replies take
    uint64_t high_sequence = 0;  // the first of HighSequences(); 0: there is none
    model::LastBackup last_backup;
  };
  Counts counts() const;
  // These are two of the Counts, for callers that need them at every command.
  uint64_t tree_bytes() const { return state_.heap_bytes(); }
  uint64_t session_bytes() const { return state_.session_bytes(); }

 private:
  void Begin(model::Revision revision);
  model::Reply Execute(const model::Command& command, model::Delta* delta);
  void End(Applied* applied);
  model::Reply AnswerQuery(const model::Query& query) const;
  model::Reply AnswerEach(const model::Query& query, const model::ReadMany& many) const;
  void NameAuthor(const model::Command& command);
  bool InOrder(const model::Command& command) const;

  State state_;
  model::Revision applied_;
  std::shared_ptr<model::ChangeBatch> changes_;  // of the current command; null if there is none
};

}  // namespace pando::machine

#endif  // PANDO_MACHINE_MACHINE_H_
