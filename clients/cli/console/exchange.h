// Exchange: a request that has passed the checks of its route (routes.h), and the functions that
// answer each route. docs/console.md and page/openapi.json describe what they do.
#ifndef PANDO_CLIENTS_CLI_CONSOLE_EXCHANGE_H_
#define PANDO_CLIENTS_CLI_CONSOLE_EXCHANGE_H_

#include <atomic>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/numbers.h"
#include "cli/console/backend.h"
#include "cli/console/http.h"
#include "cli/console/preconditions.h"
#include "cli/console/proto_json.h"
#include "cli/console/responses.h"
#include "cli/copy/plan.h"
#include "cli/subtree/history_reach.h"

namespace pando::cli::console {

// What all requests share.
struct Shared {
  Backend backend;
  const bool read_only;
  std::atomic<int> streams = 0;  // the number of open event streams
};

struct Exchange {
  Shared& shared;
  const Request& request;
  std::string path;  // the part after the route's prefix; "/" if there is none
  Fields query;
  Caller caller;
  Preconditions preconditions = {};

  bool Has(std::string_view name) const { return ValueOf(query, name).has_value(); }
  bool Flag(std::string_view name) const {
    return ValueOf(query, name).value_or("false") != "false";
  }
  std::string Text(std::string_view name) const { return ValueOf(query, name).value_or(""); }
  int64_t Number(std::string_view name, int64_t otherwise = 0) const {
    int64_t number = 0;
    return absl::SimpleAtoi(Text(name), &number) ? number : otherwise;
  }
  template <class In>
  absl::Status TakePageToken(In* in) const {
    if (absl::WebSafeBase64Unescape(Text("page_token"), in->mutable_page_token()))
      return absl::OkStatus();
    return absl::InvalidArgumentError("page_token is not the next_page_token of a response");
  }
  subtree::OnLoss OnLoss() const {
    return Flag("no_undo") ? subtree::OnLoss::kIgnore : subtree::OnLoss::kRefuse;
  }

  // They make one call, and return its response or its error.
  template <class Stub, class In, class Out>
  Response Read(Method<Stub, In, Out> method, In in) const {
    Out out;
    const Failure failure = shared.backend.Read(caller, method, std::move(in), &out);
    return failure ? ErrorResponse(*failure) : JsonResponse(ToJson(out));
  }
  template <class Stub, class In, class Out>
  Response Write(Method<Stub, In, Out> method, In in) const {
    Out out;
    const Failure failure = shared.backend.Write(caller, method, std::move(in), &out);
    return failure ? ErrorResponse(*failure) : JsonResponse(ToJson(out));
  }
};

// nodes.cc
Response GetData(const Exchange& exchange);
Response GetJson(const Exchange& exchange);
Response GetChildren(const Exchange& exchange);
Response GetAcl(const Exchange& exchange);
Response GetHistory(const Exchange& exchange);
Response PutNode(const Exchange& exchange);
Response PutAcl(const Exchange& exchange);
Response PostNode(const Exchange& exchange);
Response DeleteNode(const Exchange& exchange);
Response PostTransaction(const Exchange& exchange);

// access.cc
Response GetAccess(const Exchange& exchange);

// subtrees.cc
// Plans and applies `change`, and leaves its outcome there. Sets `take_back` if it has written.
Failure ChangeRecursively(const Exchange& exchange, RecursiveChange* change,
                          std::string* take_back);
Response GetPastAcl(const Exchange& exchange);
Response PostUndo(const Exchange& exchange);
Response PostMove(const Exchange& exchange);
Response GetDump(const Exchange& exchange);
Response PostDump(const Exchange& exchange);

// watch.cc
Response GetWatch(const Exchange& exchange);

// search.cc
Response GetMatches(const Exchange& exchange);
Response GetLocks(const Exchange& exchange);

// ensemble.cc
Response GetStatus(const Exchange& exchange);
Response GetWhoAmI(const Exchange& exchange);
Response GetHeaviest(const Exchange& exchange);
Response GetSessions(const Exchange& exchange);
Response GetSession(const Exchange& exchange);
Response DeleteSession(const Exchange& exchange);
Response GetQueue(const Exchange& exchange);
Response GetNamespaces(const Exchange& exchange);

}  // namespace pando::cli::console

#endif  // PANDO_CLIENTS_CLI_CONSOLE_EXCHANGE_H_
