#include "sim/successions/random_run.h"

#include <chrono>
#include <memory>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "sim/successions/world.h"
#include "sim/truth.h"

namespace pando::sim {
namespace {

World::Options DrawWorld(base::Rng* rng, TraceLine trace) {
  World::Options options{.seed = rng->Next(), .has_id = rng->Chance(850)};
  if (rng->Chance(700)) options.clock_error_max = std::chrono::hours(5);
  options.has_sessions = rng->Chance(400);
  options.network.delay_max = std::chrono::microseconds(rng->Between(100, 5'000));
  options.network.drop = options.network.duplicate = options.network.reorder = rng->Below(10);
  options.trace = std::move(trace);
  return options;
}

class RandomRun {
 public:
  RandomRun(uint64_t seed, TraceLine trace)
      : rng_(seed), options_(DrawWorld(&rng_, std::move(trace))), world_(options_) {}

  SuccessionTotals Run();

 private:
  uint64_t AnyHost() { return rng_.Between(1, World::kHosts); }
  static uint64_t After(uint64_t id) { return id % World::kHosts + 1; }
  base::Duration UpTo(uint64_t ms) { return std::chrono::milliseconds(rng_.Below(ms + 1)); }

  void KeepVolumesOfOtherFounding();
  // Saves a copy of the host's volume, to be mounted later. If that volume is the ensemble's only
  // voter, it can then serve without the other hosts.
  void KeepVolume(uint64_t id) { old_volumes_.push_back(world_.server(id).TakeImage()); }
  // Returns a function that interrupts the command, or makes a host fail, at a random moment of the
  // command.
  std::function<void(SimCommand*, uint64_t)> DrawMishap();
  bool RunCommand(World::Command command);

  // These scenarios need a whole ensemble (World::IsWhole).
  void MissRestore();
  void InterruptRestore();
  void Rehearse();
  void RehearseBackup();
  void MountOldVolume();
  void LoseAllVolumes();
  // These scenarios can begin in any state.
  void Restore();
  void LoseMajority();
  void StrikeHost();

  base::Rng rng_;
  const World::Options options_;
  World world_;
  std::vector<SimServer::Image> old_volumes_;
  // Two servers that have both moved cannot find each other, so only one moves in a run.
  uint64_t moved_host_ = 0;
  SuccessionTotals totals_{.seeds = 1};
};

SuccessionTotals RandomRun::Run() {
  if (options_.has_id && rng_.Chance(300)) KeepVolumesOfOtherFounding();
  world_.Found();
  for (uint64_t round = rng_.Between(2, 4); round > 0; --round) {
    world_.SetWriting(rng_.Chance(700));
    if (rng_.Chance(400)) KeepVolume(AnyHost());
    const uint64_t opening = rng_.Below(12);
    if (opening == 0) MissRestore();
    if (opening == 1) Rehearse();
    if (opening == 2) MountOldVolume();
    if (opening == 3) InterruptRestore();
    if (opening == 4 && options_.has_id) LoseAllVolumes();
    if (opening == 5) world_.RemoveServerWhileItJoins();
    if (opening == 6) RehearseBackup();
    for (uint64_t step = rng_.Between(opening < 7 ? 0 : 1, 4); step > 0; --step) {
      const uint64_t kind = rng_.Below(10);
      kind < 4 ? Restore() : kind < 6 ? LoseMajority() : StrikeHost();
      if (rng_.Chance(300)) world_.SetWriting(rng_.Chance(700));
      world_.RunFor(UpTo(rng_.Chance(200) ? 15'000 : 3'000));
    }
    totals_.decisions += world_.Settle();
  }
  return totals_;
}

void RandomRun::KeepVolumesOfOtherFounding() {
  world_.Found();
  KeepVolume(AnyHost());
  const uint64_t survivor = AnyHost();
  world_.PowerOff(After(survivor));
  world_.PowerOff(After(After(survivor)));
  if (!RunCommand({.restores = true})) return;
  world_.WriteAt(survivor);
  KeepVolume(survivor);
}

std::function<void(SimCommand*, uint64_t)> RandomRun::DrawMishap() {
  if (rng_.Chance(400)) return nullptr;
  const uint64_t at_call = rng_.Chance(500) ? 0 : rng_.Below(4);
  const base::Duration delay = UpTo(rng_.Chance(700) ? 220 : 1'000);
  const bool interrupts = rng_.Chance(500);
  const bool cuts_off = rng_.Chance(200);
  // The host 0 stands for the command's first server.
  const uint64_t host = rng_.Chance(500) ? 0 : AnyHost();
  const bool strikes_host = !interrupts || rng_.Chance(500);
  return [=, this](SimCommand* command, uint64_t number) {
    if (number != at_call) return;
    world_.After(delay, [=, this, command = command->shared_from_this()] {
      if (command->result()) return;
      const uint64_t id = host == 0 && command->first() ? command->first()->id().value() : host;
      if (strikes_host && id != 0) cuts_off ? world_.SetCutOff(id, true) : world_.PowerOff(id);
      if (interrupts) command->Interrupt();
    });
  };
}

bool RandomRun::RunCommand(World::Command command) {
  const std::shared_ptr<SimCommand> running = world_.Start(std::move(command));
  world_.AwaitCommands();
  ++totals_.commands;
  totals_.succeeded += running->succeeded();
  return running->succeeded();
}

void RandomRun::MissRestore() {
  const uint64_t absent = AnyHost();
  world_.RunFor(UpTo(1'000));
  world_.PowerOff(absent);
  world_.RunFor(std::chrono::seconds(2) + UpTo(2'000));
  for (uint64_t restores = rng_.Between(1, 2); restores > 0; --restores) {
    if (!RunCommand({.restores = true, .declares_lost = false}))
      FailInvariant("a restore has failed, although only one host was off");
    world_.RunFor(UpTo(2'000));
  }
  if (world_.Settle() != 0)
    FailInvariant("rule 1: a host that was merely off has not come back by itself");
}

void RandomRun::InterruptRestore() {
  const uint64_t running = AnyHost();
  if (rng_.Chance(600)) world_.PowerOff(After(running));
  world_.RunFor(std::chrono::seconds(3));
  const uint64_t at_call = rng_.Between(1, 2);
  RunCommand({.declares_lost = false, .before_call = [at_call](SimCommand* command, uint64_t call) {
                if (call == at_call) command->Interrupt();
              }});
  world_.RunFor(std::chrono::seconds(16));
  if (!world_.WriteAt(running))
    FailInvariant("rule 3: an interrupted restore has left the servers without a leader");
}

// Rehearses a command on a copy of a volume. The copy is connected to the hosts only after its
// original has accepted another write, and sometimes while the original is powered off.
void RandomRun::Rehearse() {
  const uint64_t original = AnyHost();
  if (!world_.Rehearse(original, rng_.Chance(500), rng_.Chance(500)))
    FailInvariant("the rehearsal has failed");
  ++totals_.rehearsals;
  while (!world_.WriteAt(original)) world_.RunFor(UpTo(1'000));
  world_.RunFor(std::chrono::seconds(2));
  if (rng_.Chance(500)) world_.PowerOff(original);
  world_.ConnectClones();
  world_.RunFor(std::chrono::seconds(4));
  if (rng_.Chance(300)) world_.ReplaceVolume(After(original), nullptr);
}

void RandomRun::RehearseBackup() {
  const uint64_t dead = AnyHost();
  world_.RehearseBackup(dead, rng_.Chance(500));
  ++totals_.rehearsals;
}

// Only volumes of other ensembles are mounted here. Rolling a member back within its own ensemble
// is tested by the simulator's main runs.
void RandomRun::MountOldVolume() {
  if (old_volumes_.empty()) return;
  const SimServer::Image& image = old_volumes_[rng_.Below(old_volumes_.size())];
  if (world_.MountOldVolume(image)) ++totals_.old_volumes;
  world_.RunFor(std::chrono::seconds(4));
}

void RandomRun::LoseAllVolumes() {
  for (uint64_t restores = rng_.Below(3); restores > 0; --restores) RunCommand({.restores = true});
  world_.WriteAt(AnyHost());
  world_.RestoreOnEmptyVolumes(AnyHost());
}

void RandomRun::Restore() {
  const auto draw = [this] {
    return World::Command{.restores = true,
                          .is_cut_off = rng_.Chance(100),
                          .declares_lost = rng_.Chance(600),
                          .before_call = DrawMishap()};
  };
  if (rng_.Chance(250)) {
    world_.Start(draw());
    ++totals_.commands;
    world_.RunFor(UpTo(500));
  }
  if (!RunCommand(draw()) && rng_.Chance(600)) RunCommand(draw());
}

void RandomRun::LoseMajority() {
  const uint64_t survivor = AnyHost();
  const uint64_t how = rng_.Below(4);
  for (const uint64_t id : {After(survivor), After(After(survivor))}) {
    if (how == 0) world_.SetCutOff(id, !world_.IsCutOff(survivor));
    if (how == 1 && options_.has_id) world_.ReplaceVolume(id, nullptr);
    if (how >= 2) world_.PowerOff(id);
  }
  if (rng_.Chance(300) && moved_host_ == 0) {
    moved_host_ = survivor;
    world_.Move(survivor);
    ++totals_.moves;
  }
  world_.RunFor(std::chrono::seconds(4));
  if (!RunCommand({.restores = rng_.Chance(300),
                   .is_cut_off = world_.IsCutOff(survivor),
                   .before_call = rng_.Chance(500) ? DrawMishap() : nullptr}) ||
      !world_.Serves(survivor)) {
    return;
  }
  if (rng_.Chance(500)) world_.WriteAt(survivor);
  if (rng_.Chance(500) && world_.Serves(survivor)) KeepVolume(survivor);
  if (rng_.Chance(700) || how == 1) return;
  world_.RemoveMember(survivor, After(survivor));
  world_.RemoveMember(survivor, After(After(survivor)));
}

void RandomRun::StrikeHost() {
  const uint64_t id = AnyHost();
  const uint64_t kind = rng_.Below(10);
  if (kind < 6) return world_.IsOn(id) ? world_.PowerOff(id) : world_.PowerOn(id);
  if (kind < 9) return world_.SetCutOff(id, !world_.IsCutOff(id));
  // Empty a volume only with --cluster-id. Without it, empty servers would found an ensemble by
  // themselves.
  if (options_.has_id) world_.ReplaceVolume(id, nullptr);
}

}  // namespace

void SuccessionTotals::Add(const SuccessionTotals& other) {
  seeds += other.seeds;
  commands += other.commands;
  succeeded += other.succeeded;
  rehearsals += other.rehearsals;
  old_volumes += other.old_volumes;
  moves += other.moves;
  decisions += other.decisions;
}

std::string SuccessionTotals::Line() const {
  return absl::StrCat(seeds, " seeds, ", commands, " commands (", succeeded, " succeeded), ",
                      rehearsals, " rehearsals, ", old_volumes, " old volumes, ", moves,
                      " new addresses, ", decisions, " commands after the faults");
}

SuccessionTotals RunSuccessions(uint64_t seed, TraceLine trace) {
  return RandomRun(seed, std::move(trace)).Run();
}

}  // namespace pando::sim
