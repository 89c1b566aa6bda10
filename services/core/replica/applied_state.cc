#include "replica/applied_state.h"

namespace pando::replica {

lifecycle::Origin OriginOf(const machine::Machine& machine) {
  if (machine.is_restored()) return {.number = machine.origin(), .is_restored = true};
  const std::optional<model::Stat> root = machine.StatOf("/");
  return {.number = root ? static_cast<uint64_t>(root->ctime.ms) : 0};
}

AppliedState::AppliedState(std::shared_ptr<Contents> contents)
    : contents_(std::move(contents)), namespaces_(machine().namespaces()) {
  CopySessions();
}

std::shared_ptr<AppliedState::Contents> AppliedState::HandToWorker() {
  CHECK(!on_worker());
  summary_before_job_ = summary();
  return contents_;
}

void AppliedState::ReplaceMachine(std::unique_ptr<machine::Machine> machine) {
  CHECK(!on_worker());
  contents_->machine = std::move(machine);
  CopySessions();
}

void AppliedState::UpdateSession(model::SessionId id) {
  if (const session::Session* session = machine().FindSession(id)) {
    static_cast<codec::SessionRecord&>(sessions_[id]) = session->record;
  } else {
    sessions_.erase(id);
  }
}

AppliedState::Summary AppliedState::summary() const {
  if (summary_before_job_) return *summary_before_job_;
  const machine::Machine& machine = *contents_->machine;
  return {.applied = machine.applied(),
          .cluster = machine.cluster(),
          .just_restored =
              machine.is_restored() && !machine.cluster() && machine.membership().members.empty(),
          .version = machine.version(),
          .lease_grace_ms = machine.lease_grace_ms(),
          .move = machine.move(),
          .counts = machine.counts(),
          .streams = contents_->streams.size(),
          .watches = contents_->streams.targets()};
}

void AppliedState::CopySessions() {
  const Sessions before = std::exchange(sessions_, {});
  for (const auto& [id, session] : machine().sessions()) {
    const auto old = before.find(id);
    sessions_.emplace(id, Session{session.record, old == before.end() ? 0 : old->second.requests});
  }
}

}  // namespace pando::replica
