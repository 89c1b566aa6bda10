#include "replica/members/digest_check.h"

#include <string>

namespace pando::replica {

void DigestCheck::Report(model::Revision revision) {
  const io::DigestReport report{revision, ctx_.state.machine().digest()};
  digests_.AddOwn(revision, report.digest);
  if (ctx_.IsLeader()) {
    Count(ctx_.options.id, report);
  } else if (ctx_.raft.leader()) {
    ctx_.Enqueue(ctx_.raft.leader(), report);
  }
}

void DigestCheck::On(const io::PeerHello& from, const io::DigestReport& report) {
  if (ctx_.IsLeader() && ctx_.IsMember(from)) Count(from.id, report);
}

void DigestCheck::Count(model::ServerId from, const io::DigestReport& report) {
  mismatches_ += digests_.Contradicts({report.revision, report.digest});
  if (const auto verdict = digests_.Add(from, report, ctx_.Voters())) SendVerdict(*verdict);
}

void DigestCheck::Recount() {
  if (const auto verdict = digests_.Recount(ctx_.Voters())) SendVerdict(*verdict);
}

void DigestCheck::SendVerdict(const io::DigestVerdict& verdict) {
  for (const model::Member& member : ctx_.raft.membership().members) {
    if (member.id != ctx_.options.id) ctx_.Enqueue(member.id, verdict);
  }
  if (digests_.Contradicts(verdict)) StopForWrongState();
}

void DigestCheck::On(const io::PeerHello& from, const io::DigestVerdict& verdict) {
  if (from.id != ctx_.raft.leader() || !digests_.Contradicts(verdict)) return;
  StopForWrongState();
}

void DigestCheck::StopForWrongState() {
  const std::string why =
      "this server's tree differs from that of a majority: remove it from the ensemble, and add it "
      "again with an empty data dir";
  if (ctx_.observer.on_wrong_state) ctx_.observer.on_wrong_state(why);
  ctx_.Stop(base::ExitStatus::kWrongData, why);
}

}  // namespace pando::replica
