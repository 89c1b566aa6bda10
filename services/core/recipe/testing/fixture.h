// RecipeTest: queues on a real Machine. Each call's Waiter is stepped by the test, in any order.
#ifndef PANDO_RECIPE_TESTING_FIXTURE_H_
#define PANDO_RECIPE_TESTING_FIXTURE_H_

#include <algorithm>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "gtest/gtest.h"
#include "machine/machine.h"
#include "model/path.h"
#include "recipe/queue.h"
#include "recipe/releaser.h"
#include "recipe/waiter.h"

namespace pando::recipe {

inline constexpr const char* kName = "/locks/a";

class RecipeTest : public testing::Test {
 protected:
  RecipeTest() { Do(model::Bootstrap{model::ClusterId(5)}); }

  model::Reply Do(model::CommandBody body, model::SessionId session = {},
                  model::Attachment attachment = {}) {
    model::Command command;
    command.session = session;
    command.attachment = attachment;
    command.body = std::move(body);
    machine::Applied applied = machine_.Apply(model::Revision(++revision_), command);
    if (applied.changes) {
      changes_.insert(changes_.end(), applied.changes->changes.begin(),
                      applied.changes->changes.end());
    }
    return applied.reply;
  }
  model::Reply Ask(model::QueryBody query) {
    return machine_.Query({.identities = {{"super", ""}}, .body = std::move(query)});
  }
  model::SessionId Open() {
    const model::Reply reply =
        Do(model::OpenSession{.timeout_ms = 10'000, .token_hash = std::string(32, 'x')});
    EXPECT_TRUE(reply.ok());
    return std::get<model::SessionResult>(reply.result).session;
  }
  model::Reply Renew(model::SessionId session) {
    const model::Reply all = Ask(model::ListSessions{});
    for (const auto& one : std::get<model::SessionsResult>(all.result).sessions) {
      if (one.session == session) {
        return {.result = model::SessionResult{.session = session, .attachment = one.attachment}};
      }
    }
    return model::Reply::Failure({.reason = model::Reason::kSessionExpired});
  }

  // One call of Lock.
  struct Caller {
    model::SessionId session;
    Waiter waiter;
    Waiter::Step step;
    // Null unless the call is in that state.
    const Waiter::Done* done() const { return std::get_if<Waiter::Done>(&step); }
    const Waiter::Watch* watch() const { return std::get_if<Waiter::Watch>(&step); }
    bool holds() const { return done() != nullptr && done()->error.ok(); }
  };
  static std::unique_ptr<Caller> Call(model::SessionId session, int64_t claim_id = 0,
                                      Mode mode = {}) {
    Waiter waiter(kName, {session, claim_id, mode}, "who", [](const auto& acl) { return acl; });
    auto caller = std::make_unique<Caller>(Caller{session, std::move(waiter), Waiter::Done{}});
    caller->step = caller->waiter.Start();
    return caller;
  }
  // Executes the caller's next step. Returns false if it has to wait or is done.
  bool Step(Caller* caller) {
    Waiter& waiter = caller->waiter;
    if (const auto* write = std::get_if<Waiter::Write>(&caller->step)) {
      caller->step = waiter.OnReply(Do(write->transaction, caller->session, write->attachment));
    } else if (const auto* read = std::get_if<Waiter::Read>(&caller->step)) {
      const model::Reply session = read->checks_session ? Renew(caller->session) : model::Reply();
      caller->step = waiter.OnReply(session.ok() ? Ask(read->query) : session);
    } else if (std::holds_alternative<Waiter::Renew>(caller->step)) {
      caller->step = waiter.OnReply(Renew(caller->session));
    } else if (IsWoken(*caller)) {
      caller->step = waiter.OnDeleted();
    } else {
      return false;
    }
    return true;
  }
  void Run(Caller* caller) {
    while (Step(caller)) continue;
  }
  bool IsWoken(const Caller& caller) const {
    if (caller.watch() == nullptr) return false;
    Waiter::Watch watch = *caller.watch();
    auto change = std::partition_point(changes_.begin(), changes_.end(),
                                       [&](const auto& one) { return one.revision < watch.from; });
    for (; change != changes_.end(); ++change) {
      for (const model::WatchTarget& target : watch.targets) {
        const bool children = target.kind == model::WatchTarget::Kind::kChildren;
        const std::string_view own = change->path;
        const std::string_view path = children ? model::ParentPath(own) : own;
        if (path == target.path && watch.Wakes(*change)) return true;
      }
    }
    return false;
  }
  std::vector<Place> Places(Listing::Data data = Listing::Data::kOfFirst) {
    Listing listing(kName, data);
    while (!listing.Add(machine_.Query({.body = listing.NextPage()}))) continue;
    return listing.TakePlaces();
  }
  model::Error Finish(Releaser* releaser, Releaser::Step step, model::SessionId session) {
    while (!std::holds_alternative<model::Error>(step)) {
      const auto* read = std::get_if<Releaser::Read>(&step);
      step = releaser->OnReply(read != nullptr ? Ask(read->query)
                                               : Do(std::get<model::Transaction>(step), session));
    }
    return std::get<model::Error>(step);
  }
  model::Error Unlock(const std::string& path, model::SessionId session) {
    Releaser releaser(path, session);
    return Finish(&releaser, releaser.Start(), session);
  }
  model::Error Unlock(const Caller& caller) {
    Releaser releaser(kName, caller.session, caller.waiter.claim().id);
    return Finish(&releaser, releaser.Start(), caller.session);
  }

  machine::Machine machine_;
  uint64_t revision_ = 0;
  std::vector<model::Change> changes_;
};

}  // namespace pando::recipe

#endif  // PANDO_RECIPE_TESTING_FIXTURE_H_
