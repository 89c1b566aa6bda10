#include "sim/successions/sim_command.h"

#include <chrono>
#include <utility>
#include <variant>

#include "absl/strings/str_cat.h"
#include "api/translate_cluster.h"
#include "base/overloaded.h"
#include "codec/membership.h"
#include "codec/record.h"
#include "sim/testing/calls.h"

namespace pando::sim {
namespace {

constexpr std::chrono::milliseconds kCommandTimeout(10'000);
constexpr std::chrono::milliseconds kStageTimeMax(20'000);
constexpr std::chrono::milliseconds kAnswerTime(20);
constexpr std::chrono::milliseconds kPollPause(80);

// A simulated server has one address for its peers and its clients.
cli::Survey::Answer AnswerOf(const SimServer& server, const model::Reply& reply) {
  cli::Survey::Answer answer{
      .address = AddressOfHost(server.host()), .is_endpoint = true, .status = {}};
  api::ToProto(reply, &answer.status);
  v1::ResponseHeader& header = *answer.status.mutable_header();
  header.set_server_id(static_cast<int64_t>(server.id().value()));
  header.set_cluster_id(std::get<model::EnsembleStatus>(reply.result).cluster.value());
  header.set_revision(static_cast<int64_t>(reply.revision.value()));
  for (v1::MemberStatus& row : *answer.status.mutable_members())
    row.mutable_addresses()->set_client(row.addresses().peer());
  for (v1::Member& row : *answer.status.mutable_server()->mutable_known_servers())
    row.mutable_addresses()->set_client(row.addresses().peer());
  return answer;
}

model::Membership MembersIn(const SimServer::Image& backup) {
  const auto& records = backup.stored().records;
  const auto found = records.find(codec::ScalarKey(codec::kMembershipScalar));
  model::Membership members;
  if (found != records.end()) CHECK(codec::DecodeMembership(found->second, &members));
  return members;
}

template <class Body, class Proto>
io::Request Translated(const Proto& proto) {
  Body body;
  CHECK(api::FromProto(proto, &body).ok());
  return {.body = std::move(body)};
}

io::Request RequestOf(const cli::ServerCall& call) {
  return std::visit(
      base::Overloaded{
          [](const v1::RestoreRequest& in) { return Translated<io::Restore>(in); },
          [](const v1::RecoverQuorumRequest& in) { return Translated<io::RecoverQuorum>(in); },
          [](const v1::FollowSuccessorRequest& in) { return Translated<io::FollowSuccessor>(in); },
          [](const v1::FinishSuccessorRequest& in) { return Translated<io::FinishSuccessor>(in); },
      },
      call.request);
}

}  // namespace

std::shared_ptr<SimCommand> SimCommand::Start(Schedule* schedule, Options options) {
  const std::shared_ptr<SimCommand> command(new SimCommand(schedule, std::move(options)));
  command->deadline_ = schedule->now() + kStageTimeMax;
  command->TakeSurvey([self = command.get()](const cli::Survey& survey) { self->Plan(survey); });
  return command;
}

void SimCommand::Interrupt() { End(absl::CancelledError("the command was interrupted")); }

void SimCommand::End(absl::StatusOr<uint64_t> result) {
  if (result_) return;
  if (options_.trace) options_.trace("the command ends: " + result.status().ToString());
  result_ = std::move(result);
  ended_at_ = schedule_->now();
}

void SimCommand::Later(base::Duration delay, std::function<void()> action) {
  schedule_->After(delay, [self = shared_from_this(), action = std::move(action)] {
    if (!self->result_) action();
  });
}

void SimCommand::TakeSurvey(std::function<void(const cli::Survey&)> then) {
  const auto survey = std::make_shared<cli::Survey>();
  for (SimServer* const server : options_.reachable()) {
    std::make_shared<Calls>(server)->Send(
        {.deadline = schedule_->now() + kCommandTimeout, .body = io::GetStatus{}}, {},
        [survey, server](const model::Reply& reply) {
          if (!reply.ok()) return;
          survey->answers.push_back(AnswerOf(*server, reply));
          if (survey->cluster == 0) survey->cluster = survey->answers.back().cluster();
        });
  }
  Later(kAnswerTime, [survey, then = std::move(then)] { then(*survey); });
}

void SimCommand::Plan(const cli::Survey& survey) {
  if (!cli::CheckNoUnfinishedSuccessor(survey).ok() && schedule_->now() < deadline_) {
    return Later(kPollPause * 5, [this] { TakeSurvey([this](const auto& next) { Plan(next); }); });
  }
  if (options_.backup) {
    std::vector<std::string> endpoints;
    endpoints.reserve(survey.answers.size());
    for (const cli::Survey::Answer& answer : survey.answers) endpoints.push_back(answer.address);
    const absl::StatusOr<cli::RestorePlan> plan =
        PlanRestore(survey, endpoints, options_.lost, MembersIn(*options_.backup));
    if (!plan.ok()) return End(plan.status());
    steps_.emplace(*plan, /*upload=*/1, /*above=*/0, kCommandTimeout);
  } else {
    const absl::StatusOr<cli::RecoveryPlan> plan = PlanRecovery(survey, options_.lost);
    if (!plan.ok()) return End(plan.status());
    steps_.emplace(*plan, kCommandTimeout);
  }
  deadline_ = schedule_->now() + kStageTimeMax;
  if (steps_->order()) {
    Send(*steps_->order(), [this](const absl::Status& status) {
      if (!status.ok()) End(status);
    });
  }
  Later(kPollPause, [this] { Poll(); });
}

void SimCommand::Poll() {
  if (schedule_->now() >= deadline_) return End(steps_->TimeoutError(kStageTimeMax));
  TakeSurvey([this](const cli::Survey& survey) {
    cli::ServerStatuses statuses;
    for (const cli::Survey::Answer& answer : survey.answers) {
      const auto planned = steps_->servers().find(answer.id());
      if (planned != steps_->servers().end() && planned->second.address == answer.address)
        statuses[answer.id()] = answer.status;
    }
    const cli::SuccessionSteps::Stage before = steps_->stage();
    std::vector<cli::ServerCall> calls = steps_->Next(statuses, schedule_->now());
    if (steps_->stage() != before || steps_->waits_for_leases())
      deadline_ = schedule_->now() + kStageTimeMax;
    SendAll(std::move(calls));
  });
}

void SimCommand::SendAll(std::vector<cli::ServerCall> calls) {
  if (calls.empty()) {
    return steps_->result() ? End(*steps_->result()) : Later(kPollPause, [this] { Poll(); });
  }
  Send(calls.front(), [this, call = calls.front()](const absl::Status& status) {
    steps_->OnResponse(call, status);
  });
  calls.erase(calls.begin());
  Later(kAnswerTime / 2, [this, calls = std::move(calls)] { SendAll(calls); });
}

void SimCommand::Send(const cli::ServerCall& call,
                      const std::function<void(const absl::Status&)>& on_reply) {
  if (options_.before_call) options_.before_call(this, calls_);
  if (result_) return;
  const bool is_order = calls_++ == 0 && steps_->order();
  for (SimServer* const server : options_.reachable()) {
    if (AddressOfHost(server->host()) != steps_->servers().at(call.server).address) continue;
    if (options_.trace) {
      options_.trace(absl::StrCat(
          "the command sends ",
          std::visit([](const auto& one) { return absl::StrCat(one.GetTypeName()); }, call.request),
          " to server ", call.server));
    }
    if (is_order && options_.backup) server->Upload(*options_.backup);
    if (is_order) first_ = server;
    has_taken_effect_ = has_taken_effect_ || !is_order;
    io::Request request = RequestOf(call);
    request.deadline = schedule_->now() + kCommandTimeout;
    std::make_shared<Calls>(server)->Send(
        std::move(request), {}, [self = shared_from_this(), on_reply](const model::Reply& reply) {
          on_reply(reply.ok() ? absl::OkStatus() : absl::InvalidArgumentError(reply.error.detail));
        });
    return;
  }
  on_reply(absl::UnavailableError("the server does not answer"));
}

}  // namespace pando::sim
