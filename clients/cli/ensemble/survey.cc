#include "cli/ensemble/survey.h"

#include <algorithm>
#include <future>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include "base/status.h"
#include "cli/connection/cluster_id.h"
#include "cli/ensemble/ensemble_status.h"
#include "pando/client/internal/resolver.h"

namespace pando::cli {
namespace {

// Surveyor asks addresses in parallel, and collects their answers.
//
// Invariant: no address is asked twice.
class Surveyor {
 public:
  Surveyor(const Connection& connection, std::chrono::milliseconds time_max)
      : connection_(connection), time_max_(time_max) {}

  // A name with several addresses may stand for several servers, so each address is asked.
  void AskEndpoints() {
    const std::vector<std::string>& endpoints = connection_.options().endpoints;
    const TlsOptions& tls = connection_.options().tls;
    const client::Options lookup{.endpoints = endpoints};
    std::map<std::string, std::vector<std::string>> ips;
    for (const auto& address : client::internal::Resolver(lookup).Resolve()) {
      ips[address.endpoint].push_back(address.ip);
    }
    for (const std::string& endpoint : endpoints) {
      if (ips[endpoint].size() <= 1) {
        Ask({.address = endpoint, .is_endpoint = true, .status = {}});
        continue;
      }
      const std::string name = tls.on() ? ExpectedName(tls, endpoint) : "";
      for (const std::string& ip : ips[endpoint]) {
        Ask({.address = ip, .is_endpoint = true, .status = {}, .tls_server_name = name});
      }
    }
  }

  void AskMembersOf(const v1::StatusResponse& view) {
    for (const v1::MemberStatus& member : view.members()) {
      Ask({.address = member.addresses().client(), .status = {}});
    }
    for (const v1::Member& server : view.server().known_servers()) {
      if (server.id() != view.server().id())
        Ask({.address = server.addresses().client(), .status = {}});
    }
  }

  // Waits for the open questions, and appends their results in the order in which they were asked.
  void Collect(Survey* survey) {
    for (auto& [address, question] : std::exchange(questions_, {})) {
      if (auto answer = question.get()) {
        survey->answers.push_back(*std::move(answer));
      } else {
        survey->silent.push_back(address);
      }
    }
  }

 private:
  // Fills in the status of `answer`.
  void Ask(const Survey::Answer& answer) {
    if (answer.address.empty() || !asked_.insert(answer.address).second) return;
    ConnectionOptions options = OptionsForAnyServer(connection_, answer);
    options.timeout = time_max_;
    auto question = std::async(std::launch::async, [options, filled = answer]() mutable {
      return AskStatusAt(options, &filled.status).ok() ? std::optional(filled) : std::nullopt;
    });
    questions_.emplace_back(answer.address, std::move(question));
  }

  const Connection& connection_;
  const std::chrono::milliseconds time_max_;
  std::set<std::string> asked_;
  std::vector<std::pair<std::string, std::future<std::optional<Survey::Answer>>>> questions_;
};

}  // namespace

std::vector<const Survey::Answer*> Survey::OfEnsemble() const {
  std::vector<const Answer*> found;
  for (const Answer& answer : answers) {
    if (cluster == 0 || answer.cluster() == cluster) found.push_back(&answer);
  }
  return found;
}

Survey TakeSurvey(const Connection& connection, const v1::StatusResponse& first,
                  std::chrono::milliseconds time_max) {
  Surveyor surveyor(connection, time_max);
  surveyor.AskEndpoints();
  surveyor.AskMembersOf(first);
  Survey survey{.cluster = first.header().cluster_id(), .answers = {}};
  surveyor.Collect(&survey);
  // `first` is older than the other answers, so it is used only if its server gave no newer one.
  const bool has_answered_again =
      std::any_of(survey.answers.begin(), survey.answers.end(), [&](const Survey::Answer& answer) {
        return answer.is_endpoint && answer.cluster() == survey.cluster &&
               answer.id() == first.header().server_id();
      });
  if (!has_answered_again) survey.answers.insert(survey.answers.begin(), {"", true, first});
  for (const Survey::Answer& answer : survey.answers) {
    const bool is_meant =
        connection.cluster() == 0 || NameOneEnsemble(connection.cluster(), answer.cluster());
    if (survey.cluster == 0 && answer.is_endpoint && is_meant) survey.cluster = answer.cluster();
  }
  // The first server may have known no members, or not all of them.
  for (const Survey::Answer* answer : survey.OfEnsemble()) surveyor.AskMembersOf(answer->status);
  surveyor.Collect(&survey);
  return survey;
}

absl::StatusOr<Survey> TakeSurvey(Connection* connection, std::chrono::milliseconds time_max) {
  v1::StatusResponse first;
  PANDO_RETURN_IF_ERROR(AskStatus(connection, &first));
  return TakeSurvey(*connection, first, time_max);
}

ConnectionOptions OptionsForAnyServer(const Connection& connection, const Survey::Answer& server) {
  auto options = connection.OptionsForMember(server.address, connection.options().timeout);
  if (!server.tls_server_name.empty()) options.tls.server_name = server.tls_server_name;
  options.cluster = 0;
  options.is_cluster_typed = false;
  options.min_revision = 0;
  options.stale = true;
  options.root.clear();
  options.waits = false;
  options.warn_of_stale_reads = false;
  return options;
}

const v1::MemberStatus& RowOf(const v1::StatusResponse& response, int64_t id) {
  for (const v1::MemberStatus& row : response.members()) {
    if (row.id() == id) return row;
  }
  return v1::MemberStatus::default_instance();
}

}  // namespace pando::cli
