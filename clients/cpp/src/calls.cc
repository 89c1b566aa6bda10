// Also has the methods of Session that use the Pipeline.
#include "calls.h"

#include <algorithm>
#include <chrono>
#include <string_view>
#include <utility>

#include "core.h"
#include "errors.h"
#include "operation.h"
#include "pando/client/session.h"
#include "tries.h"

namespace pando::client {
namespace {

// The largest page of children that a server returns.
constexpr int kChildrenPageSize = 10'000;

// The fields of a method's request and response in the messages of a Pipeline.
template <class Request, class Response>
struct Method {
  Request* (v1::PipelineOperation::*request)();
  Response* (v1::PipelineResult::*response)();
  bool is_write;
};

constexpr Method<v1::CreateRequest, v1::CreateResponse> kCreate{
    &v1::PipelineOperation::mutable_create, &v1::PipelineResult::mutable_create, true};
constexpr Method<v1::GetRequest, v1::GetResponse> kGet{&v1::PipelineOperation::mutable_get,
                                                       &v1::PipelineResult::mutable_get, false};
constexpr Method<v1::SetRequest, v1::SetResponse> kSet{&v1::PipelineOperation::mutable_set,
                                                       &v1::PipelineResult::mutable_set, true};
constexpr Method<v1::DeleteRequest, v1::DeleteResponse> kDelete{
    &v1::PipelineOperation::mutable_delete_, &v1::PipelineResult::mutable_delete_, true};
constexpr Method<v1::ListRequest, v1::ListResponse> kList{&v1::PipelineOperation::mutable_list,
                                                          &v1::PipelineResult::mutable_list, false};
constexpr Method<v1::GetAclRequest, v1::GetAclResponse> kGetAcl{
    &v1::PipelineOperation::mutable_get_acl, &v1::PipelineResult::mutable_get_acl, false};
constexpr Method<v1::SetAclRequest, v1::SetAclResponse> kSetAcl{
    &v1::PipelineOperation::mutable_set_acl, &v1::PipelineResult::mutable_set_acl, true};
constexpr Method<v1::TransactRequest, v1::TransactResponse> kTransact{
    &v1::PipelineOperation::mutable_transact, &v1::PipelineResult::mutable_transact, true};
constexpr Method<v1::SyncRequest, v1::SyncResponse> kSync{&v1::PipelineOperation::mutable_sync,
                                                          &v1::PipelineResult::mutable_sync, false};

template <class Request, class Response>
void Ask(Core* core, const Method<Request, Response>& method, Request request,
         Callback<Response> done, const CallOptions& options) {
  auto operation = std::make_shared<Operation>();
  operation->is_write = method.is_write;
  if (!method.is_write) {
    operation->consistency =
        options.linearizable ? v1::CONSISTENCY_LINEARIZABLE : request.header().consistency();
  }
  operation->timeout = core->TimeoutOf(options.timeout);
  request.clear_header();
  *(operation->message.*method.request)() = std::move(request);
  operation->done = [done = std::move(done), response = method.response](
                        absl::StatusOr<v1::PipelineResult*> result,
                        const v1::ResponseHeader& header) mutable {
    if (!result.ok()) return done(result.status());
    if ((*result)->has_error()) return done(OperationFailure((*result)->error()));
    if ((*result)->transact().data_omitted()) return done(ResponseLost());
    Response answer = std::move(*((*result)->*response)());
    *answer.mutable_header() = header;
    done(std::move(answer));
  };
  core->Submit(std::move(operation));
}

void AddDefaultAcl(const Core& core, v1::CreateRequest* request) {
  if (request->acl().empty()) *request->mutable_acl() = core.default_acl();
}

void AddDefaultAcl(const Core& core, v1::TransactRequest* request) {
  for (auto* branch : {request->mutable_then_operations(), request->mutable_else_operations()}) {
    for (v1::TransactOperation& operation : *branch) {
      if (operation.has_create()) AddDefaultAcl(core, operation.mutable_create());
    }
  }
}

template <class Request, class Response>
void AskForProgram(Core* original, const Method<Request, Response>& method, Request request,
                   Callback<Response> done, const CallOptions& options) {
  StartForProgram(original, std::move(done), options,
                  [method, request = std::move(request)](Core* core, Callback<Response> deliver,
                                                         const CallOptions& left) mutable {
                    Ask(core, method, std::move(request), std::move(deliver), left);
                  });
}

// Returns true for a compare of the form that Held::Guard returns.
bool IsGuard(const v1::Compare& compare) {
  const std::string_view path = compare.path();
  return compare.subject() == v1::COMPARE_SUBJECT_CREATE_REVISION &&
         compare.relation() == v1::COMPARE_RELATION_EQUAL && compare.number() > 0 &&
         path.substr(path.rfind('/') + 1).starts_with("session-");
}

// Runs a transaction, and fails it with kCompareFailed if a guard is false and it has no else
// branch.
void AskGuarded(Core* core, v1::TransactRequest request, Callback<v1::TransactResponse> done,
                const CallOptions& options) {
  if (!request.else_operations().empty() || std::ranges::none_of(request.compares(), IsGuard)) {
    return Ask(core, kTransact, std::move(request), std::move(done), options);
  }
  v1::TransactRequest guards;
  for (const v1::Compare& compare : request.compares()) {
    if (IsGuard(compare)) *guards.add_compares() = compare;
  }
  const bool has_only_guards = guards.compares_size() == request.compares_size();
  Callback<v1::TransactResponse> answered =
      [core, has_only_guards, guards = std::move(guards), done = std::move(done),
       deadline = Loop::Clock::now() + core->TimeoutOf(options.timeout)](
          absl::StatusOr<v1::TransactResponse> response) mutable {
        if (!response.ok() || response->compared_true()) return done(std::move(response));
        if (has_only_guards) return done(CompareFailed());
        // The response does not say which compare was false. A guard never becomes true again, so
        // one that is true afterwards was true in the transaction.
        Callback<v1::TransactResponse> checked =
            [response = std::move(response),
             done = std::move(done)](const absl::StatusOr<v1::TransactResponse>& check) mutable {
              if (!check.ok()) return done(WithoutMetadata(check.status(), {"maybe_applied"}));
              if (!check->compared_true()) return done(CompareFailed());
              done(std::move(response));
            };
        const auto left =
            std::chrono::ceil<std::chrono::milliseconds>(deadline - Loop::Clock::now());
        Ask(core, kTransact, std::move(guards), std::move(checked), {.timeout = left});
      };
  Ask(core, kTransact, std::move(request), std::move(answered), options);
}

}  // namespace

void SubmitStat(Core* core, const std::string& path, Callback<v1::GetResponse> done,
                const CallOptions& options) {
  v1::GetRequest request;
  request.set_path(path);
  request.set_without_data(true);
  Ask(core, kGet, std::move(request), std::move(done), options);
}

void SubmitTransact(Core* core, v1::TransactRequest request, Callback<v1::TransactResponse> done,
                    const CallOptions& options) {
  AddDefaultAcl(*core, &request);
  Ask(core, kTransact, std::move(request), std::move(done), options);
}

void RunUnary(Core* core, std::shared_ptr<internal::UnaryCall> call, RepeatedCall::Done done,
              const CallOptions& options, ConvertFailure convert) {
  const auto kind = call->waits() ? RepeatedCall::Kind::kQueued : RepeatedCall::Kind::kPlain;
  const auto try_once = [call = std::move(call), linearizable = options.linearizable, convert](
                            Link* link, Loop::Clock::time_point deadline, Tried tried) {
    return TryUnary(call, linearizable, link, deadline, std::move(tried), convert);
  };
  core->Run(std::make_shared<RepeatedCall>(core->TimeoutOf(options.timeout), try_once,
                                           std::move(done), kind));
}

namespace {

std::shared_ptr<RepeatedCall> WatchCall(std::shared_ptr<Subscription> watch,
                                        std::chrono::milliseconds timeout,
                                        RepeatedCall::Done done) {
  const auto try_once = [watch = std::move(watch)](Link* link, Loop::Clock::time_point,
                                                   Tried tried) {
    return TryWatch(watch, link, std::move(tried));
  };
  return std::make_shared<RepeatedCall>(timeout, try_once, std::move(done));
}

}  // namespace

void StartWatch(Core* core, std::shared_ptr<Subscription> watch, std::chrono::milliseconds timeout,
                RepeatedCall::Done done) {
  core->Run(WatchCall(std::move(watch), timeout, std::move(done)));
}

void StartObjectWatch(Core* core, std::shared_ptr<Subscription> watch, RepeatedCall::Done done) {
  const auto call = WatchCall(std::move(watch), kTimeoutMax, std::move(done));
  call->EndIfOverloaded();
  core->Run(call);
}

// --- Asynchronous calls --------------------------------------------------------------------------

void Session::AsyncCreate(v1::CreateRequest request, Callback<v1::CreateResponse> done,
                          CallOptions options) {
  AddDefaultAcl(*core_, &request);
  AskForProgram(core_.get(), kCreate, std::move(request), std::move(done), options);
}

void Session::AsyncGet(v1::GetRequest request, Callback<v1::GetResponse> done,
                       CallOptions options) {
  AskForProgram(core_.get(), kGet, std::move(request), std::move(done), options);
}

void Session::AsyncSet(v1::SetRequest request, Callback<v1::SetResponse> done,
                       CallOptions options) {
  AskForProgram(core_.get(), kSet, std::move(request), std::move(done), options);
}

void Session::AsyncDelete(v1::DeleteRequest request, Callback<v1::DeleteResponse> done,
                          CallOptions options) {
  AskForProgram(core_.get(), kDelete, std::move(request), std::move(done), options);
}

void Session::AsyncList(v1::ListRequest request, Callback<v1::ListResponse> done,
                        CallOptions options) {
  AskForProgram(core_.get(), kList, std::move(request), std::move(done), options);
}

void Session::AsyncGetAcl(v1::GetAclRequest request, Callback<v1::GetAclResponse> done,
                          CallOptions options) {
  AskForProgram(core_.get(), kGetAcl, std::move(request), std::move(done), options);
}

void Session::AsyncSetAcl(v1::SetAclRequest request, Callback<v1::SetAclResponse> done,
                          CallOptions options) {
  AskForProgram(core_.get(), kSetAcl, std::move(request), std::move(done), options);
}

void Session::AsyncTransact(v1::TransactRequest request, Callback<v1::TransactResponse> done,
                            CallOptions options) {
  AddDefaultAcl(*core_, &request);
  StartForProgram(core_.get(), std::move(done), options,
                  [request = std::move(request)](Core* core, Callback<v1::TransactResponse> deliver,
                                                 const CallOptions& left) mutable {
                    AskGuarded(core, std::move(request), std::move(deliver), left);
                  });
}

void Session::AsyncSync(Callback<v1::SyncResponse> done, CallOptions options) {
  AskForProgram(core_.get(), kSync, v1::SyncRequest(), std::move(done), options);
}

// --- Blocking calls ------------------------------------------------------------------------------

absl::StatusOr<v1::CreateResponse> Session::Create(v1::CreateRequest request, CallOptions options) {
  return Await<v1::CreateResponse>(
      [&](auto done) { AsyncCreate(std::move(request), std::move(done), options); });
}

absl::StatusOr<v1::GetResponse> Session::Get(v1::GetRequest request, CallOptions options) {
  return Await<v1::GetResponse>(
      [&](auto done) { AsyncGet(std::move(request), std::move(done), options); });
}

absl::StatusOr<v1::SetResponse> Session::Set(v1::SetRequest request, CallOptions options) {
  return Await<v1::SetResponse>(
      [&](auto done) { AsyncSet(std::move(request), std::move(done), options); });
}

absl::StatusOr<v1::DeleteResponse> Session::Delete(v1::DeleteRequest request, CallOptions options) {
  return Await<v1::DeleteResponse>(
      [&](auto done) { AsyncDelete(std::move(request), std::move(done), options); });
}

absl::StatusOr<v1::ListResponse> Session::List(v1::ListRequest request, CallOptions options) {
  return Await<v1::ListResponse>(
      [&](auto done) { AsyncList(std::move(request), std::move(done), options); });
}

absl::StatusOr<std::vector<v1::ListEntry>> Session::Children(v1::ListRequest request,
                                                             CallOptions options) {
  if (request.page_size() == 0) request.set_page_size(kChildrenPageSize);
  const bool is_whole_list = request.page_token().empty();
  const std::chrono::milliseconds timeout = core_->TimeoutOf(options.timeout);
  const Loop::Clock::time_point deadline = Loop::Clock::now() + timeout;
  std::vector<v1::ListEntry> children;
  for (;;) {
    absl::StatusOr<v1::ListResponse> page = List(request, options);
    if (is_whole_list && ReasonOf(page.status()) == Reason::kCompacted) {
      if (Loop::Clock::now() >= deadline) return TimedOut(timeout, page.status());
      children.clear();
      request.clear_page_token();
      continue;
    }
    if (!page.ok()) return page.status();
    std::move(page->mutable_entries()->begin(), page->mutable_entries()->end(),
              std::back_inserter(children));
    if (page->next_page_token().empty()) return children;
    request.set_page_token(page->next_page_token());
  }
}

absl::StatusOr<v1::GetAclResponse> Session::GetAcl(v1::GetAclRequest request, CallOptions options) {
  return Await<v1::GetAclResponse>(
      [&](auto done) { AsyncGetAcl(std::move(request), std::move(done), options); });
}

absl::StatusOr<v1::SetAclResponse> Session::SetAcl(v1::SetAclRequest request, CallOptions options) {
  return Await<v1::SetAclResponse>(
      [&](auto done) { AsyncSetAcl(std::move(request), std::move(done), options); });
}

absl::StatusOr<v1::TransactResponse> Session::Transact(v1::TransactRequest request,
                                                       CallOptions options) {
  return Await<v1::TransactResponse>(
      [&](auto done) { AsyncTransact(std::move(request), std::move(done), options); });
}

absl::StatusOr<v1::TransactResponse> Session::TransactOrFail(v1::TransactRequest request,
                                                             CallOptions options) {
  AddDefaultAcl(*core_, &request);
  absl::StatusOr<v1::TransactResponse> response =
      Await<v1::TransactResponse>([&](Callback<v1::TransactResponse> done) {
        AskForProgram(core_.get(), kTransact, std::move(request), std::move(done), options);
      });
  if (!response.ok() || response->compared_true()) return response;
  return CompareFailed();
}

absl::StatusOr<v1::SyncResponse> Session::Sync(CallOptions options) {
  return Await<v1::SyncResponse>([&](auto done) { AsyncSync(std::move(done), options); });
}

absl::StatusOr<Subtree> Session::Walk(v1::WalkRequest request, CallOptions options) {
  return Await<Subtree>(
      [&](auto done) { AsyncWalk(std::move(request), std::move(done), options); });
}

absl::StatusOr<std::unique_ptr<Watch>> Session::Watch(std::vector<v1::WatchTarget> targets,
                                                      WatchOptions options) {
  return Await<std::unique_ptr<client::Watch>>(
      [&](auto done) { AsyncWatch(std::move(targets), std::move(done), std::move(options)); });
}

}  // namespace pando::client
