#include "zookeeper/admin_commands.h"

#include <algorithm>
#include <utility>

#include "zookeeper/commands.h"

namespace pando::zookeeper {
namespace {

constexpr int kForbidden = 403;

}  // namespace

void AdminCommands::AnswerWord(Word word, std::function<void(std::string)> reply) {
  if (!IsEnabled(word, enabled_)) return reply(NotEnabled(word) + "\n");
  Act(word);
  QueryOverview(CoreQueryOf(word), [word, reply = std::move(reply)](const Overview& overview) {
    reply(zookeeper::AnswerWord(word, overview));
  });
}

void AdminCommands::AnswerCommand(std::string_view name, std::function<void(CommandAnswer)> reply,
                                  CommandScope scope) {
  const std::vector<Word> enabled = scope == CommandScope::kAll ? *ParseWords("*") : enabled_;
  if (name.empty()) return reply({.type = "text/html", .body = ListCommands(enabled)});
  const Command* command = FindCommand(name);
  if (command == nullptr) {
    return reply({.body = RefuseCommand(name, "Unknown command: " + std::string(name))});
  }
  const Word word = WordOf(*command);
  if (!IsEnabled(word, enabled)) {
    return reply({.status = kForbidden, .body = RefuseCommand(name, NotEnabled(word))});
  }
  Act(word);
  QueryOverview(CoreQueryOf(*command),
                [command, reply = std::move(reply)](const Overview& overview) {
                  reply({.body = zookeeper::AnswerCommand(*command, overview)});
                });
}

void AdminCommands::Act(Word word) {
  if (word == Word::kSrst) host_->ResetServerStats();
  if (word == Word::kCrst) host_->ResetConnectionStats();
}

bool AdminCommands::HasRoomFor(CoreQuery query) const {
  const auto same = std::count_if(waiting_.begin(), waiting_.end(),
                                  [query](const auto& one) { return one.second->query == query; });
  return static_cast<size_t>(same) < (query == CoreQuery::kSessions ? kDumpsMax : kSurveysMax);
}

void AdminCommands::QueryOverview(CoreQuery query, OnOverview reply) {
  if (query == CoreQuery::kNothing) return reply(host_->GetOverview());
  if (!HasRoomFor(query)) return reply(Busy(query));
  const uint64_t lane = host_->OpenLane();
  auto waiting = std::make_unique<Waiting>(Waiting{query, Dump(), std::move(reply)});
  if (query == CoreQuery::kEnsemble) waiting->collector = Survey();
  waiting_.emplace(lane, std::move(waiting));
  ContinueQuery(lane);
}

// The overview when there is no room for requests to the core. For a dump it reports a server that
// does not serve, because an incomplete list of sessions would look complete. A missing list of
// members is noticeable.
Overview AdminCommands::Busy(CoreQuery query) {
  Overview overview = host_->GetOverview();
  if (query == CoreQuery::kSessions) overview.facts.serving = false;
  return overview;
}

void AdminCommands::ContinueQuery(uint64_t lane) {
  Waiting& asking = *waiting_.at(lane);
  std::vector<io::Request> requests =
      std::visit([lane](auto& one) { return one.Next(lane); }, asking.collector);
  const bool done = requests.empty();
  if (!done && host_->TryPost(lane, std::move(requests))) return;
  const std::unique_ptr<Waiting> waiting = std::move(waiting_.at(lane));
  waiting_.erase(lane);
  host_->CloseLane(lane);
  Overview overview = done ? host_->GetOverview() : Busy(waiting->query);
  if (auto* dump = std::get_if<Dump>(&waiting->collector); done && dump != nullptr) {
    overview.sessions = dump->Take();
  } else if (auto* survey = std::get_if<Survey>(&waiting->collector); done && survey != nullptr) {
    overview.ensemble = survey->Take();
  }
  waiting->reply(overview);
}

bool AdminCommands::OnCompletion(io::Completion* completion) {
  const auto found = waiting_.find(completion->tag);
  if (found == waiting_.end()) return false;
  const bool last = std::visit([&](auto& one) { return one.Answer(std::move(completion->reply)); },
                               found->second->collector);
  if (last) ContinueQuery(completion->tag);
  return true;
}

}  // namespace pando::zookeeper
