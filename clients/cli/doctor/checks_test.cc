// Tests the thresholds of the checks. tests/e2e/monitoring and tests/doctor cause each finding on
// real servers.
#include "cli/doctor/checks.h"

#include <cstdint>
#include <random>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "cli/doctor/wording.h"
#include "cli/process/exit_code.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace pando::cli::doctor {
namespace {

constexpr int64_t kWeekMs = int64_t{7} * 24 * 3'600 * 1'000;

Examination Healthy(int voters = 3) {
  Examination all;
  all.cluster = 1;
  all.leader = 1;
  all.administrator = true;
  all.time_ms = 1'000'000;
  for (int id = 1; id <= voters; ++id) {
    MemberState& member = all.members.emplace_back();
    member.id = id;
    member.votes = member.heard = true;
    ServerDiagnostics& says = all.servers.emplace_back().says;
    says.id = id;
    says.disk_free_bytes = says.disk_warning_bytes = int64_t{1} << 30;
    says.tree_bytes_max = 1'000;
    says.memory_bytes = 2'000;
    says.open_files_max = 100;
    says.backup = {.last_ms = all.time_ms, .max_age_ms = kWeekMs};
  }
  return all;
}

Report ReportOf(const Examination& examination) {
  const std::vector<std::string> names = CheckNames();
  return RunChecks(examination, {names.begin(), names.end()});
}

// Returns the findings as "code@servers code@servers".
std::string Codes(const Examination& examination) {
  std::vector<std::string> codes;
  for (const Finding& finding : ReportOf(examination).findings) {
    codes.push_back(absl::StrCat(finding.code, "@", absl::StrJoin(finding.servers, ",")));
  }
  return absl::StrJoin(codes, " ");
}

void Stop(Examination* examination, size_t id) {
  examination->members[id - 1].heard = false;
  examination->members[id - 1].silence = "silent";
}

TEST(DoctorChecks, TheNewestBackupThatAnyServerKnowsOfCounts) {
  Examination all = Healthy();
  all.servers[0].says.backup.last_ms = 0;
  all.servers[2].says.backup.last_ms = 1;
  all.time_ms += kWeekMs;
  EXPECT_EQ(Codes(all), "");
  ++all.time_ms;
  EXPECT_EQ(Codes(all), "backup-overdue@");
}

TEST(DoctorChecks, NoMachineOrZoneMayHaveHalfOfTheVoters) {
  // Each letter is the place of one voter, and a blank is a place that is not known.
  const auto placed = [](std::string ServerDiagnostics::* place, const std::string& letters) {
    Examination all = Healthy(static_cast<int>(letters.size()));
    for (size_t i = 0; i < letters.size(); ++i)
      all.servers[i].says.*place = letters[i] == ' ' ? "" : letters.substr(i, 1);
    return all;
  };
  const auto machine = &ServerDiagnostics::machine;
  const auto zone = &ServerDiagnostics::zone;
  EXPECT_EQ(Codes(placed(machine, "abc")), "");
  EXPECT_EQ(Codes(placed(machine, "a  ")), "");
  EXPECT_EQ(Codes(placed(machine, "aabbc")), "");
  EXPECT_EQ(Codes(placed(machine, "aba")), "majority-on-one-machine@1,3");
  EXPECT_EQ(Codes(placed(zone, "abbbc")), "majority-in-one-zone@2,3,4");
  EXPECT_THAT(Codes(placed(zone, "aabc")), testing::HasSubstr("majority-in-one-zone@1,2"));
  EXPECT_TRUE(CheckPlacement(placed(machine, "a")).empty());
  EXPECT_EQ(CheckPlacement(placed(zone, "aab")).at(0).severity, Severity::kWarning);
  EXPECT_EQ(CheckPlacement(placed(zone, "aaa")).at(0).severity, Severity::kNote);

  Examination with_learner = placed(machine, "abca");
  with_learner.members[3].votes = false;
  EXPECT_EQ(Codes(with_learner), "");
}

TEST(DoctorChecks, EachBoundPassesAndOneBeyondDoesNot) {
  const struct {
    int64_t ServerDiagnostics::* field;
    int64_t bound;
    int64_t beyond;
    const char* at_bound;
    const char* found;
  } cases[] = {
      {&ServerDiagnostics::disk_free_bytes, 1 << 30, -1, "", "disk-nearly-full@2"},
      {&ServerDiagnostics::disk_free_bytes, 1, -1, "disk-nearly-full@2", "disk-full@2"},
      {&ServerDiagnostics::disk_warning_bytes, 1 << 30, 1, "", "disk-nearly-full@2"},
      {&ServerDiagnostics::tree_bytes, 800, 1, "", "tree-nearly-full@2"},
      {&ServerDiagnostics::tree_bytes, 980, 1, "tree-nearly-full@2", "tree-full@2"},
      {&ServerDiagnostics::resident_bytes, 1'700, 1, "", "memory-low@2"},
      {&ServerDiagnostics::memory_bytes, 2'000, -1, "", "tree-limit-too-high@2"},
      {&ServerDiagnostics::open_files, 80, 1, "", "files-low@2"},
      {&ServerDiagnostics::disk_wait_ms, 1'000, 1, "", "disk-stalled@2"},
  };
  for (const auto& one : cases) {
    Examination examination = Healthy();
    int64_t& value = examination.servers[1].says.*one.field;
    value = one.bound;
    EXPECT_EQ(Codes(examination), one.at_bound);
    value += one.beyond;
    EXPECT_EQ(Codes(examination), one.found);
  }
}

TEST(DoctorChecks, AFewSlowSyncsAreNoSlowDisk) {
  const auto codes = [](int64_t slow, int64_t all) {
    Examination examination = Healthy();
    examination.servers[0].says.slow_syncs = slow;
    examination.servers[0].says.syncs = all;
    return Codes(examination);
  };
  EXPECT_EQ(codes(2, 2), "");
  EXPECT_EQ(codes(3, 300), "");
  EXPECT_EQ(codes(3, 299), "disk-slow@1");
}

TEST(DoctorChecks, CertificatesNeedAWeek) {
  const auto codes = [](int64_t left_ms) {
    Examination examination = Healthy();
    for (ServerState& server : examination.servers) {
      server.says.certificates = {{"tls-cert", examination.time_ms + left_ms}};
    }
    return Codes(examination);
  };
  EXPECT_EQ(codes(kWeekMs), "");
  EXPECT_EQ(codes(kWeekMs - 1), "certificate-expires@1,2,3");
  EXPECT_EQ(codes(-1), "certificate-expired@1,2,3");
}

TEST(DoctorChecks, TheClockThatDiffersFromMostIsBlamed) {
  const auto codes = [](const std::vector<int64_t>& ahead_ms, int64_t error_ms = 0) {
    Examination examination = Healthy();
    examination.servers.resize(ahead_ms.size());
    for (size_t i = 0; i < ahead_ms.size(); ++i) {
      examination.servers[i].clock_ahead_ms = ahead_ms[i];
      examination.servers[i].clock_error_ms = error_ms;
    }
    return Codes(examination);
  };
  EXPECT_EQ(codes({0, 1'000, 0}), "");
  EXPECT_EQ(codes({0, 1'001, 0}), "clock-skew@2");
  EXPECT_EQ(codes({0, 0, -1'001}), "clock-skew@3");
  EXPECT_EQ(codes({1'500}, 500), "");
  EXPECT_EQ(codes({5'000}), "clock-skew@1");
  EXPECT_EQ(codes({5'000, 5'000, 5'000}), "own-clock-skew@");
}

TEST(DoctorChecks, SpareVotersAreThoseBeyondAMajority) {
  Examination five = Healthy(5);
  Stop(&five, 5);
  EXPECT_EQ(Codes(five), "member-down@5");
  Stop(&five, 4);
  EXPECT_EQ(Codes(five), "no-spare-voter@ member-down@4 member-down@5");
  five.members[3].votes = five.members[4].votes = false;
  EXPECT_EQ(Codes(five), "member-down@4 member-down@5");
}

TEST(DoctorChecks, AVoterThatIsHeardButNotHealthyIsNoSpare) {
  Examination examination = Healthy();
  examination.members[1].health = v1::MEMBER_HEALTH_SLOW_DISK;
  EXPECT_EQ(Codes(examination), "no-spare-voter@ member-unhealthy@2 disk-stalled@2");
}

TEST(DoctorChecks, ALearnerThatAwaitsItsVoteIsNoSpare) {
  Examination examination = Healthy();
  examination.members[2].votes = false;
  examination.members[2].becomes_voter = true;
  examination.servers[2].says.rejoining = true;
  EXPECT_EQ(Codes(examination), "no-spare-voter@ repair-unfinished@3");
}

TEST(DoctorChecks, DamageIsReportedForADayAndUntilItIsRepaired) {
  Examination examination = Healthy();
  ServerDiagnostics& says = examination.servers[0].says;
  says.last_damage_seconds_ago = 86'399;
  EXPECT_EQ(Codes(examination), "damage-found@1");
  says.last_damage_seconds_ago = 86'400;
  EXPECT_EQ(Codes(examination), "");
  says.set_aside = true;
  EXPECT_EQ(Codes(examination), "repair-unfinished@1");
}

TEST(DoctorChecks, AVoterOnAReplacedDirectoryIsNotAskedToMountItsVolume) {
  Examination examination = Healthy(2);
  examination.leader = 0;
  examination.survey.cluster = examination.cluster;
  for (const int64_t id : {1, 2}) {
    v1::StatusResponse& status = examination.survey.answers.emplace_back().status;
    status.mutable_header()->set_cluster_id(examination.cluster);
    status.mutable_header()->set_server_id(id);
    status.add_members()->set_id(1);
    status.add_members()->set_id(2);
    status.mutable_members(1)->set_lost_data(id == 1);
  }
  EXPECT_THAT(ReportOf(examination).findings.at(0).advice,
              testing::HasSubstr("replaced the data directory of server 2"));
}

TEST(DoctorChecks, ARejoinIsReportedForADay) {
  Examination examination = Healthy();
  v1::MemberStatus* row = examination.survey.answers.emplace_back().status.add_members();
  examination.survey.cluster = examination.cluster;
  examination.survey.answers[0].status.mutable_header()->set_cluster_id(examination.cluster);
  examination.survey.answers[0].status.mutable_server()->set_configured_cluster_id(
      examination.cluster);
  row->set_id(2);
  row->set_rejoined_ago_ms(86'399'999);
  EXPECT_EQ(Codes(examination), "member-rejoined@2");
  row->set_rejoined_ago_ms(86'400'000);
  EXPECT_EQ(Codes(examination), "");
}

TEST(DoctorReport, TheExitStatusIsThatOfTheWorstResult) {
  Examination examination = Healthy(1);
  const auto status = [&] { return ExitCodeOf(Verdict(ReportOf(examination))); };
  EXPECT_EQ(Codes(examination), "too-few-voters@");
  EXPECT_EQ(status(), 0);
  examination.missing.push_back({0, "a:1", absl::UnavailableError("no")});
  EXPECT_EQ(status(), 3);
  examination.servers[0].says.open_files = 99;
  EXPECT_EQ(status(), 4);
  examination.leader = 0;
  EXPECT_EQ(status(), 5);
}

TEST(DoctorReport, TextFromAServerCannotControlTheTerminal) {
  Examination examination = Healthy();
  examination.servers[0].says.not_serving = "a\x1b[2J\n\tb\xff";
  for (const Format format : {Format::kTable, Format::kJson, Format::kRaw}) {
    const std::string text = ReportText(ReportOf(examination), format);
    EXPECT_THAT(text, testing::HasSubstr("[2J\\n\\tb"));
    EXPECT_EQ(text.find_first_of("\x1b\xff"), std::string::npos);
  }
}

TEST(DoctorWording, IsAboveAgreesWithExactArithmetic) {
  std::mt19937_64 random(27);
  for (int i = 0; i < 10'000; ++i) {
    const auto limit = static_cast<int64_t>(random() % 1'000 + 1);
    const auto used = static_cast<int64_t>(random() % 1'000);
    const auto percent = static_cast<int64_t>(random() % 101);
    ASSERT_EQ(IsAbove(used, percent, limit), used * 100 > percent * limit) << i;
  }
  EXPECT_TRUE(IsAbove(INT64_MAX, 98, INT64_MAX));
  EXPECT_FALSE(IsAbove(1, 80, 0));
}

TEST(DoctorDiagnostics, SaysWhatIsWrongWithAnAnswer) {
  for (const auto& [status, body, error] : std::vector<std::tuple<int, std::string, std::string>>{
           {404, "", "no /diagnostics"},
           {503, "{}", "status '503'"},
           {200, "{\"id\":", "not a JSON object"},
           {200, std::string(100'000, '['), "not a JSON object"},
           {200, "{\"id\":-1}", "no valid 'id'"},
           {200, "{\"id\":1,\"cluster_id\":7}", "no valid 'cluster_id'"}}) {
    EXPECT_THAT(absl::StrCat(ParseDiagnostics(status, body).status().message()),
                testing::HasSubstr(error));
  }
}

}  // namespace
}  // namespace pando::cli::doctor
