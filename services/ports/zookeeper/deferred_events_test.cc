#include "zookeeper/deferred_events.h"

#include <gtest/gtest.h>

#include <array>
#include <string>

#include "absl/strings/str_cat.h"
#include "base/rng.h"

namespace pando::zookeeper {
namespace {

WatchTable::Firing FiringFor(std::vector<WatcherId> watchers, const model::Acl* acl = nullptr) {
  return {jute::EventType::kNodeDataChanged, "/a", acl, std::move(watchers)};
}

TEST(DeferredEvents, WatcherGetsWhatItWouldHaveGotAtOnce) {
  struct Watcher {
    DeferredEvents::Position position;
    std::string expected, got;
    size_t expected_count = 0, count = 0;
    model::Revision expected_revision, revision;
  };
  const model::Acl& open = model::OpenAcl();
  const model::Acl closed;
  const std::array<const model::Acl*, 4> acls = {nullptr, &open, &open, &closed};
  base::Rng rng(1);
  DeferredEvents events;
  std::array<Watcher, 3> watchers;
  const auto catch_up = [&](WatcherId id) {
    Watcher& watcher = watchers.at(id.value());
    events.CatchUp(id, &watcher.position, [&](DeferredEvents::Events some) {
      if (some.acl != nullptr && some.acl->empty()) return;
      watcher.got.append(some.frames);
      watcher.count += some.count;
      watcher.revision = some.revision;
    });
    EXPECT_EQ(std::exchange(watcher.got, {}), std::exchange(watcher.expected, {}));
    EXPECT_EQ(watcher.count, watcher.expected_count);
    EXPECT_EQ(watcher.revision, watcher.expected_revision);
  };
  for (uint64_t revision = 1; revision <= 3'000 && !HasFailure(); ++revision) {
    WatchTable::Firing firing = FiringFor({}, acls.at(rng.Below(acls.size())));
    const std::string frame = absl::StrCat(revision, " ");
    for (uint64_t id = 0; id < watchers.size(); ++id) {
      if (rng.Chance(100)) continue;
      firing.watchers.emplace_back(id);
      if (firing.acl == &closed) continue;
      watchers.at(id).expected += frame;
      ++watchers.at(id).expected_count;
      watchers.at(id).expected_revision = model::Revision(revision);
    }
    events.Add(firing, model::Revision(revision), frame);
    if (rng.Chance(300)) catch_up(WatcherId(rng.Below(watchers.size())));
    if (rng.Chance(50)) events.Distribute(catch_up);
  }
}

TEST(DeferredEvents, IsFullAtEachLimit) {
  DeferredEvents events;
  const auto adds_until_full = [&](size_t frame_bytes, auto watchers_of) {
    size_t adds = 0;
    for (; !events.full(); ++adds) {
      events.Add(FiringFor(watchers_of(adds)), {}, std::string(frame_bytes, 'x'));
    }
    events.Distribute([](WatcherId) {});
    return adds;
  };
  EXPECT_EQ(adds_until_full(1, [](size_t i) { return std::vector{WatcherId(i)}; }),
            DeferredEvents::kRunsMax);
  EXPECT_EQ(adds_until_full(1024, [](size_t) { return std::vector<WatcherId>(1); }),
            DeferredEvents::kBytesMax / 1024);
  EXPECT_EQ(adds_until_full(1024, [](size_t) { return std::vector<WatcherId>(4096); }),
            DeferredEvents::kCopiesBytesMax / 1024 / 4096);
}

}  // namespace
}  // namespace pando::zookeeper
