#include "machine/machine.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "acl/describe.h"
#include "base/check.h"
#include "machine/execution.h"
#include "model/limits.h"
#include "model/mutant.h"
#include "model/zookeeper.h"

namespace pando::machine {

absl::Status Machine::FinishLoad(model::Revision applied, uint64_t digest) {
  CHECK(!applied_);
  PANDO_RETURN_IF_ERROR(state_.CheckLoaded());
  if (state_.digest() != digest) {
    return absl::DataLossError(
        absl::StrCat("the stored tree is damaged: its records have the digest ",
                     absl::Hex(state_.digest()), ", but were stored with ", absl::Hex(digest)));
  }
  applied_ = applied;
  return absl::OkStatus();
}

// --- Applying ---------------------------------------------------------------------------------

void Machine::Begin(model::Revision revision) {
  CHECK(revision > applied_);
  applied_ = revision;
  changes_ = std::make_shared<model::ChangeBatch>();
  changes_->revision = revision;
}

void Machine::End(Applied* applied) {
  if (!applied->reply.revision) applied->reply.revision = applied_;
  changes_->time = state_.time();
  if (!changes_->changes.empty()) applied->changes = std::move(changes_);
  changes_ = nullptr;
  state_.EndCommand();
}

// True if the command has the next number of its source, or the first number of a later start.
bool Machine::InOrder(const model::Command& command) const {
  if (!command.source.storage) return true;
  const codec::SourceRecord last = state_.SourceOf(command.source.storage);
  if (Is(model::Mutant::kFifoBroken)) return command.number > last.number;
  if (command.source.start == last.start) return command.number == last.number + 1;
  return command.source.start > last.start && command.number == model::SourceNumber(1);
}

Applied Machine::Apply(model::Revision revision, const model::Command& command) {
  Begin(revision);
  const bool in_order = InOrder(command);
  // The members are initialized in order, so the delta exists when the command runs.
  Applied applied{.effective = in_order,
                  .delta = {},
                  .reply = in_order ? Execute(command, &applied.delta) : model::Reply()};
  End(&applied);
  return applied;
}

model::Reply Machine::Execute(const model::Command& command, model::Delta* delta) {
  state_.BeginCommand(delta);
  if (command.source.storage) {
    state_.PutSource(command.source.storage, {command.source.start, command.number});
  }
  // The stamp never goes back, whatever the clocks of successive leaders say.
  if (command.stamp > state_.stamp()) state_.PutStamp(command.stamp);
  NameAuthor(command);  // first, because the command may end its session
  return Execution(&state_, applied_, command, &changes_->changes).Run();
}

Applied Machine::ApplyWithKeyReferences(model::Revision revision, const model::Command& command) {
  state_.AllowKeyReferences(true);
  Applied applied = Apply(revision, command);
  state_.AllowKeyReferences(false);
  return applied;
}

[[gnu::flatten]] void Machine::NameAuthor(const model::Command& command) {
  model::Author& author = changes_->author;
  author.identities = acl::Describe(command.identities);
  if (!command.session) return;
  author.session = command.session;
  const session::Session* session = state_.FindSession(command.session);
  if (session != nullptr && session->client != nullptr) author.name = session->client->name;
}

Applied Machine::ApplyMembership(model::Revision revision, const model::Membership& membership) {
  Begin(revision);
  const model::Command nobody;
  Applied applied;
  state_.BeginCommand(&applied.delta);
  Execution(&state_, revision, nobody, &changes_->changes).ApplyMembership(membership);
  End(&applied);
  return applied;
}

Applied Machine::ApplyNoop(model::Revision revision) {
  Begin(revision);
  Applied applied;
  End(&applied);
  return applied;
}

Applied Machine::ResetForNewEnsemble(model::Revision revision, uint64_t origin,
                                     bool keep_sessions) {
  CHECK(origin != 0);
  Begin(revision);
  Applied applied;
  state_.BeginCommand(&applied.delta);
  model::ExpireSessions all;
  if (!keep_sessions) {
    for (const auto& [id, session] : state_.sessions()) all.sessions.push_back(id);
  }
  const model::Command command{.body = std::move(all)};
  Execution execution(&state_, revision, command, &changes_->changes);
  applied.reply = execution.Run();
  CHECK(applied.reply.ok());
  execution.ApplyMembership({});  // the node that shows the members must not show the old ones
  state_.EraseEnsemble();
  state_.PutOrigin(origin);
  if (std::optional<model::Move> move = state_.move(); move && !move->first_revision) {
    move->first_revision = revision;
    state_.PutMove(*move);
  }
  End(&applied);
  return applied;
}

// --- Reading ----------------------------------------------------------------------------------

std::vector<model::Reap::Node> Machine::DueForReap(
    base::WallTime stamp, size_t max, std::optional<model::Revision> emptied_by) const {
  std::vector<model::Reap::Node> due;
  size_t path_bytes = 0;
  const auto add_below = [&](int64_t end, const State::ReapIndex& index) {
    for (const auto& [at, path] : index) {
      if (at >= end || due.size() == max || path_bytes > model::kCommandBytesMax / 2) break;
      path_bytes += path.size();
      const codec::NodeRecord node = state_.tree().Find(path)->record();
      due.push_back({path, node.create_revision, node.mtime});
    }
  };
  add_below(static_cast<int64_t>(emptied_by.value_or(applied_).value() + 1),
            state_.emptied_containers());
  add_below(stamp.ms, state_.childless_ttl_nodes());
  return due;
}

model::SourceNumber Machine::LastNumberOf(const model::Source& source) const {
  const codec::SourceRecord last = state_.SourceOf(source.storage);
  return last.start == source.start ? last.number : model::SourceNumber();
}

model::Revision Machine::config_revision() const {
  const tree::Node* config = state_.tree().Find(model::kConfigPath);
  return config == nullptr ? model::Revision() : config->record().modify_revision;
}

std::vector<model::HighSequence> Machine::HighSequences() const {
  std::vector<model::HighSequence> listed;
  const auto& all = state_.high_sequences();
  for (auto one = all.rbegin(); one != all.rend(); ++one) {
    if (listed.size() == model::kHighSequencesListedMax) break;
    listed.push_back({one->second, one->first});
  }
  return listed;
}

Machine::Counts Machine::counts() const {
  const auto& high = state_.high_sequences();
  const model::Usage all = state_.tree().UsageOf("/");
  return {.nodes = static_cast<uint64_t>(all.nodes),
          .data_bytes = static_cast<uint64_t>(all.bytes),
          .ephemerals = state_.ephemerals(),
          .sessions = state_.sessions().size(),
          .tree_bytes = state_.heap_bytes(),
          .session_bytes = state_.session_bytes(),
          .high_sequence = high.empty() ? 0 : static_cast<uint64_t>(high.rbegin()->first),
          .last_backup = state_.last_backup()};
}

}  // namespace pando::machine
