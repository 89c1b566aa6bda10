// Waiter: the steps by which one caller gets the lock of a queue (queue.h). Performs no I/O: the
// owner executes each Step and reports its outcome.
//
//   read the queue's ACL ──► join ──► list all places ──► may it hold? ──► done
//              ▲                             ▲               │ no: watch places ahead, and its own
//              │ own place is gone           └── deleted ────┤
//              └─────────────────────────────────────────────┘ timed out: leave ──► TIMEOUT
//
// TIMEOUT means that the place is given up, unless another call with the same claim has kept it. If
// the ensemble does not execute a step in time, the error is NO_LEADER, and the place may exist.
//
// A client's retries are such other calls, and the steps of an older attempt can take effect after
// those of its retry. Three rules ensure that no call removes a place that another was granted:
//
//   1. A join changes nothing if the place exists. The call then keeps the place (queue.h), but
//      only if its caller is still there, and only at the version that it has just listed.
//   2. A call leaves only at the version that it has written. If that is not the place's first
//      version, it must also have seen afterwards that the place could not be granted yet.
//   3. A call reports the grant only if the version is its own when the place holds the lock.
//      Otherwise it keeps the place once more, which defeats any leave that is under way. A call
//      that keeps the place later sees that it holds the lock, because that never changes back.
//
// A claim with an id joins only once: if its place is gone, the error is NO_NODE. Its join is valid
// only for the session's attachment of that time. So a join that a server sends late, after the
// client has moved on and released the claim elsewhere, has no effect. A call that only begins
// then reads the new attachment. It is kept out by Command::released_claim, with NO_NODE.
//
// New places go to the end, so nobody can join ahead of a waiter; and a release wakes only the
// waiters that can go on, or the next exclusive one.
#ifndef PANDO_RECIPE_WAITER_H_
#define PANDO_RECIPE_WAITER_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "model/acl.h"
#include "model/change.h"
#include "model/command.h"
#include "model/ids.h"
#include "model/query.h"
#include "model/reply.h"
#include "model/watch.h"
#include "recipe/claim.h"
#include "recipe/queue.h"

namespace pando::recipe {

class Waiter {
 public:
  // Execute this transaction with the caller's permissions, then call OnReply().
  struct Write {
    model::Transaction transaction;
    model::Attachment attachment;  // none: any
  };
  // Execute this read regardless of the caller's permissions, then call OnReply().
  struct Read {
    model::QueryBody query;
    bool linearizable = false;
    bool checks_session = false;  // The read fails unless the caller's session exists.
  };
  // Renew the caller's session, then call OnReply() with the SessionResult.
  struct Renew {};
  // Pass the changes of the targets from revision `from` on to Wakes(). Call OnDeleted() once it
  // returns true, or if changes were missed.
  struct Watch {
    std::vector<model::WatchTarget> targets;
    model::Revision from;
    model::Revision token;  // of the waiter's own place
    size_t ahead = 1;       // how many places ahead have yet to go

    bool Wakes(const model::Change& change);
  };
  // The end: the place that holds the lock, or the error.
  struct Done {
    Place place;
    model::Error error;
  };
  using Step = std::variant<Write, Read, Renew, Watch, Done>;

  // Returns the ACL of the place, given that of the queue's node: the open one if it is missing.
  using AclOfPlace = std::function<model::Acl(const model::Acl& queue)>;

  // REQUIRES: CheckClaim(claim) is OK.
  Waiter(std::string name, const Claim& claim, model::NodeBytes data, AclOfPlace acl_of_place);

  Step Start();
  // Starts a call that continues in the claim's place if that exists, and writes nothing as long
  // as it waits there.
  // REQUIRES: no call with this claim is ever cancelled.
  Step Resume();
  // Does what Resume does, for a call that does not know whether it is the claim's first.
  Step StartOrResume();
  Step OnReply(const model::Reply& reply);
  Step OnDeleted();
  // Stops waiting: the waiter is done at once if it holds the lock, and leaves the queue otherwise.
  // Takes effect at the next OnReply() or OnDeleted(); if the last step was a Watch, call
  // OnDeleted().
  void OnTimeout() { timed_out_ = true; }
  // The same for a caller that has gone. It also leaves the queue from its head, unless another
  // call may have been granted the place. If the waiter was done with the grant already, call
  // OnDeleted().
  void Cancel() { timed_out_ = cancelled_ = true; }

  // Returns false if the place outlasts a caller that has gone before the end of its wait. Cancel
  // must then not be called.
  bool LeavesWithItsCaller() const;

  const Claim& claim() const { return claim_; }

 private:
  enum class Phase : uint8_t {
    kFindingPlace,
    kReadingAcl,
    kReadingAttachment,
    kJoining,
    kListing,
    kKeeping,
    kWatching,
    kLeaving,
    kCheckingSession
  };

  Step OnAcl(const model::Reply& reply);
  Step Join(model::Attachment attachment);
  Step OnJoined(const model::Reply& reply);
  Step List();
  Step Decide();
  Step OnPlaceGone();
  Step Keep(bool holds);
  Step OnKept(const model::Reply& reply);
  // Gives the place up if it still has the version that this call has written. Ends with `error`.
  Step Leave(model::Error error);
  model::Error TimedOut() const;

  const std::string name_;
  const Claim claim_;
  const model::NodeBytes data_;
  const AclOfPlace acl_of_place_;
  const std::string path_;
  bool timed_out_ = false;
  bool cancelled_ = false;
  Phase phase_ = Phase::kReadingAcl;
  model::Acl acl_;           // of the place
  bool is_resumed_ = false;  // The call has begun with Resume(), and has not joined since.
  // No earlier call gives the place up unless this one times out too, so this call need not keep
  // the place while it waits.
  bool waits_without_writing_ = false;
  Place place_;  // As it was last listed. It has no token until the call knows one.
  std::optional<int64_t> written_version_;  // None if this call has not written the place.
  bool has_waited_since_write_ = false;  // A listing after that write has shown the place waiting.
  bool holds_once_kept_ = false;         // Valid in the phase kKeeping.
  Listing listing_;
  model::Revision listed_at_;   // the revision of the listing's first page
  bool listed_at_once_ = true;  // All pages of the listing are from that revision.
  // Contenders that are older than the place can only go, so once there is none, that is final.
  bool may_have_contenders_ = true;
  model::Error left_with_;
};

}  // namespace pando::recipe

#endif  // PANDO_RECIPE_WAITER_H_
