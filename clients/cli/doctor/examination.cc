#include "cli/doctor/examination.h"

#include <algorithm>
#include <functional>
#include <future>
#include <optional>
#include <set>
#include <thread>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/host_name.h"
#include "base/host_port.h"
#include "base/status.h"
#include "base/text.h"
#include "cli/certs/authority.h"
#include "cli/connection/diagnosis.h"
#include "cli/doctor/http_get.h"
#include "cli/doctor/wording.h"
#include "cli/ensemble/ensemble_status.h"
#include "cli/output/output.h"
#include "cli/subtree/reads.h"
#include "model/admin_records.h"

namespace pando::cli::doctor {
namespace {

using std::chrono::milliseconds;

constexpr milliseconds kCatchUpPause{50};
constexpr milliseconds kDiagnosisTime{300};

int64_t MillisecondsSince1970(std::chrono::system_clock::time_point time) {
  return std::chrono::duration_cast<milliseconds>(time.time_since_epoch()).count();
}

// Says why a member does not answer. The Connection's own error is not used, because it advises on
// --endpoints, and this address comes from the list of members.
Obstacle WhySilent(const ConnectionOptions& options, const absl::Status& error) {
  if (!absl::IsUnavailable(error)) return {.text = absl::StrCat(error.message())};
  const std::string& address = options.endpoints.front();
  const absl::StatusOr<tls::Material> material = LoadTlsFiles(options.tls);
  if (!material.ok()) return {.text = absl::StrCat(material.status().message())};
  Obstacle obstacle =
      Diagnose(address, options.tls, *material, Connection::Clock::now() + kDiagnosisTime);
  if (obstacle.kind != Obstacle::Kind::kNone) return obstacle;
  return {.text =
              absl::StrCat(address, " does not answer within ", SpanText(options.timeout.count()))};
}

// Returns true if `member` and `examined` are on different machines, and both listen for gRPC
// clients only on loopback. Servers are set up like that after a move from ZooKeeper.
bool IsLocalElsewhere(const v1::MemberStatus& member, const v1::MemberStatus& examined) {
  const std::string& peer = member.addresses().peer();
  return IsOnLoopback(member.addresses().client()) && IsOnLoopback(examined.addresses().client()) &&
         !IsOnLoopback(peer) &&
         !base::SameHost(base::SplitHostPort(peer).host,
                         base::SplitHostPort(examined.addresses().peer()).host);
}

// Returns the options for reads that take the server's state as it is.
ConnectionOptions ForAnyState(ConnectionOptions options, milliseconds timeout) {
  options.timeout = timeout;
  options.stale = true;
  options.min_revision = 0;
  options.warn_of_stale_reads = false;
  return options;
}

bool IsAdoptedAfterMove(const Connection& connection, const Examination& examination) {
  const auto is_moved = [](const ServerState& server) { return server.says.replaces_zookeeper; };
  if (std::ranges::none_of(examination.servers, is_moved)) return false;
  Connection reader(ForAnyState(connection.options(), examination.member_time));
  return NodeExists(&reader, std::string(model::kSetupPath)).value_or(false);
}

// Returns true if the server has shown its status to a caller who is no administrator.
bool HasOnlyPublicStatus(ConnectionOptions options, milliseconds timeout) {
  Connection connection(ForAnyState(std::move(options), timeout));
  const absl::StatusOr<Caller> caller = FetchCaller(&connection);
  return caller.ok() ? !caller->administrator : connection.refusal().reason == "UNAUTHENTICATED";
}

struct MemberAnswer {
  MemberState state;
  std::optional<v1::StatusResponse> view;
};

// Asks a member for its status until it has applied `committed`, or its time is up. Comparing
// revisions at a single moment would say little: under load, a healthy member can be thousands of
// revisions behind for a few milliseconds.
MemberAnswer AskMember(const ConnectionOptions& options, const v1::MemberStatus& row,
                       int64_t committed, const Survey& survey) {
  MemberAnswer answer;
  MemberState& state = answer.state;
  state.id = row.id();
  state.address = row.addresses().client();
  if (state.address.empty()) {
    state.silence = "it has never told the ensemble its address for clients";
    return answer;
  }
  for (const Survey::Answer& found : survey.answers) {
    if (found.address != state.address || found.id() != state.id) continue;
    if (found.cluster() != 0 || survey.cluster == 0) continue;
    state.runs_empty = true;
    state.silence = "it runs without the ensemble's data";
    return answer;
  }
  Connection connection(options);
  const auto deadline = Connection::Clock::now() + options.timeout;
  for (;; std::this_thread::sleep_for(kCatchUpPause)) {
    v1::StatusResponse view;
    if (const absl::Status asked = AskStatus(&connection, &view); !asked.ok()) {
      const std::string& reason = connection.refusal().reason;
      state.refused = reason == "PERMISSION_DENIED" || reason == "UNAUTHENTICATED";
      if (state.refused) return answer;
      const Obstacle obstacle = WhySilent(options, asked);
      state.silence = obstacle.text;
      state.waits_for_takeover = obstacle.waits_for_takeover;
      return answer;
    }
    if (view.header().server_id() != state.id) {
      state.silence =
          absl::StrCat("server ", view.header().server_id(), " answers at ", state.address);
      return answer;
    }
    const v1::MemberStatus& own = RowOf(view, state.id);
    state.version = own.version();
    state.behind = std::max<int64_t>(committed - own.applied_revision(), 0);
    answer.view = std::move(view);
    if (state.behind == 0 || Connection::Clock::now() >= deadline) return answer;
  }
}

std::vector<MemberAnswer> AskMembers(const Connection& connection, const v1::StatusResponse& first,
                                     const Survey& survey) {
  int64_t committed = 0;
  for (const v1::MemberStatus& row : first.members()) {
    committed = std::max(committed, row.applied_revision());
  }
  std::vector<std::future<MemberAnswer>> asked;
  asked.reserve(static_cast<size_t>(first.members_size()));
  for (const v1::MemberStatus& row : first.members()) {
    asked.push_back(std::async(std::launch::async, AskMember,
                               OptionsForMember(connection, row.addresses().client()), row,
                               committed, std::cref(survey)));
  }
  std::vector<MemberAnswer> answers;
  answers.reserve(asked.size());
  for (std::future<MemberAnswer>& one : asked) answers.push_back(one.get());
  return answers;
}

// Returns the leader's view of the ensemble, or else the newest view. The view is fetched again,
// because the first answers may still show a member as reachable that has just failed.
v1::StatusResponse BestView(Connection* connection, const v1::StatusResponse& first,
                            const std::vector<MemberAnswer>& answers) {
  const MemberAnswer* best = nullptr;
  for (const MemberAnswer& answer : answers) {
    if (answer.view && (best == nullptr || IsMoreRecent(*answer.view, *best->view))) best = &answer;
  }
  v1::StatusResponse fresh;
  if (best == nullptr) return AskStatus(connection, &fresh).ok() ? fresh : first;
  Connection to_best(OptionsForMember(*connection, best->state.address));
  return AskStatus(&to_best, &fresh).ok() ? fresh : *best->view;
}

void AddMembers(Connection* connection, const v1::StatusResponse& first, Examination* examination) {
  const absl::StatusOr<v1::ListMembersResponse> members = FetchKnownMembers(connection);
  examination->machine_versions = members.status();
  const v1::ListMembersResponse listed = members.value_or(v1::ListMembersResponse());
  std::vector<MemberAnswer> answers = AskMembers(*connection, first, examination->survey);
  const v1::StatusResponse view = BestView(connection, first, answers);
  examination->leader = view.leader_id();
  for (MemberAnswer& answer : answers) {
    MemberState& state = answer.state;
    const v1::MemberStatus& row = RowOf(view, state.id);
    if (row.id() == 0) continue;  // it has been removed meanwhile
    state.votes = row.role() != v1::SERVER_ROLE_LEARNER;
    state.health = row.health();
    state.heard = row.health() == v1::MEMBER_HEALTH_UNSPECIFIED
                      ? row.reachable()
                      : row.health() != v1::MEMBER_HEALTH_UNREACHABLE;
    state.is_local_elsewhere = state.heard && !state.silence.empty() && !state.runs_empty &&
                               IsLocalElsewhere(row, RowOf(view, first.header().server_id()));
    if (state.version.empty()) state.version = row.version();
    for (const v1::Member& member : listed.members()) {
      if (member.id() != state.id) continue;
      state.machine_version = member.machine_version_max();
      state.becomes_voter = member.becomes_voter();
    }
    examination->members.push_back(std::move(state));
  }
}

void AddDescriptions(const Connection& connection, Examination* examination) {
  auto answers = AskEachMember(connection, *examination, AskDescription);
  for (const MemberState& member : examination->members) {
    const absl::StatusOr<v1::DescribeServerResponse> answer = answers[member.id].get();
    if (answer.ok()) {
      examination->descriptions[member.id] = *answer;
    } else if (member.silence.empty()) {
      examination->undescribed[member.id] = answer.status();
    }
  }
}

// `id` is 0 if any member may answer.
absl::StatusOr<ServerState> AskHttpPort(const ConnectionOptions& options, int64_t id) {
  const std::string& address = options.endpoints.front();
  if (address.empty()) return absl::NotFoundError("it has never told the ensemble its address");
  const absl::StatusOr<HttpAnswer> answer =
      HttpGet(address, "/diagnostics", options.tls, options.timeout);
  if (!answer.ok()) return answer.status();
  absl::StatusOr<ServerDiagnostics> says = ParseDiagnostics(answer->status, answer->body);
  if (!says.ok()) return says.status();
  // The ids are checked because every server advertises 127.0.0.1:7402 by default, so another
  // server may have answered.
  if (says->cluster_id != ClusterIdText(options.cluster) && says->cluster_id != ClusterIdText(0)) {
    return absl::NotFoundError(
        absl::StrCat("a server of cluster ", base::Quoted(says->cluster_id), " answers there"));
  }
  if (id != 0 && says->id != id) {
    return absl::NotFoundError(absl::StrCat("server ", says->id, " answers there"));
  }
  const int64_t half_ms = std::chrono::ceil<milliseconds>(answer->round_trip / 2).count();
  const int64_t ahead_ms = says->time_ms - MillisecondsSince1970(answer->sent) - half_ms;
  return ServerState{*std::move(says), ahead_ms, half_ms + 1};
}

struct HttpQuestion {
  int64_t id = 0;
  std::string address;
  std::future<absl::StatusOr<ServerState>> answer;
};

void AddServers(std::vector<HttpQuestion> questions, Examination* examination) {
  std::set<int64_t> covered;
  for (HttpQuestion& question : questions) {
    absl::StatusOr<ServerState> state = question.answer.get();
    if (!state.ok()) {
      covered.insert(question.id);
      examination->missing.push_back({question.id, question.address, state.status()});
    } else if (covered.insert(state->says.id).second) {
      examination->servers.push_back(*std::move(state));
    }
  }
  for (const MemberState& member : examination->members) {
    if (covered.contains(member.id)) continue;
    examination->missing.push_back(
        {member.id, "", absl::NotFoundError("it answers at none of the addresses of --http")});
  }
  std::sort(examination->servers.begin(), examination->servers.end(),
            [](const ServerState& a, const ServerState& b) { return a.says.id < b.says.id; });
}

}  // namespace

ConnectionOptions OptionsForMember(const Connection& connection, const std::string& address) {
  ConnectionOptions options =
      connection.OptionsForMember(address, std::min(connection.options().timeout, kMemberTimeMax));
  options.min_revision = 0;
  options.stale = true;
  options.warn_of_stale_reads = false;
  return options;
}

ConnectionOptions OptionsForTree(Connection* connection, const Examination& examination) {
  ConnectionOptions options = connection->options();
  // Only an administrator is told whether there is a leader.
  const bool lacks_leader = examination.administrator && examination.leader == 0;
  options.stale = options.stale || lacks_leader || connection->IsServerStale();
  return options;
}

void ExamineTree(const Connection& connection, Examination* examination) {
  // A server without a leader may keep the reads waiting.
  if (examination->administrator && examination->leader == 0) {
    examination->tree = absl::UnavailableError("the ensemble has no leader");
    return;
  }
  Connection reader(connection.options());
  examination->tree = ReadTreeAccess(&reader);
}

std::vector<std::string> FindTakeoverWaits(const Connection& connection) {
  const ConnectionOptions& options = connection.options();
  const absl::StatusOr<tls::Material> material = LoadTlsFiles(options.tls);
  if (!material.ok()) return {};
  std::vector<std::string> states;
  for (const std::string& endpoint : options.endpoints) {
    const auto deadline = Connection::Clock::now() + std::min(options.timeout, kMemberTimeMax);
    const Obstacle obstacle = Diagnose(endpoint, options.tls, *material, deadline);
    if (obstacle.waits_for_takeover) states.push_back(obstacle.text);
  }
  return states;
}

absl::StatusOr<Examination> Examine(Connection* connection,
                                    const std::vector<std::string>& http_addresses,
                                    bool plain_http) {
  Examination examination;
  v1::StatusResponse first;
  const absl::Status asked = AskStatus(connection, &first);
  examination.administrator = asked.ok();
  if (!asked.ok()) {
    if (connection->refusal().reason != "PERMISSION_DENIED") return asked;
    // This call tells the connection the cluster id, which the refused Status did not.
    PANDO_RETURN_IF_ERROR(connection->ReadLocal(&v1::TreeService::Stub::WhoAmI).status());
  }
  examination.member_time = std::min(connection->options().timeout, kMemberTimeMax);
  if (asked.ok()) {
    examination.survey = TakeSurvey(*connection, first, examination.member_time);
    // If the first server has lost its data, the ensemble of another endpoint is examined.
    if (examination.survey.cluster != first.header().cluster_id()) {
      first = examination.survey.OfEnsemble().front()->status;
      connection->OnResponseHeader(first.header());
    }
  }
  examination.cluster = connection->cluster();
  examination.time_ms = MillisecondsSince1970(std::chrono::system_clock::now());
  examination.move_is_reversible = first.zookeeper_move().reversible();
  for (const v1::HighSequence& high : first.high_sequences()) {
    examination.high_sequences.push_back({high.path(), high.next_sequence()});
  }

  std::vector<HttpQuestion> questions;
  const auto ask = [&](int64_t id, const std::string& address) {
    ConnectionOptions options = OptionsForMember(*connection, address);
    if (plain_http) options.tls = {};
    questions.push_back({id, address, std::async(std::launch::async, AskHttpPort, options, id)});
  };
  for (const std::string& address : http_addresses) ask(0, address);
  if (http_addresses.empty()) {
    for (const v1::MemberStatus& row : first.members()) ask(row.id(), row.addresses().http());
  }
  if (first.members_size() > 0) AddMembers(connection, first, &examination);
  AddDescriptions(*connection, &examination);
  AddServers(std::move(questions), &examination);
  // This is not asked without a leader, because the call could then block.
  examination.has_only_public_status =
      examination.leader != 0 &&
      HasOnlyPublicStatus(connection->options(), examination.member_time);
  examination.is_adopted = IsAdoptedAfterMove(*connection, examination);
  return examination;
}

}  // namespace pando::cli::doctor
