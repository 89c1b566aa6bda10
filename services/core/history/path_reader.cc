#include "history/path_reader.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "acl/membership.h"
#include "acl/past_access.h"
#include "acl/permission.h"

namespace pando::history {

PathReader::PathReader(std::string path, std::vector<model::Identity> identities,
                       model::Revision through, std::function<void()> done)
    : path_(std::move(path)),
      identities_(std::move(identities)),
      done_(std::move(done)),
      through_(through) {}

model::Error PathReader::Begin(model::Revision applied,
                               std::shared_ptr<const model::Namespaces> namespaces,
                               const model::LastAcls& last_acls) {
  if (through_ > applied) {
    return {.reason = model::Reason::kBehind,
            .detail = absl::StrCat("revision ", through_.value(), " is not applied here yet")};
  }
  if (!through_) through_ = applied;
  namespaces_ = std::move(namespaces);
  core_known_from_ = last_acls.known_from();
  last_acls_ = model::LastAcls(core_known_from_);
  generation_ = last_acls.generation();
  const model::Namespace* own = namespaces_->Of(path_);
  if (own == nullptr) return {};
  space_ = own->id;
  return acl::CheckRole(*own, model::NamespaceRole::kRead, identities_);
}

bool PathReader::Step(io::ChangeSource* source) {
  if (IsCancelled()) {
    Fail({.reason = model::Reason::kTimeout, .detail = "the read was cancelled"});
  } else if (!ReadPart(source) && !read_failed_) {
    return false;
  }
  if (read_failed_) {
    Fail({.reason = model::Reason::kOverloaded,
          .detail = "this server cannot read its change log: try again, or use another server"});
  }
  done_();
  return true;
}

bool PathReader::ReadPart(io::ChangeSource* source) {
  if (has_result_) {
    ReadLastAcls(source);
  } else {
    has_result_ = Advance(source);
  }
  return has_result_ && (!NeedsRedaction() || last_acls_.known_from() <= OldestShown());
}

// Reads the deletions of all paths, not only of this request's path. The core keeps the result, so
// no later request has to read this part of the change log again.
void PathReader::ReadLastAcls(io::ChangeSource* source) {
  const model::Revision from = last_acls_.NextToRead(OldestShown());
  const io::ChangeSource::Found found = source->Find(
      {.path = "/", .recursive = true, .from = from, .through = last_acls_.known_from() - 1});
  read_failed_ = found.read_failed;
  if (from < Oldest(*found.kept)) FailDroppedMeanwhile();
  last_acls_.AddRead(from, found.through, found.batches);
  if (!memory_) return;
  memory_->Set(last_acls_.bytes());
  if (memory_->HasRoom() || last_acls_.bytes() == 0) return;
  Fail({.reason = model::Reason::kCompacted,
        .path = path_,
        .detail = absl::StrCat("only the superuser can read changes before revision ",
                               core_known_from_.value(),
                               ", because this server lacks the memory for the ACLs of the nodes "
                               "that were deleted then"),
        .oldest = core_known_from_});
}

bool PathReader::NeedsRedaction() const {
  return error_.ok() && OldestShown() && !acl::IsSuper(identities_);
}

model::Error PathReader::Redact(const PresentAcl& present, model::LastAcls* last_acls) {
  // This reader's ACLs cover the revisions below core_known_from_. If the core has meanwhile
  // forgotten deletions for lack of memory, its own ACLs begin later than that, and the two cannot
  // be merged because of the gap.
  if (last_acls->known_from() <= core_known_from_) last_acls->Merge(std::move(last_acls_));
  last_acls_ = model::LastAcls(model::Revision());
  memory_.reset();
  if (last_acls->generation() != generation_) {
    FailDroppedMeanwhile();
    return error_;
  }
  KeepOnly([&](std::string_view path, model::Revision revision) {
    return acl::MayStillRead(present, *last_acls, path, revision, identities_);
  });
  return error_;
}

bool PathReader::FailDroppedMeanwhile() {
  return Fail({.reason = model::Reason::kOverloaded,
               .detail = "this server dropped old changes while it read them: try again"});
}

void PathReader::Abort(model::Error error) {
  Fail(std::move(error));
  done_();
}

void PathReader::Cancel() {
  const base::MutexLock lock(&mutex_);
  cancelled_ = true;
}

bool PathReader::IsCancelled() const {
  const base::MutexLock lock(&mutex_);
  return cancelled_;
}

bool PathReader::Fail(model::Error error) {
  error_ = std::move(error);
  return true;
}

bool PathReader::FailCompacted(model::Revision oldest) {
  return Fail({.reason = model::Reason::kCompacted,
               .path = path_,
               .detail = absl::StrCat("changes before revision ", oldest.value(), " are not kept"),
               .oldest = oldest});
}

io::ChangeSource::Found PathReader::Find(io::ChangeSource* source,
                                         io::ChangeSource::Search search) {
  const model::Revision created(space_.value());
  if (search.from > created) {
    search.space = space_;
  } else {
    search.through = std::min(search.through, created);
  }
  io::ChangeSource::Found found = source->Find(search);
  if (found.read_failed) read_failed_ = true;
  return found;
}

bool PathReader::MayRead(const model::Change& change) const {
  return acl::MaySee(*namespaces_, change, identities_) &&
         acl::Allows(*change.acl, model::kRead, identities_);
}

}  // namespace pando::history
