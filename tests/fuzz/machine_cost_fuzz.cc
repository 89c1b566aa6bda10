// Admits and applies large, repetitive commands, and fails if one costs more than linear work or
// memory in its size and in what it touches. Work is counted, not timed: basic blocks, and the
// bytes that are allocated or compared (machine_cost.cmake). What a command touches is taken from
// Machine::CostOf, so an estimate that is far too low fails too.
#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <new>
#include <string>
#include <utility>
#include <vector>

#include "admission/checks.h"
#include "codec/command.h"
#include "fuzz.h"
#include "machine/machine.h"
#include "model/limits.h"
#include "model/machine_version.h"

namespace {

struct Counters {
  uint64_t blocks = 0;
  uint64_t compared_bytes = 0;
  uint64_t allocated_bytes = 0;
};
thread_local Counters counters;

}  // namespace

// NOLINTBEGIN(bugprone-reserved-identifier): the linker's names.
extern "C" {
int __real_memcmp(const void* a, const void* b, size_t size);
void __wrap___sanitizer_cov_trace_pc() { ++counters.blocks; }
// Counts the bytes up to the first difference, in steps of 64.
int __wrap_memcmp(const void* a, const void* b, size_t size) {
  for (size_t at = 0; at < size; at += 64) {
    const size_t step = std::min<size_t>(64, size - at);
    counters.compared_bytes += step;
    const int order =
        __real_memcmp(static_cast<const char*>(a) + at, static_cast<const char*>(b) + at, step);
    if (order != 0) return order;
  }
  return 0;
}
int __wrap_bcmp(const void* a, const void* b, size_t size) { return __wrap_memcmp(a, b, size); }
}
// NOLINTEND(bugprone-reserved-identifier)

void* operator new(size_t size) {
  void* const memory = std::malloc(size);
  if (memory == nullptr) std::abort();
  counters.allocated_bytes += size;
  return memory;
}
void* operator new(size_t size, const std::nothrow_t&) noexcept { return operator new(size); }
// Not inline, or the compiler warns that free() gets what operator new has returned.
[[gnu::noinline]] void operator delete(void* memory) noexcept { std::free(memory); }
[[gnu::noinline]] void operator delete(void* memory, size_t) noexcept { operator delete(memory); }

namespace pando::machine {
namespace {

// Commands from few choices: each operation is a pattern that is repeated with a growing number.
class Patterns {
 public:
  explicit Patterns(std::string_view bytes) : choices_(bytes) {
    for (Shape& shape : shapes_) {
      shape = {.stem_bytes = Size(12), .depth = Size(9) - 1, .name_bytes = Size(10)};
    }
  }
  bool more() const { return choices_.more(); }
  size_t Below(size_t bound) { return choices_.Below(bound); }

  std::vector<model::Identity> Identities() {
    std::vector<model::Identity> identities = {{"ip", "10.0.0.1"}};
    const size_t id_bytes = Size(8);
    for (size_t i = Size(7); i > 1; --i) identities.push_back({"x509", Name(id_bytes, i)});
    return identities;
  }

  model::Transaction Transaction() {
    model::Transaction transaction;
    bytes_ = 0;
    for (size_t patterns = 1 + Below(3); patterns > 0; --patterns) {
      Append(&transaction.then_operations);
    }
    return transaction;
  }

  model::QueryBody Query() {
    const std::string path = Path(shapes_[Below(2)], Form::kDirectory, 0);
    switch (Below(3)) {
      case 0:
        return model::List{.path = path, .with_stat = true, .with_data = choices_.Yes()};
      case 1:
        return model::Walk{.path = path, .with_acl = choices_.Yes()};
      default:
        return model::ListNames{path};
    }
  }

 private:
  // A directory /sss…/d/d/…, and the names of its children.
  struct Shape {
    size_t stem_bytes = 0;
    size_t depth = 0;
    size_t name_bytes = 0;
  };
  enum class Form : uint8_t {
    kChild,
    kDirectory,
    kTop,
    kShorterName,  // shares less and less with its siblings
    kOtherTop,
    kQuota,  // of ever deeper directories
    kOverlong,
    kCount,
  };

  // One of the first `powers` powers of two.
  size_t Size(size_t powers) { return size_t{1} << Below(powers); }
  static std::string Name(size_t bytes, size_t number) {
    return std::string(bytes, 'n') + std::to_string(number);
  }

