#include "recipe/waiter.h"

#include <algorithm>
#include <iterator>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "model/mutant.h"
#include "model/path.h"

namespace pando::recipe {
namespace {

using model::Reason;
using PlaceIterator = std::vector<Place>::const_iterator;

Waiter::Done Failed(model::Error error) {
  // For both, the caller repeats the call.
  if (error.reason == Reason::kTimeout || error.reason == Reason::kSessionMoved) {
    error.reason = Reason::kNoLeader;
  }
  return {.place = {}, .error = std::move(error)};
}

// The first semaphore in the queue sets the number. A later one with another number is on its way
// out, and must not cause those behind it to be refused.
model::Error CheckPermits(const std::string& name, PlaceIterator head, PlaceIterator own) {
  if (own->mode.kind != Mode::Kind::kSemaphore) return {};
  const auto first = std::find_if(
      head, own, [](const Place& place) { return place.mode.kind == Mode::Kind::kSemaphore; });
  if (first->mode == own->mode) return {};
  return {
      .reason = Reason::kInvalidArgument,
      .path = name,
      .detail = absl::StrCat("the semaphore is in use with ", first->mode.permits, " permits, not ",
                             own->mode.permits, ": all its callers must give the same number")};
}

// What `own`, which does not hold the lock, has to wait for.
Waiter::Watch WatchFor(const std::string& name, PlaceIterator head, PlaceIterator own,
                       const std::optional<Listing::Contender>& contender) {
  const auto excludes = [own](const Place& place) {
    return own->mode.kind == Mode::Kind::kExclusive || place.mode != own->mode;
  };
  const auto end = std::make_reverse_iterator(head);
  const auto last = std::find_if(std::make_reverse_iterator(own), end, excludes);
  if (last != end) {
    return {.targets = {{.path = last->path}, {.path = own->path}}, .token = own->token};
  }
  if (contender && own->is_behind_contender) {
    return {.targets = {{.path = contender->path}, {.path = own->path}}, .token = own->token};
  }
  // Any place ahead may free a permit. Counting them costs less than a listing after each.
  CHECK(own->mode.kind == Mode::Kind::kSemaphore);
  return {.targets = {{.path = name, .kind = model::WatchTarget::Kind::kChildren}},
          .token = own->token,
          .ahead = static_cast<size_t>(own - head - own->mode.permits + 1)};
}

}  // namespace

bool Waiter::Watch::Wakes(const model::Change& change) {
  if (change.kind != model::ChangeKind::kDeleted || change.stat.create_revision > token)
    return false;
  if (change.stat.create_revision == token || change.path == targets.front().path) return true;
  if (!model::LastName(change.path).starts_with(kPlacePrefix)) return false;
  if (ahead > 0) --ahead;
  return ahead == 0;
}

Waiter::Waiter(std::string name, const Claim& claim, model::NodeBytes data, AclOfPlace acl_of_place)
    : name_(std::move(name)),
      claim_(claim),
      data_(std::move(data)),
      acl_of_place_(std::move(acl_of_place)),
      path_(PlacePath(name_, claim)),
      listing_(name_) {}

// Linearizable, because a server that lags may not know yet that the queue is protected, or where
// the session is attached.
Waiter::Step Waiter::Start() {
  phase_ = Phase::kReadingAcl;
  is_resumed_ = false;
  place_ = {};
  written_version_.reset();
  has_waited_since_write_ = false;
  return Read{model::GetAcl{name_}, /*linearizable=*/true};
}

Waiter::Step Waiter::Resume() {
  is_resumed_ = waits_without_writing_ = true;
  return List();
}

Waiter::Step Waiter::StartOrResume() {
  phase_ = Phase::kFindingPlace;
  waits_without_writing_ = true;
  return Read{.query = model::Get{.path = path_, .without_data = true}, .checks_session = true};
}

bool Waiter::LeavesWithItsCaller() const {
  return claim_.id != 0 && (!waits_without_writing_ || Is(model::Mutant::kKeptPlaceGivenUp));
}

Waiter::Step Waiter::OnReply(const model::Reply& reply) {
  const bool reads =
      phase_ == Phase::kFindingPlace || phase_ == Phase::kReadingAcl || phase_ == Phase::kListing;
  if (reads ? Listing::IsError(reply) : !reply.ok()) return Failed(reply.error);
  switch (phase_) {
    case Phase::kFindingPlace:
      return reply.ok() ? Resume() : Start();
    case Phase::kReadingAcl:
      return OnAcl(reply);
    case Phase::kReadingAttachment:
      return Join(std::get<model::SessionResult>(reply.result).attachment);
    case Phase::kJoining:
      return OnJoined(reply);
    case Phase::kListing:
      if (!listed_at_) listed_at_ = reply.revision;
      listed_at_once_ = listed_at_ == reply.revision;
      return listing_.Add(reply) ? Decide() : Read{listing_.NextPage()};
    case Phase::kKeeping:
      return OnKept(reply);
    case Phase::kLeaving:
      return Done{.place = {}, .error = left_with_};
    case Phase::kCheckingSession:
      return Failed({.reason = Reason::kNoNode,
                     .path = path_,
                     .detail = "the place was deleted while it waited: call again with a new "
                               "claim_id"});
    case Phase::kWatching:
      break;
  }
  CHECK(false);
}

Waiter::Step Waiter::OnAcl(const model::Reply& reply) {
  const auto* result = std::get_if<model::AclResult>(&reply.result);
  acl_ = acl_of_place_(result != nullptr ? result->acl : model::OpenAcl());
  if (claim_.id == 0) return Join({});
  phase_ = Phase::kReadingAttachment;
  return Renew{};
}

Waiter::Step Waiter::Join(model::Attachment attachment) {
  if (cancelled_) return Done{.place = {}, .error = TimedOut()};
  phase_ = Phase::kJoining;
  return Write{recipe::Join(name_, claim_, data_, acl_), attachment};
}

Waiter::Step Waiter::OnJoined(const model::Reply& reply) {
  const auto& result = std::get<model::TransactionResult>(reply.result);
  if (!result.compared_true) {
    place_.token = result.results.at(0).stat.create_revision;
    written_version_ = 0;
  }
  may_have_contenders_ = true;
  return List();
}

Waiter::Step Waiter::List() {
  phase_ = Phase::kListing;
  listing_ = may_have_contenders_ ? Listing::WithContenders(name_) : Listing(name_);
  listed_at_ = {};
  return Read{listing_.NextPage()};
}

Waiter::Step Waiter::Decide() {
  const std::vector<Place> places = listing_.TakePlaces();
  const auto own = std::find_if(places.begin(), places.end(), [this](const Place& place) {
    return place_.token ? place.token == place_.token
                        : place.session == claim_.session && place.path == path_;
  });
  if (own == places.end()) return OnPlaceGone();
  place_ = *own;
  const bool holds = static_cast<size_t>(own - places.begin()) < CountHolders(places);
  if (!holds) has_waited_since_write_ = written_version_.has_value();
  if (cancelled_) {
    const bool may_leave = written_version_ == 0 || has_waited_since_write_;
    return may_leave ? Leave(TimedOut()) : Done{.place = {}, .error = TimedOut()};
  }
  model::Error refusal = CheckPermits(name_, places.begin(), own);
  may_have_contenders_ = place_.is_behind_contender;
  const bool is_last_writer = written_version_ == place_.version;
  if (!refusal.ok()) return is_last_writer ? Leave(std::move(refusal)) : Keep(/*holds=*/false);
  if (holds) return is_last_writer && listed_at_once_ ? Done{.place = place_} : Keep(holds);
  if (!written_version_ && (timed_out_ || !waits_without_writing_)) return Keep(holds);
  if (timed_out_) return Leave(TimedOut());
  phase_ = Phase::kWatching;
  Watch watch = WatchFor(name_, places.begin(), own, listing_.oldest_contender());
  watch.from = listed_at_ + 1;
  return watch;
}

// If the place is gone because the session has ended, a join or a check of the session fails with
// that.
Waiter::Step Waiter::OnPlaceGone() {
  if (cancelled_) return Done{.place = {}, .error = TimedOut()};
  if (claim_.id == 0 || (is_resumed_ && !place_.token)) return Start();
  phase_ = Phase::kCheckingSession;
  return Read{.query = model::GetRevision{}, .checks_session = true};
}

Waiter::Step Waiter::Keep(bool holds) {
  phase_ = Phase::kKeeping;
  holds_once_kept_ = holds;
  return Write{recipe::Keep(place_, data_), {}};
}

Waiter::Step Waiter::OnKept(const model::Reply& reply) {
  if (!std::get<model::TransactionResult>(reply.result).compared_true) return List();
  written_version_ = ++place_.version;
  has_waited_since_write_ = false;
  return holds_once_kept_ && !cancelled_ ? Done{.place = place_} : List();
}

Waiter::Step Waiter::OnDeleted() {
  CHECK(phase_ == Phase::kWatching || cancelled_);
  return List();
}

Waiter::Step Waiter::Leave(model::Error error) {
  CHECK(written_version_.has_value());
  phase_ = Phase::kLeaving;
  left_with_ = std::move(error);
  place_.version = *written_version_;
  return Write{recipe::Leave(place_), {}};
}

model::Error Waiter::TimedOut() const {
  return {.reason = Reason::kTimeout,
          .path = path_,
          .detail = "timed out while waiting behind other sessions; the caller has left the queue"};
}

}  // namespace pando::recipe
