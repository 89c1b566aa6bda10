#include "model/kept_history.h"

#include <algorithm>

namespace pando::model {
namespace {

using LossOfShares = std::map<NamespaceId, Revision>;

Revision LossOf(const LossOfShares& losses, NamespaceId space, Revision after) {
  const auto found = losses.find(space);
  return found == losses.end() ? after : found->second;
}

void AddLosses(const LossOfShares& more, Revision after, LossOfShares* losses) {
  for (const auto& [space, revision] : more)
    (*losses)[space] = std::max((*losses)[space], revision);
  std::erase_if(*losses, [after](const auto& share) { return share.second <= after; });
}

}  // namespace

Revision KeptHistory::oldest() const {
  Revision lost = after;
  for (const auto& [space, revision] : dropped) lost = std::max(lost, revision);
  for (const auto& [space, paths] : dropped_busy) lost = std::max(lost, paths.Newest());
  return lost + 1;
}

Revision KeptHistory::DeletionsAfter(NamespaceId space) const {
  return LossOf(dropped_deletions, space, after);
}

Revision KeptHistory::OrdinaryChangesAfter(NamespaceId space) const {
  return LossOf(dropped, space, after);
}

Revision KeptHistory::AllChangesAfter(NamespaceId space, std::string_view path,
                                      bool recursive) const {
  const auto busy = dropped_busy.find(space);
  return std::max(OrdinaryChangesAfter(space),
                  busy == dropped_busy.end() ? Revision() : busy->second.Newest(path, recursive));
}

void KeptHistory::Add(const KeptHistory& other) {
  after = std::max(after, other.after);
  expired = std::max(expired, other.expired);
  AddLosses(other.dropped, after, &dropped);
  AddLosses(other.dropped_deletions, after, &dropped_deletions);
  for (const auto& [space, paths] : other.dropped_busy) dropped_busy[space].Add(paths);
  for (auto& [space, paths] : dropped_busy) paths.ForgetThrough(OrdinaryChangesAfter(space));
  std::erase_if(dropped_busy, [](const auto& share) { return share.second.entries().empty(); });
}

}  // namespace pando::model
