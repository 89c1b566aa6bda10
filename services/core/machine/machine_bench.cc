// The cost of operations without disk and network, and the memory that a node takes.
#include <benchmark/benchmark.h>
#include <malloc.h>

#include <cstdio>
#include <map>
#include <memory>
#include <string>

#include "base/rng.h"
#include "machine/machine.h"
#include "model/limits.h"
#include "model/machine_version.h"

namespace pando::machine {
namespace {

constexpr size_t kDirectories = 1'000;
constexpr size_t kNodesEach = 1'000;

std::string Path(uint64_t number) {
  char path[32];
  std::snprintf(path, sizeof path, "/dir-%04u/node-%05u",
                static_cast<unsigned>(number / kNodesEach),
                static_cast<unsigned>(number % kNodesEach));
  return path;
}

class Filled {
 public:
  explicit Filled(uint64_t nodes = kDirectories * kNodesEach)
      : machine_(std::make_unique<Machine>()) {
    Do(model::Bootstrap{model::ClusterId(1)});
    const std::string data(100, 'd');
    for (uint64_t i = 0; i < nodes; ++i) {
      Do(model::Create{.path = Path(i), .data = data, .create_parents = true});
    }
  }
  Applied Do(model::CommandBody body, model::SessionId session = {}) {
    model::Command command;
    command.session = session;
    command.stamp.ms = static_cast<int64_t>(1'700'000'000'000 + revision_ / 1'000);
    command.source = {model::StorageId(1), model::StartCount(1)};
    command.number = model::SourceNumber(revision_ + 1);
    command.body = std::move(body);
    return machine_->Apply(model::Revision(++revision_), command);
  }
  Machine& machine() { return *machine_; }

 private:
  std::unique_ptr<Machine> machine_;
  uint64_t revision_ = 0;
};

Filled& Million() {
  static Filled* const filled = new Filled();
  return *filled;
}

// Returns a session with 100,000 ephemeral nodes below /e, whose paths have about 90 bytes.
model::SessionId FillSession(Filled* filled) {
  const model::Reply opened = filled->Do(model::OpenSession{10'000, std::string(32, 't')}).reply;
  const model::SessionId session = std::get<model::SessionResult>(opened.result).session;
  for (size_t i = 0; i < model::kEphemeralsPerSessionMax; ++i) {
    filled->Do(model::Create{.path = "/e/" + std::string(80, 'x') + std::to_string(i),
                             .kind = model::NodeKind::kEphemeral,
                             .create_parents = true},
               session);
  }
  return session;
}

void BM_Get(benchmark::State& state) {
  Filled& filled = Million();
  base::Rng rng(1);
  for (auto _ : state) {
    benchmark::DoNotOptimize(
        filled.machine().Query({.body = model::Get{Path(rng.Below(kDirectories * kNodesEach))}}));
  }
}
BENCHMARK(BM_Get);

void BM_Set(benchmark::State& state) {
  Filled& filled = Million();
  base::Rng rng(1);
  const std::string data(100, 'e');
  for (auto _ : state) {
    benchmark::DoNotOptimize(
        filled.Do(model::Set{Path(rng.Below(kDirectories * kNodesEach)), data}));
  }
}
BENCHMARK(BM_Set);

void BM_CreateAndDelete(benchmark::State& state) {
  Filled& filled = Million();
  base::Rng rng(1);
  for (auto _ : state) {
    const std::string path = Path(rng.Below(kDirectories * kNodesEach)) + "-new";
    benchmark::DoNotOptimize(filled.Do(model::Create{.path = path, .data = "x"}));
    benchmark::DoNotOptimize(filled.Do(model::Delete{.path = path}));
  }
}
BENCHMARK(BM_CreateAndDelete);

// Heap bytes per node, for a million nodes with 100 bytes of data each.
void BM_MemoryOfAMillionNodes(benchmark::State& state) {
  for (auto _ : state) {
    const size_t before = mallinfo2().uordblks + mallinfo2().hblkhd;
    const auto filled = std::make_unique<Filled>();
    const size_t after = mallinfo2().uordblks + mallinfo2().hblkhd;
    state.counters["bytes_per_node"] =
        static_cast<double>(after - before) / (kDirectories * kNodesEach);
  }
}
BENCHMARK(BM_MemoryOfAMillionNodes)->Iterations(1)->Unit(benchmark::kMillisecond);

// Counts::tree_bytes divided by the heap, for 100,000 of: small nodes, ephemeral nodes, nodes with
// a directory and an ACL of their own, and sessions.
void BM_TreeBytes(benchmark::State& state) {
  for (auto _ : state) {
    const size_t before = mallinfo2().uordblks + mallinfo2().hblkhd;
    Filled filled(state.range(0) == 0 ? 100'000 : 0);
    if (state.range(0) == 1) FillSession(&filled);
    for (uint64_t i = 0; state.range(0) == 2 && i < 100'000; ++i) {
      const model::Acl acl = {{31, {"world", "anyone"}}, {31, {"x509", "CN=" + Path(i)}}};
      filled.Do(model::Create{.path = Path(i) + "/a", .acl = acl, .create_parents = true});
    }
    for (uint64_t i = 0; state.range(0) == 3 && i < 100'000; ++i) {
      filled.Do(model::OpenSession{10'000, std::string(32, 't')});
    }
    const size_t after = mallinfo2().uordblks + mallinfo2().hblkhd;
    state.counters["estimate_to_heap"] = static_cast<double>(filled.machine().counts().tree_bytes) /
                                         static_cast<double>(after - before);
  }
}
BENCHMARK(BM_TreeBytes)->DenseRange(0, 3)->Iterations(1)->Unit(benchmark::kMillisecond);

// --- Long commands and queries ----------------------------------------------------------------

// Times the command that `prepare` returns after it has filled the machine. Freeing the delta and
// the changes is not timed: the store's thread does that.
template <class Prepare>
void TimeOnce(benchmark::State& state, const Prepare& prepare) {
  for (auto _ : state) {
    state.PauseTiming();
    {
      Filled filled(0);
      model::CommandBody body = prepare(&filled);
      state.ResumeTiming();
      const Applied applied = filled.Do(std::move(body));
      state.PauseTiming();
      if (!applied.reply.ok()) state.SkipWithError("refused");
    }
    state.ResumeTiming();
  }
}

void BM_CloseLargeSession(benchmark::State& state) {
  TimeOnce(state, [](Filled* filled) { return model::CloseSession{FillSession(filled)}; });
}
BENCHMARK(BM_CloseLargeSession)->Iterations(5)->Unit(benchmark::kMillisecond);

// Creates in one directory, in random order. The time per item shows whether the cost is linear.
void BM_LongTransaction(benchmark::State& state) {
  TimeOnce(state, [&state](Filled* filled) {
    filled->Do(model::SetMachineVersion{model::kZooKeeperParityVersion});
    base::Rng rng(1);
    model::Transaction transaction;
    for (int64_t i = 0; i < state.range(0); ++i) {
      transaction.then_operations.emplace_back(
          model::Create{.path = "/" + std::to_string(rng.Next())});
    }
    return transaction;
  });
  state.SetItemsProcessed(state.iterations() * state.range(0));
}
BENCHMARK(BM_LongTransaction)
    ->Range(4'096, model::kTransactOperationsMax)
    ->Iterations(3)
    ->Unit(benchmark::kMillisecond);

// 200 values of 1 MiB, in a transaction.
void BM_DeleteLargeValues(benchmark::State& state) {
  TimeOnce(state, [](Filled* filled) {
    const std::string data(model::kMiB, 'd');
    for (int i = 0; i < 200; ++i) {
      filled->Do(
          model::Create{.path = "/p/n", .data = data, .sequential = true, .create_parents = true});
    }
    return model::Transaction{.then_operations = {model::Delete{.path = "/p", .recursive = true}}};
  });
}
BENCHMARK(BM_DeleteLargeValues)->Iterations(3)->Unit(benchmark::kMillisecond);

void BM_ListLargeDirectory(benchmark::State& state) {
  Filled filled(0);
  FillSession(&filled);
  for (auto _ : state) {
    benchmark::DoNotOptimize(filled.machine().Query({.body = model::ListNames{"/e"}}));
  }
}
BENCHMARK(BM_ListLargeDirectory)->Iterations(20)->Unit(benchmark::kMillisecond);

// A restart: loads every record in key order.
void BM_Load(benchmark::State& state) {
  std::map<std::string, std::string> records;
  Machine machine;
  uint64_t revision = 0;
  const auto apply = [&](model::CommandBody body) {
    model::Command command;
    command.body = std::move(body);
    for (model::RecordWrite& write :
         machine.Apply(model::Revision(++revision), command).delta.Copy()) {
      records[write.key] = *write.value;
    }
  };
  apply(model::Bootstrap{model::ClusterId(1)});
  for (uint64_t i = 0; i < kDirectories * kNodesEach; ++i) {
    apply(model::Create{.path = Path(i), .data = std::string(100, 'd'), .create_parents = true});
  }
  std::unique_ptr<Machine> loaded;  // outlives the loop, so that its destruction is not timed
  for (auto _ : state) {
    loaded = std::make_unique<Machine>();
    for (const auto& [key, value] : records) {
      if (!loaded->Load(key, value).ok()) state.SkipWithError("not loaded");
    }
    if (!loaded->FinishLoad(machine.applied(), machine.digest()).ok()) {
      state.SkipWithError("another digest");
    }
  }
}
BENCHMARK(BM_Load)->Iterations(1)->Unit(benchmark::kMillisecond);

}  // namespace
}  // namespace pando::machine