  static std::string Path(const Shape& shape, Form form, size_t number) {
    std::string path = "/" + std::string(shape.stem_bytes, 's');
    if (form == Form::kTop) return path;
    if (form == Form::kOtherTop) path += std::to_string(number);
    size_t depth = std::min<size_t>(shape.depth, model::kPathDepthMax - 8);
    if (form == Form::kQuota) depth = number % (depth + 1);
    if (form == Form::kOverlong) depth = 64 * shape.name_bytes;
    for (; depth > 0; --depth) path += "/d";
    if (form == Form::kDirectory) return path;
    if (form == Form::kQuota) return "/zookeeper/quota" + path + "/zookeeper_limits";
    if (form != Form::kShorterName) return path + "/" + Name(shape.name_bytes, number);
    return path + "/" + std::string(shape.name_bytes - number % shape.name_bytes, 'n') + "x";
  }

  // Runs of equal entries. The last entry lets the caller in, after all others were tried.
  model::Acl Acl() {
    const size_t distinct = Size(9) - 1;
    const size_t run = Size(12);
    const size_t id_bytes = Size(7);
    const bool auth = choices_.Yes();
    model::Acl acl;
    for (size_t i = 0; i < std::min<size_t>(distinct * run, 4'096); ++i) {
      const model::Identity named = {"x509", "other" + Name(id_bytes, i / run)};
      acl.push_back({31, auth && i < run ? model::Identity{"auth", ""} : named});
    }
    if (!acl.empty()) acl.push_back({31, {"ip", "10.0.0.0/8"}});
    return acl;
  }

  void Append(std::vector<model::Operation>* operations) {
    const size_t kind = Below(8);
    const size_t times = Size(13);
    const Shape& shape = shapes_[Below(2)];
    const auto form = static_cast<Form>(Below(static_cast<size_t>(Form::kCount)));
    const std::string data(Size(19) - 1, 'x');
    model::Acl acl = Acl();
    const bool flag = choices_.Yes();  // ephemeral, or recursive
    const bool acls_differ = choices_.Yes();
    for (size_t i = 0; i < times && bytes_ < model::kCommandBytesMax / 2; ++i) {
      const std::string path = Path(shape, form, i);
      if (acls_differ && !acl.empty()) acl.back().permissions += 32;
      bytes_ += path.size() * (kind < 2 && form == Form::kOtherTop ? 1 + shape.depth : 1) +
                (kind < 3 ? data.size() : 0) + (kind < 2 || kind == 3 ? 64 * acl.size() : 0);
      if (kind < 2) {
        operations->emplace_back(
            model::Create{.path = path,
                          .data = data,
                          .kind = flag ? model::NodeKind::kEphemeral : model::NodeKind::kPersistent,
                          .sequential = kind == 1,
                          .acl = acl,
                          .create_parents = true,
                          .if_not_exists = kind == 0});
      } else if (kind == 2) {
        operations->emplace_back(model::Set{path, data});
      } else if (kind == 3) {
        operations->emplace_back(model::SetAcl{.path = path, .acl = acl, .recursive = flag});
      } else if (kind == 4) {
        operations->emplace_back(model::Delete{.path = path, .recursive = flag});
      } else if (kind == 5) {
        operations->emplace_back(model::Check{path});
      } else if (kind == 6) {
        operations->emplace_back(model::CheckAbsent{path});
      } else if (!acls_differ) {
        operations->emplace_back(model::Get{path});
      } else {
        const auto number = static_cast<int64_t>(i);
        operations->emplace_back(model::ImportStat{path, number, number, number});
      }
    }
  }

  fuzz::Choices choices_;
  Shape shapes_[2];
  size_t bytes_ = 0;  // of the transaction so far
};

void CheckBound(const char* what, uint64_t counted, uint64_t bound) {
  if (counted <= bound) return;
  std::fprintf(stderr, "more than linear cost: %s %s, but the bound is %s\n",
               std::to_string(counted).c_str(), what, std::to_string(bound).c_str());
  std::abort();
}

class CostedLog {
 public:
  explicit CostedLog(std::string_view bytes) : patterns_(bytes) {
    Apply({.body = model::SetMachineVersion{model::kZooKeeperParityVersion}});
    Apply({.body = model::Bootstrap{model::ClusterId(1)}});
    OpenSession();
  }

  void Run() {
    for (int i = 0; i < 6 && patterns_.more(); ++i) {
      const size_t kind = patterns_.Below(8);
      if (kind == 0) {
        Apply({.body = model::CloseSession{session_}});
        OpenSession();
      } else if (kind == 1) {
        Ask({.identities = patterns_.Identities(), .body = patterns_.Query()});
      } else {
        Apply({.identities = patterns_.Identities(),
               .session = session_,
               .body = patterns_.Transaction()});
      }
    }
  }

