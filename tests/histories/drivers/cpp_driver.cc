// Drives the C++ package with the commands of ../README.md.
#include <any>
#include <chrono>
#include <cstdlib>
#include <functional>
#include <iostream>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <sstream>
#include <string>
#include <thread>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "pando/client/error.h"
#include "pando/client/lock.h"
#include "pando/client/observer.h"
#include "pando/client/session.h"
#include "pando/client/transaction.h"
#include "pando/client/tree_cache.h"

namespace pando::client {
namespace {

using Answer = absl::StatusOr<std::string>;

struct Command {
  std::string call;
  std::string name;
  std::string target;
  std::string path;
  std::string argument;
};

// A lock or a leadership.
struct Holding {
  std::shared_ptr<Held> held;
  std::function<absl::Status()> release;
};

std::string Text(bool value) { return value ? "true" : "false"; }

std::string TokenOf(const std::optional<v1::ElectionLeader>& leader) {
  return leader ? absl::StrCat(leader->fencing_token()) : "";
}

std::string NameOf(Reason reason) {
  if (reason == Reason::kNoServer) return "NO_SERVER";
  if (reason == Reason::kCompareFailed) return "COMPARE_FAILED";
  const std::string name = v1::Reason_Name(static_cast<v1::Reason>(reason));
  return name.empty() ? "EXCEPTION" : absl::StrReplaceAll(name, {{"REASON_", ""}});
}

// Returns the error of `result`, or what `describe` makes of its value.
template <class Value, class Describe>
Answer Then(absl::StatusOr<Value> result, Describe describe) {
  if (!result.ok()) return result.status();
  return describe(*std::move(result));
}

Answer Done(const absl::Status& status) { return status.ok() ? Answer("") : Answer(status); }

// Thread-safe.
class Driver {
 public:
  void Execute(const Command& command) {
    const Answer answer = Run(command);
    if (answer.ok()) return Say(command, "ok", *answer);
    const absl::Status& error = answer.status();
    Say(command, "error",
        absl::StrCat(NameOf(ReasonOf(error)), " ", Text(MaybeApplied(error)), " ",
                     error.message()));
  }

 private:
  Answer Run(const Command& command) {
    if (command.name == "connect") {
      return Then(Session::Connect({.endpoints = absl::StrSplit(command.target, ',')}),
                  [&](auto session) { return Keep<Session>(command, std::move(session)); });
    }
    if (command.name == "held") return Text(Find<Holding>(command.target)->held->is_held());
    if (command.name == "release") return Done(Find<Holding>(command.target)->release());
    if (command.name == "snapshot") return Describe(*Find<TreeCache>(command.target));
    return RunOn(Find<Session>(command.target).get(), command);
  }

  Answer RunOn(Session* session, const Command& command) {
    const std::string& path = command.path;
    if (command.name == "put") return Done(session->Put(path, command.call).status());
    if (command.name == "get") {
      return Then(session->Get(path), [](const auto& node) { return node.data(); });
    }
    if (command.name == "take") {
      return Then(session->Transact(Transaction().Get(path).Delete(path)),
                  [](const auto& response) { return response.results(0).get().data(); });
    }
    if (command.name == "list") {
      return Then(session->Children(path),
                  [](const auto& names) { return absl::StrJoin(names, " "); });
    }
    if (command.name == "leader") return Then(session->Leader(path), TokenOf);
    if (command.name == "lock" || command.name == "campaign") return Acquire(session, command);
    if (command.name == "guarded") {
      const v1::Compare guard = Find<Holding>(command.argument)->held->Guard();
      return Done(session->Transact(Transaction().If(guard).Set(path, command.call)).status());
    }
    if (command.name == "cache") {
      return Then(session->Cache(path),
                  [&](auto cache) { return Keep<TreeCache>(command, std::move(cache)); });
    }
    if (command.name == "watch") return Follow(session, command);
    if (command.name == "observe") return Observe(session, command);
    return absl::InvalidArgumentError("there is no such command");
  }

  Answer Acquire(Session* session, const Command& command) {
    WaitOptions wait{.data = command.call};
    if (!command.argument.empty()) {
      wait.timeout = std::chrono::milliseconds(std::stoll(command.argument));
    }
    const auto keep = [&](Holding holding) {
      Keep(command, std::make_shared<Holding>(holding));
      return absl::StrCat(holding.held->fencing_token());
    };
    if (command.name == "lock") {
      return Then(session->Lock(command.path, {}, wait), [&](const std::shared_ptr<Lock>& lock) {
        return keep({lock, [lock] { return lock->Release(); }});
      });
    }
    return Then(session->Campaign(command.path, wait),
                [&](const std::shared_ptr<Leadership>& term) {
                  return keep({term, [term] { return term->Resign(); }});
                });
  }

  absl::Status Follow(Session* session, const Command& command) {
    const auto watch = session->Watch({WatchSubtree(command.path)},
                                      {.start_revision = std::stoll(command.argument)});
    if (!watch.ok()) return watch.status();
    while (true) {
      const auto event = (*watch)->Next();
      if (!event.ok()) return event.status();
      Say(command, "event",
          absl::StrCat(event->revision(), " ", event->path(), "=", event->data()));
    }
  }

  absl::Status Observe(Session* session, const Command& command) {
    const auto observer = session->Observe(command.path);
    if (!observer.ok()) return observer.status();
    while (true) {
      const auto leader = (*observer)->Next();
      if (!leader.ok()) return leader.status();
      Say(command, "event", TokenOf(*leader));
    }
  }

  static std::string Describe(const TreeCache& cache) {
    std::string words = Text(cache.is_stale());
    const TreeSnapshot snapshot = cache.Snapshot();
    absl::StrAppend(&words, " ", snapshot.revision);
    for (const auto& [path, node] : snapshot.nodes) {
      absl::StrAppend(&words, " ", path, "=", node->data.value_or(""));
    }
    return words;
  }

  // Returns the empty answer.
  template <class Object>
  std::string Keep(const Command& command, std::shared_ptr<Object> object) {
    const std::scoped_lock lock(mutex_);
    objects_[command.call] = std::move(object);
    return "";
  }

  template <class Object>
  std::shared_ptr<Object> Find(const std::string& call) {
    const std::scoped_lock lock(mutex_);
    return std::any_cast<std::shared_ptr<Object>>(objects_.at(call));
  }

  void Say(const Command& command, const char* kind, const std::string& words) {
    const std::scoped_lock lock(mutex_);
    std::cout << command.call << " " << kind << " " << absl::StrReplaceAll(words, {{"\n", " "}})
              << "\n"
              << std::flush;
  }

  std::mutex mutex_;
  // The sessions, locks and caches, by the id of the command that made them.
  std::map<std::string, std::any> objects_;
};

}  // namespace
}  // namespace pando::client

int main() {
  pando::client::Driver driver;
  std::cin.tie(nullptr);  // Otherwise a read would flush the output without the driver's mutex.
  for (std::string line; std::getline(std::cin, line);) {
    pando::client::Command command;
    std::istringstream(line) >> command.call >> command.name >> command.target >> command.path >>
        command.argument;
    std::thread([&driver, command] { driver.Execute(command); }).detach();
  }
  std::_Exit(0);  // The threads of watches and observers never end.
}
