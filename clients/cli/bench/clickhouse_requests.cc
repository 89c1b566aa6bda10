#include "bench/clickhouse_requests.h"

#include <initializer_list>

#include "absl/strings/str_cat.h"
#include "base/rng.h"

namespace pando::load {
namespace {

constexpr char kLogEntry[] = "/log/log-";
constexpr char kBlockNumber[] = "/block_numbers/block-";
constexpr char kQueueEntry[] = "/replica/queue/queue-";
constexpr char kIsActive[] = "/replica/is_active";
constexpr char kReplicaHost[] = "/replica/host";
constexpr char kLogPointer[] = "/replica/log_pointer";
// An insert adds one entry before the log is listed.
constexpr uint64_t kInitialLogEntries = kClickHouseLogEntries - 1;

std::string SequentialName(const char* prefix, uint64_t number) {
  return absl::StrCat(prefix, absl::Dec(number, absl::kZeroPad10));
}

void StartMulti(Operation* operation) {
  operation->kind = Operation::Kind::kMulti;
  operation->paths.clear();
  operation->actions.clear();
}

}  // namespace

void MakeClickHouseTable(const std::string& table, Operation* operation) {
  StartMulti(operation);
  operation->data = "";
  for (const char* node : std::initializer_list<const char*>{
           "", "/log", "/blocks", "/block_numbers", "/replica", "/replica/queue", "/replica/parts",
           kIsActive, kReplicaHost, kLogPointer}) {
    operation->paths.push_back(table + node);
    operation->actions.push_back(Operation::Action::kCreate);
  }
  operation->paths.insert(operation->paths.end(), kInitialLogEntries, table + kLogEntry);
  operation->actions.resize(operation->paths.size(), Operation::Action::kCreateSequential);
}

void MakeClickHouseRequest(const std::string& table, uint64_t number, Operation* operation) {
  using Action = Operation::Action;
  const auto add = [&](Action action, const std::string& node) {
    operation->paths.push_back(table + node);
    operation->actions.push_back(action);
  };
  const auto read = [&](Operation::Kind kind, const std::string& node) {
    operation->kind = kind;
    operation->paths.push_back(table + node);
  };
  const uint64_t insert = number / kClickHouseRequestsPerInsert;
  const std::string hash = absl::StrCat("/blocks/all_", base::Rng(insert).Next());
  const std::string part = absl::StrCat("/replica/parts/all_", insert, "_", insert, "_0");
  StartMulti(operation);
  switch (number % kClickHouseRequestsPerInsert) {
    case 0:
      add(Action::kCreate, hash);
      add(Action::kDelete, hash);
      add(Action::kCreateSequential, kBlockNumber);
      return;
    case 1:
      add(Action::kCreateSequential, kLogEntry);
      add(Action::kDelete, SequentialName(kBlockNumber, insert));
      add(Action::kCheck, kIsActive);
      add(Action::kCheck, kReplicaHost);
      add(Action::kCreate, hash);
      add(Action::kCreate, part);
      return;
    case 2:
      return read(Operation::Kind::kList, "/log");
    case 3:
      return read(Operation::Kind::kGet, SequentialName(kLogEntry, kInitialLogEntries + insert));
    case 4:
      add(Action::kCreateSequential, kQueueEntry);
      add(Action::kSet, kLogPointer);
      return;
    default:
      add(Action::kDelete, SequentialName(kQueueEntry, insert));
      add(Action::kDelete, SequentialName(kLogEntry, insert));
      add(Action::kDelete, hash);
      add(Action::kDelete, part);
  }
}

}  // namespace pando::load
