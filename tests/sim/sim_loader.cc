#include "sim/sim_loader.h"

#include <utility>

#include "base/check.h"
#include "codec/command.h"
#include "codec/key_reference.h"
#include "machine/first_revision.h"
#include "model/lineage.h"
#include "store/exchange.h"

namespace pando::sim {
namespace {

// Returns null if the tree is damaged.
std::unique_ptr<machine::Machine> LoadTree(const StoredState& stored) {
  auto machine = std::make_unique<machine::Machine>();
  for (const auto& [key, value] : stored.records) {
    if (!machine->Load(key, value).ok()) return nullptr;
  }
  return machine->FinishLoad(stored.revision, stored.digest).ok() ? std::move(machine) : nullptr;
}

void StoreApplied(machine::Applied applied, const machine::Machine& machine, StoredState* stored) {
  if (applied.changes != nullptr) codec::ResolveKeyReferences(*applied.changes, &applied.delta);
  for (const model::RecordWrite& record : applied.delta.Copy()) {
    if (record.value) {
      stored->records[record.key] = *record.value;
    } else {
      stored->records.erase(record.key);
    }
  }
  stored->revision = machine.applied();
  stored->digest = machine.digest();
}

// Applies the commands of the log, as a backup of a data directory does.
StoredState WithCommandsOfLog(StoredState stored, io::Disk* disk) {
  const std::unique_ptr<machine::Machine> machine = LoadTree(stored);
  const absl::StatusOr<wal::Replayed> log = wal::Replay(disk, "wal", stored.revision + 1, 0);
  CHECK(machine != nullptr && log.ok());
  for (const model::Entry& entry : log->entries) {
    model::Command command;
    if (entry.kind != model::EntryKind::kCommand || !codec::DecodeCommand(entry.payload, &command))
      continue;
    StoreApplied(machine->Apply(entry.index, command), *machine, &stored);
    stored.term = entry.term;
  }
  return stored;
}

}  // namespace

SimData RestoreData(const StoredState& backup, const model::Succession& succession,
                    base::WallTime now) {
  const std::unique_ptr<machine::Machine> machine = LoadTree(backup);
  const bool is_offline = succession.members.members.empty();
  const uint64_t origin = is_offline ? model::OriginOf(machine->cluster(), backup.digest)
                                     : succession.Id(machine->cluster()).value();
  SimData data{.stored = {.records = backup.records,
                          .term = is_offline ? backup.term : succession.BaseTerm(backup.term)}};
  StoredState& stored = data.stored;
  const model::Revision first = machine::FirstRevisionOfRestore(*machine, succession.above, now);
  StoreApplied(machine->ResetForNewEnsemble(is_offline ? backup.revision + 1 : first, origin,
                                            /*keep_sessions=*/false),
               *machine, &stored);
  if (is_offline) stored.revision = first + 1;
  if (!is_offline) {
    StoreApplied(machine->ApplyMembership(stored.revision + 1, succession.members), *machine,
                 &stored);
    const model::Command founding{.body = model::Bootstrap{.cluster = model::ClusterId(origin)}};
    StoreApplied(machine->Apply(stored.revision + 1, founding), *machine, &stored);
  }
  stored.changes_after = stored.revision;
  stored.wal_reset = {stored.revision, stored.term};
  stored.snapshot = std::make_shared<const StoredState>(stored);
  return data;
}

absl::Status CreateSimDataDir(io::Disk* disk, const std::string& dir,
                              const store::Identity& identity) {
  PANDO_RETURN_IF_ERROR(disk->MakeDir(dir + "/wal"));
  PANDO_RETURN_IF_ERROR(
      io::ReplaceFile(disk, dir + "/" + store::kCurrentFile, store::FormatCurrent({.state = 1})));
  return io::ReplaceFile(disk, dir + "/" + store::kIdentityFile, store::FormatIdentity(identity));
}

store::Identity SimLoader::IdentityIn(const std::string& dir) const {
  store::Identity identity;
  const std::string text =
      io::ReadFile(options_.disk, dir + "/" + store::kIdentityFile).value_or("");
  return store::ParseIdentity(text, &identity) ? identity : store::Identity();
}

SimLoader::Outcome SimLoader::Load(const model::Damage* known) {
  using model::DamagedPart;
  if (options_.stops_before_loading) return {absl::UnavailableError("the power is off")};
  const auto damaged = [](DamagedPart part, const std::string& what) {
    return Outcome{absl::DataLossError(what), model::Damage{part, what}};
  };
  store::DataDir& dir = loaded_.dir.emplace(
      store::DataDir::Open(options_.disk, options_.id, options_.storage).value());
  if (!dir.current()) CHECK(dir.SetCurrent({.state = 1}).ok());
  if (known != nullptr) return damaged(known->part, known->what);
  StoredState& stored = StateIn(".");
  loaded_.machine = LoadTree(stored);
  if (loaded_.machine == nullptr) return damaged(DamagedPart::kTree, "the tree is damaged");
  if (stored.revision && !options_.disk->List("wal").ok())
    return damaged(DamagedPart::kLog, "the log is missing");

  wal::Options log = options_.wal;
  log.keep_from = stored.revision + 1;
  if (const auto reset = std::exchange(stored.wal_reset, std::nullopt))
    log.reset = wal::Position{reset->first, reset->second};
  loaded_.log = {};
  auto wal =
      wal::Wal::Open(options_.disk, "wal", log, base::Rng(options_.rng->Next()), &loaded_.log);
  if (absl::IsDataLoss(wal.status()))
    return damaged(DamagedPart::kLog, static_cast<std::string>(wal.status().message()));
  loaded_.wal = std::move(wal).value();
  CHECK(loaded_.log.first_on_disk <= stored.revision + 1);
  CHECK(loaded_.wal->last().index >= stored.revision);
  return {};
}

bool SimLoader::HasTree() { return bool{StateIn(".").revision}; }

bool SimLoader::IsSound(const std::string& dir) {
  wal::CheckReport report;
  return LoadTree(StateIn(dir)) != nullptr &&
         wal::Wal::Check(options_.disk, dir + "/wal", &report).ok();
}

// Returns false if the log does not continue the newest snapshot, or an empty tree if there is
// none.
absl::StatusOr<bool> SimLoader::RebuildTree() {
  StoredState& stored = StateIn(".");
  StoredState state = stored.snapshot != nullptr ? *stored.snapshot : StoredState();
  const absl::StatusOr<wal::Replayed> log =
      wal::Replay(options_.disk, "wal", state.revision + 1, 0);
  if (!log.ok() || log->contents.previous().index > state.revision) return false;
  // The log was about to begin anew after a received state.
  if (stored.wal_reset && state.revision < stored.wal_reset->first) return false;
  state.snapshot = stored.snapshot;
  state.wal_reset = stored.wal_reset;
  state.changes.clear();
  state.changes_bytes = 0;
  state.changes_after = state.revision;
  stored = std::move(state);
  return true;
}

absl::Status SimLoader::BuildSuccessor(const model::Succession& succession) {
  model::Succession own = succession;
  const model::StorageId storage = own.members.Find(options_.id)->storage = NewStorageId();
  const StoredState backup =
      own.upload != 0 ? *options_.upload : WithCommandsOfLog(StateIn("."), options_.disk);
  (*options_.data)[storage] = RestoreData(backup, own, options_.now);
  return CreateSimDataDir(options_.disk, store::kIncomingDir, {options_.id, storage, {}});
}

}  // namespace pando::sim
