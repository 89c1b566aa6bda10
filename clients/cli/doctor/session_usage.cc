#include <algorithm>
#include <chrono>
#include <cmath>
#include <cstdint>
#include <map>
#include <string>
#include <thread>
#include <tuple>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "base/status.h"
#include "cli/doctor/checks.h"
#include "cli/doctor/usage.h"
#include "cli/doctor/wording.h"
#include "cli/ensemble/heaviest.h"
#include "cli/ensemble/inspection.h"
#include "pando/v1/inspection.grpc.pb.h"

namespace pando::cli::doctor {
namespace {

using Inspection = v1::InspectionService::Stub;

constexpr std::chrono::seconds kSampleTime{1};

struct SessionLoad {
  int64_t id = 0;
  int64_t requests_per_second = 0;
  int64_t watches = 0;
  int64_t requests = 0;
};

struct MemberLoad {
  std::vector<SessionLoad> sessions;
  v1::GetActivityResponse activity;
};

// Measures the sessions' request rates from two readings. The servers count requests since a
// session's start, so one reading would make old sessions look busy. A response has at most 100,000
// sessions.
absl::StatusOr<MemberLoad> SampleMember(Connection* connection) {
  v1::GetActivityResponse activity;
  const auto ask = [&] {
    return connection->Call(CallKind::kRead, &Inspection::GetActivity, v1::GetActivityRequest(),
                            &activity);
  };
  PANDO_RETURN_IF_ERROR(ask());
  const Connection::Clock::time_point started = Connection::Clock::now();
  std::map<int64_t, int64_t> before;
  for (const v1::SessionActivity& one : activity.sessions()) {
    before[one.session_id()] = one.requests();
  }
  std::this_thread::sleep_for(kSampleTime);
  PANDO_RETURN_IF_ERROR(ask());
  const std::chrono::duration<double> taken = Connection::Clock::now() - started;
  std::vector<SessionLoad> loads;
  for (const v1::SessionActivity& one : activity.sessions()) {
    const int64_t added = std::max<int64_t>(one.requests() - before[one.session_id()], 0);
    loads.push_back({one.session_id(), std::llround(static_cast<double>(added) / taken.count()),
                     one.watches(), one.requests()});
  }
  activity.clear_sessions();
  return MemberLoad{std::move(loads), std::move(activity)};
}

// The busiest first.
std::vector<SessionLoad> SampleMembers(const Connection& connection, const Examination& examination,
                                       std::vector<v1::GetActivityResponse>* activities,
                                       Report* report) {
  std::map<int64_t, SessionLoad> sums;
  for (auto& [id, answer] : AskEachMember(connection, examination, SampleMember)) {
    const absl::StatusOr<MemberLoad> loads = answer.get();
    if (!loads.ok()) {
      report->unchecked.push_back(
          {{kSessionsCheck}, {id}, absl::StrCat(loads.status().message()), kRunAgainLater, false});
      continue;
    }
    activities->push_back(loads->activity);
    for (const SessionLoad& load : loads->sessions) {
      SessionLoad& sum = sums[load.id];
      sum = {load.id, sum.requests_per_second + load.requests_per_second,
             sum.watches + load.watches, sum.requests + load.requests};
    }
  }
  std::vector<SessionLoad> all;
  all.reserve(sums.size());
  for (const auto& sum : sums) all.push_back(sum.second);
  std::stable_sort(all.begin(), all.end(), [](const SessionLoad& a, const SessionLoad& b) {
    return std::tie(a.requests_per_second, a.watches, a.requests) >
           std::tie(b.requests_per_second, b.watches, b.requests);
  });
  return all;
}

void AddSessionRow(const SessionLoad& load, const v1::SessionDetails& client, Listing* listing) {
  listing->table.Add({absl::StrCat(load.id), absl::StrCat(load.requests_per_second),
                      absl::StrCat(load.requests), absl::StrCat(load.watches),
                      absl::StrCat(client.ephemerals_count()), client.address(),
                      ShortText(client.name()), ShortText(ShownIdentities(client.identities()))});
  listing->rows.push_back({{"id", load.id},
                           {"requests_per_second", load.requests_per_second},
                           {"requests", load.requests},
                           {"watches", load.watches},
                           {"ephemerals", client.ephemerals_count()},
                           {"address", client.address()},
                           {"name", client.name()},
                           {"identities", IdentityTexts(client.identities())}});
}

Listing ListingOf(const LoadRanking& ranking) {
  Listing listing = {ranking.key, ranking.title,
                     Table({{"REQUESTS", true}, {"BYTES", true}, {ranking.column}}),
                     ranking.ToJson()};
  for (const v1::Load& load : ranking.loads) {
    listing.table.Add(
        {absl::StrCat(load.requests()), SizeText(load.bytes()), ShortText(load.name())});
  }
  return listing;
}

}  // namespace

void ListSessions(Connection* connection, const Examination& examination, size_t count,
                  Report* report) {
  if (examination.members.empty() || examination.has_only_public_status) {
    Unchecked& gap = report->unchecked.emplace_back(WithoutMembers(examination));
    gap.checks = {kSessionsCheck};
    gap.affects_status = false;
    return;
  }
  std::vector<v1::GetActivityResponse> activities;
  std::vector<SessionLoad> loads = SampleMembers(*connection, examination, &activities, report);
  loads.resize(std::min(loads.size(), count));
  Listing listing = {"sessions", "Busiest sessions",
                     Table({{"SESSION", true},
                            {"REQUESTS/S", true},
                            {"REQUESTS", true},
                            {"WATCHES", true},
                            {"EPHEMERALS", true},
                            {"ADDRESS"},
                            {"NAME"},
                            {"IDENTITIES"}}),
                     Json::array()};
  bool answers = true;
  for (const SessionLoad& load : loads) {
    v1::GetSessionRequest request;
    request.set_session_id(load.id);
    // The row is shown even if the session's details cannot be read, as when it has just ended.
    v1::GetSessionResponse found;
    answers = answers && !absl::IsUnavailable(connection->Call(
                             CallKind::kRead, &Inspection::GetSession, request, &found));
    AddSessionRow(load, found.session(), &listing);
  }
  report->listings.push_back(std::move(listing));
  for (const LoadRanking& ranking : RankLoads(activities, count))
    report->listings.push_back(ListingOf(ranking));
}

}  // namespace pando::cli::doctor
