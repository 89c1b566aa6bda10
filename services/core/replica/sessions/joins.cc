#include "replica/sessions/joins.h"

#include <variant>

namespace pando::replica {

void Joins::OnEntered(const machine::Machine& machine, const model::Namespace& space,
                      model::SessionId session, const std::vector<model::Identity>& identities) {
  if (machine.MustJoin(space, session, identities) && !pending_.contains({session, space.id})) {
    wanted_.try_emplace({session, space.id}, identities);
  }
}

std::vector<model::Command> Joins::Take() {
  std::vector<model::Command> commands;
  for (auto& [key, identities] : wanted_) {
    commands.push_back({.identities = std::move(identities),
                        .session = key.first,
                        .body = model::JoinNamespace{key.second}});
  }
  wanted_.clear();
  return commands;
}

void Joins::OnNumbered(const model::Command& join) {
  pending_.insert({join.session, std::get<model::JoinNamespace>(join.body).space});
}

void Joins::OnEnded(const model::Command& command) {
  if (const auto* join = std::get_if<model::JoinNamespace>(&command.body)) {
    pending_.erase({command.session, join->space});
  }
}

}  // namespace pando::replica
