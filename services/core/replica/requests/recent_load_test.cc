#include "replica/requests/recent_load.h"

#include <gtest/gtest.h>

#include <chrono>
#include <string>

namespace pando::replica {
namespace {

model::Load LoadNamed(const std::vector<model::Load>& loads, const std::string& name) {
  for (const model::Load& load : loads) {
    if (load.name == name) return load;
  }
  return {};
}

TEST(RecentLoad, FindsTheHeaviestAmongManyAndForgetsThem) {
  const machine::Machine machine;
  RecentLoad load;
  base::Instant now;
  const model::Command large{.identities = {{"ip", "writer"}},
                             .body = model::Set{"/large\xff", std::string(100'000, 'x')}};
  for (int i = 0; i < 100'000; ++i, now = now + std::chrono::milliseconds(1)) {
    const std::string name = i % 10 == 0 ? "hot" : std::to_string(i);
    load.Count(model::Query{.identities = {{"ip", name}}, .body = model::Get{"/" + name}}, {},
               machine, now);
    if (i % 50'000 == 0) load.Count(large, machine, now);
  }
  model::SessionActivity activity;
  load.Report(now, &activity);
  EXPECT_LE(activity.paths.size(), 2 * RecentLoad::kKeptMax);
  EXPECT_EQ(LoadNamed(activity.paths, "/hot").requests, 10'000);
  EXPECT_EQ(LoadNamed(activity.clients, "ip:hot").requests, 10'000);
  EXPECT_EQ(LoadNamed(activity.clients, "ip:writer").bytes, 200'000);
  EXPECT_EQ(LoadNamed(activity.paths, "/large\ufffd").requests, 2);
  model::SessionActivity later;
  load.Report(now + std::chrono::minutes(11), &later);
  EXPECT_TRUE(later.clients.empty());
}

TEST(RecentLoad, CountsANodeThatIsBusyAfterABurstAndInflatesNoOther) {
  const machine::Machine machine;
  RecentLoad load;
  const auto set = [&](const std::string& path) {
    load.Count(model::Command{.body = model::Set{path, "abc"}}, machine, {});
  };
  for (int i = 0; i < 10'000; ++i) set("/once/" + std::to_string(i));
  for (int i = 0; i < 40; ++i) set("/busy");
  model::SessionActivity activity;
  load.Report({}, &activity);
  EXPECT_EQ(LoadNamed(activity.paths, "/busy"), (model::Load{"/busy", 40, 120}));
  for (const model::Load& path : activity.paths) {
    EXPECT_EQ(path.requests, path.name == "/busy" ? 40 : 1) << path.name;
  }
}

TEST(RecentLoad, GivesEachPathOfATransactionItsOwnBytes) {
  const machine::Machine machine;
  RecentLoad load;
  model::Transaction both;
  both.then_operations = {model::Set{"/a", "x"}, model::Set{"/b", "yyy"}};
  load.Count(model::Command{.identities = {{"ip", "writer"}}, .body = both}, machine, {});
  model::SessionActivity activity;
  load.Report({}, &activity);
  EXPECT_EQ(activity.paths, (std::vector<model::Load>{{"/a", 1, 1}, {"/b", 1, 3}}));
  EXPECT_EQ(activity.clients, (std::vector<model::Load>{{"ip:writer", 1, 4}}));
}

TEST(RecentLoad, CountsNothingThatIsOlderThanTenMinutes) {
  const machine::Machine machine;
  RecentLoad load;
  const base::Instant start;
  load.Count(model::Query{.body = model::Get{"/old"}}, {}, machine, start);
  model::SessionActivity at_limit;
  load.Report(start + std::chrono::minutes(10), &at_limit);
  EXPECT_EQ(at_limit.paths.size(), 1);
  model::SessionActivity beyond;
  load.Report(start + std::chrono::seconds(601), &beyond);
  EXPECT_TRUE(beyond.paths.empty());
}

TEST(RecentLoad, NamesOnlyClientsThatExist) {
  const machine::Machine machine;
  RecentLoad load;
  const model::Identity super = {"super", ""};
  load.Count(model::Query{.identities = {super}, .body = model::Get{"/own"}}, {}, machine, {});
  load.Count(model::Query{.identities = {{"digest", "admin:x"}, super}, .body = model::Get{"/"}},
             {}, machine, {});
  model::SessionActivity activity;
  load.Report({}, &activity);
  ASSERT_EQ(activity.clients.size(), 1);
  EXPECT_EQ(activity.clients[0].name, "digest:admin");
}

}  // namespace

}  // namespace pando::replica