 private:
  void OpenSession() {
    Apply({.body = model::OpenSession{10'000, std::string(32, 't')}});
    session_ = model::SessionId(machine_.applied().value());
  }

  void Ask(const model::Query& query) {
    const uint64_t nodes = machine_.CostOf(query);
    counters = {};
    machine_.Query(query);
    // A walk returns the ACLs of its nodes up to a limit.
    CheckWork(counters, model::kWalkInTurnBytesMax, nodes);
  }

  void Apply(const model::Command& command) {
    uint64_t size = codec::EncodeCommand(command).size();
    counters = {};
    admission::Admitted found;
    const bool admitted = admission::Admit(command, model::kValueBytesHardMax, machine_,
                                           {.bytes_max = 256 * model::kMiB}, &found)
                              .ok();
    const Counters admission = counters;
    const bool writes = NoteShapes(command, &size) || found.returns_data;
    uint64_t nodes = machine_.CostOf(command);
    CheckWork(admission, size, admitted ? nodes : 1);
    if (!admitted) return;

    const uint64_t nodes_before = machine_.counts().nodes;
    counters = {};
    const Applied applied = machine_.Apply(machine_.applied() + 1, command);
    const Counters used = counters;
    nodes = std::max<uint64_t>(nodes, applied.delta.size());
    CheckWork(used, size, nodes);
    if (!writes) {
      // No value is copied when it is deleted, or restored by a rollback.
      const auto* transaction = std::get_if<model::Transaction>(&command.body);
      const uint64_t operations = transaction != nullptr ? transaction->then_operations.size() : 0;
      const uint64_t records = std::min(nodes, nodes_before + operations);
      const uint64_t bound = 10 * (size + acl_bytes_) + records * (3'000 + 30 * longest_path_);
      CheckBound("bytes allocated", used.allocated_bytes, 10'000 + bound);
    }
  }

  // Notes the sizes that the state may have after `command`, and adds its ACLs to `*size` as the
  // nodes get them. Returns true if it writes or returns data.
  bool NoteShapes(const model::Command& command, uint64_t* size) {
    const auto* transaction = std::get_if<model::Transaction>(&command.body);
    if (transaction == nullptr) return false;
    uint64_t identity_bytes = 0;
    for (const model::Identity& identity : command.identities) {
      identity_bytes += 8 + identity.id.size();
    }
    const model::Acl* previous = nullptr;
    const auto note = [&](const auto& operation) {
      if (operation.path.size() <= model::kPathBytesMax) {
        longest_path_ = std::max<uint64_t>(longest_path_, operation.path.size());
      }
      if constexpr (requires { operation.acl; }) {
        if (operation.acl.empty()) return;
        const model::Identity& first = operation.acl[0].identity;
        const uint64_t expanded = first.scheme == "auth" ? identity_bytes : 0;
        *size += expanded;
        if (previous != nullptr && *previous == operation.acl) return;
        previous = &operation.acl;
        const uint64_t entries = std::min(operation.acl.size(), model::kAclEntriesMax);
        acl_bytes_ +=
            identity_bytes + entries * (16 + operation.acl[entries / 2].identity.id.size());
      }
    };
    for (const model::Operation& each : transaction->then_operations) std::visit(note, each);
    return previous != nullptr || !admission::IsAcceptedOnFullDisk(command.body);
  }

  // A node that is touched costs as much as its path. Each ACL of the state may be evaluated once,
  // and the keys of a directory may be computed again a few times.
  void CheckWork(Counters used, uint64_t size, uint64_t nodes) const {
    const uint64_t given = size + acl_bytes_;
    const uint64_t paths = nodes * longest_path_;
    const uint64_t all = machine_.counts().nodes;
    CheckBound("basic blocks", used.blocks,
               10'000 + 40 * given + 2'000 * nodes + 25 * paths + 300 * all);
    CheckBound("bytes allocated or compared", used.allocated_bytes + used.compared_bytes,
               10'000 + 80 * given + 4'000 * nodes + 80 * paths);
  }

  Patterns patterns_;
  Machine machine_;
  model::SessionId session_;
  uint64_t longest_path_ = 0;
  uint64_t acl_bytes_ = 0;  // of the distinct ACLs so far, each with the identities of its caller
};

}  // namespace
}  // namespace pando::machine

FUZZ(bytes) { pando::machine::CostedLog(bytes).Run(); }
