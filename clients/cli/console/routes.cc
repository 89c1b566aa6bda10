#include "cli/console/routes.h"

#include <algorithm>
#include <iterator>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "base/quantity.h"
#include "base/status.h"
#include "base/text.h"
#include "cli/console/http_connection.h"

namespace pando::cli::console {
namespace {

// gRPC servers accept 8 KiB of metadata.
constexpr size_t kCredentialsBytesMax = 4'096;

struct Entry {
  std::string_view method;
  std::string_view path;  // a final "/" stands for any path
  std::string_view view;  // the flag that selects this entry; "": none does
  const char* parameters;
  Response (*answer)(const Exchange&);
};

// The first entry that fits is used. A parameter is a flag, a number (#), a text ($), or a text
// that can be repeated (*). unique_etag and linearizable name what every request does anyway.
constexpr Entry kEntries[] = {
    {"GET", "/v1/nodes/", "stat", "revision# unique_etag", GetJson},
    {"GET", "/v1/nodes/", "json", "revision# unique_etag", GetJson},
    {"GET", "/v1/nodes/", "children", "prefix$ page_size# page_token$ with_stat with_data",
     GetChildren},
    {"GET", "/v1/nodes/", "acl", "revision# unique_etag", GetAcl},
    {"GET", "/v1/nodes/", "access", "", GetAccess},
    {"GET", "/v1/nodes/", "history",
     "recursive start_revision# since_ms# without_data page_token$ newest_first page_size# "
     "end_revision#",
     GetHistory},
    {"GET", "/v1/nodes/", "watch", "recursive start_revision# without_data", GetWatch},
    {"GET", "/v1/nodes/", "", "revision# unique_etag", GetData},
    {"PUT", "/v1/nodes/", "acl", "recursive batches no_undo unique_etag", PutAcl},
    {"PUT", "/v1/nodes/", "", "parents null grant* unique_etag", PutNode},
    {"POST", "/v1/nodes/", "", "parents null grant* sequential container ttl_ms# unique_etag",
     PostNode},
    {"DELETE", "/v1/nodes/", "", "recursive batches no_undo none_created_since#", DeleteNode},
    {"POST", "/v1/transactions", "", "no_undo", PostTransaction},
    {"POST", "/v1/undo/", "",
     "to$ zone$ deletion# only_node keep_acls partial no_namespaces no_undo force dry_run "
     "unchanged_since#",
     PostUndo},
    {"POST", "/v1/move/", "", "to$ no_namespaces dry_run unchanged_since#", PostMove},
    {"GET", "/v1/dumps/", "", "no_acls partial", GetDump},
    {"POST", "/v1/dumps/", "",
     "delete keep_acls partial no_namespaces no_undo force dry_run unchanged_since#", PostDump},
    {"GET", "/v1/watch", "", "node* children* subtree* start_revision# without_data", GetWatch},
    {"GET", "/v1/search/", "", "name$ data$ limit#", GetMatches},
    {"GET", "/v1/locks/", "", "", GetLocks},
    {"GET", "/v1/queues/", "", "", GetQueue},
    {"GET", "/v1/sessions", "", "page_size# after$ page_token$", GetSessions},
    {"GET", "/v1/sessions/", "", "", GetSession},
    {"DELETE", "/v1/sessions/", "", "", DeleteSession},
    {"GET", "/v1/heaviest", "", "", GetHeaviest},
    {"GET", "/v1/namespaces", "", "after$ page_token$", GetNamespaces},
    {"GET", "/v1/status", "", "", GetStatus},
    {"GET", "/v1/whoami", "", "", GetWhoAmI},
};
constexpr char kParametersOfReads[] = " linearizable min_revision#";

// Returns the rest of `path` if it belongs to the entry.
std::optional<std::string> RestOf(const Entry& entry, const std::string& path) {
  if (!entry.path.ends_with('/')) return path == entry.path ? std::optional("/") : std::nullopt;
  const auto is_exact = [&](const Entry& other) { return other.path == path; };
  if (path + "/" == entry.path &&
      std::none_of(std::begin(kEntries), std::end(kEntries), is_exact)) {
    return "/";
  }
  if (!path.starts_with(entry.path)) return std::nullopt;
  return path.substr(entry.path.size() - 1);
}

// Returns "" if the value suits the type, else what it must be.
const char* CheckValue(char type, const std::string& value) {
  if (type == '$' || type == '*') return "";
  int64_t number = 0;
  if (type == '#') {
    return absl::SimpleAtoi(value, &number) && number >= 0 ? "" : "a whole number, 0 or more";
  }
  return value.empty() || value == "true" || value == "false" ? "" : "true, false or empty";
}

absl::Status CheckQuery(const Entry& entry, const Fields& query) {
  const std::vector<std::string> declared =
      absl::StrSplit(absl::StrCat(base::View(entry.view), " ", entry.parameters,
                                  entry.method == "GET" ? kParametersOfReads : ""),
                     ' ', absl::SkipEmpty());
  std::vector<std::string> names;
  names.reserve(declared.size());
  for (const std::string& one : declared) names.push_back(one.substr(0, one.find_first_of("#$*")));
  std::set<std::string> seen;
  for (const auto& [name, value] : query) {
    const auto found = std::find(names.begin(), names.end(), name);
    if (found == names.end()) {
      return absl::InvalidArgumentError(absl::StrCat(
          "this request has no parameter ", base::Quoted(name), "; it takes ",
          names.empty() ? "none" : absl::StrJoin(names, ", "), "; see /v1/openapi.json"));
    }
    const char type = declared[static_cast<size_t>(found - names.begin())].back();
    if (!seen.insert(name).second && type != '*') {
      return absl::InvalidArgumentError(absl::StrCat(name, " is given twice"));
    }
    if (const std::string wanted = CheckValue(type, value); !wanted.empty()) {
      return absl::InvalidArgumentError(
          absl::StrCat(name, " must be ", wanted, ", not ", base::Quoted(value)));
    }
  }
  return absl::OkStatus();
}

// No error repeats a credential.
absl::StatusOr<std::vector<std::string>> CredentialsOf(const Request& request) {
  std::vector<std::string> credentials = ValuesOf(request.headers, "pando-auth");
  for (const std::string& header : ValuesOf(request.headers, "authorization")) {
    constexpr char kBasic[] = "Basic ";
    std::string user_and_password;
    if (!absl::StartsWithIgnoreCase(header, kBasic) ||
        !absl::Base64Unescape(header.substr(sizeof(kBasic) - 1), &user_and_password)) {
      return absl::UnauthenticatedError("Authorization must be Basic, as `curl -u` sends it");
    }
    credentials.push_back("digest:" + user_and_password);
  }
  size_t bytes = 0;
  for (const std::string& credential : credentials) {
    bytes += credential.size();
    if (credential.find(':') == std::string::npos) {
      return absl::UnauthenticatedError("Pando-Auth must have the form SCHEME:USER:PASSWORD");
    }
  }
  if (bytes > kCredentialsBytesMax) {
    return absl::UnauthenticatedError(
        absl::StrCat("the credentials may have at most ", kCredentialsBytesMax, " bytes"));
  }
  return credentials;
}

Response PreconditionFailed() {
  Response response = ErrorResponse("BAD_VERSION", "If-Match or If-None-Match does not hold");
  response.status = 412;
  return response;
}

Response AnswerRead(const Entry& entry, const Exchange& exchange) {
  Response response = entry.answer(exchange);
  if (response.status >= 300) return response;
  if (!exchange.preconditions.IfMatchHolds(true, response.tag)) return PreconditionFailed();
  // The views in JSON have the revision of the read, so they are never a copy that the caller has.
  const std::optional<EntityTag> tag = entry.view.empty() ? response.tag : std::nullopt;
  if (!exchange.preconditions.HasCopy(tag)) return response;
  return {.status = 304, .tag = response.tag};
}

// Only nodes have tags, and their routes check them together with the write.
Response AnswerWrite(const Entry& entry, const Exchange& exchange) {
  const bool exists = entry.method == "DELETE";
  const bool holds = exchange.preconditions.IfMatchHolds(exists, std::nullopt) &&
                     exchange.preconditions.IfNoneMatchHolds(exists, std::nullopt);
  return holds || entry.path == "/v1/nodes/" ? entry.answer(exchange) : PreconditionFailed();
}

Response Answer(const Entry& entry, Exchange exchange) {
  const Request& request = exchange.request;
  if (exchange.shared.read_only && entry.method != "GET") {
    return ErrorResponse("READ_ONLY", "this console was started with --read-only");
  }
  if (request.body_dropped == Request::Dropped::kTooLarge) {
    return ErrorResponse("TOO_LARGE", absl::StrCat("the body of a request may have at most ",
                                                   base::FormatBytes(kBodyBytesMax)));
  }
  if (request.body_dropped == Request::Dropped::kNoRoom) {
    return ErrorResponse("OVERLOADED", "the console is receiving too much at once; try again");
  }
  if (const absl::Status checked = CheckQuery(entry, exchange.query); !checked.ok())
    return Invalid(checked);
  absl::StatusOr<std::vector<std::string>> credentials = CredentialsOf(request);
  if (!credentials.ok()) {
    return ErrorResponse("UNAUTHENTICATED", absl::StrCat(credentials.status().message()));
  }
  exchange.caller = {.credentials = *std::move(credentials),
                     .min_revision = exchange.Number("min_revision")};
  absl::StatusOr<Preconditions> preconditions = ParsePreconditions(request.headers);
  if (!preconditions.ok()) return Invalid(preconditions.status());
  exchange.preconditions = *std::move(preconditions);
  Response response = (entry.method == "GET" ? AnswerRead : AnswerWrite)(entry, exchange);
  if (response.tag) response.headers.emplace_back("ETag", TagText(*response.tag));
  return response;
}

}  // namespace

Response Route(const Request& request, const Target& target, Shared* shared) {
  // HttpConnection leaves out the body.
  const std::string method = request.method == "HEAD" ? "GET" : request.method;
  std::set<std::string> allowed;
  for (const Entry& entry : kEntries) {
    const std::optional<std::string> rest = RestOf(entry, target.path);
    if (!rest) continue;
    allowed.emplace(entry.method);
    const Exchange exchange{*shared, request, *rest, target.query, {}};
    if (entry.method == method && (entry.view.empty() || exchange.Flag(entry.view))) {
      return Answer(entry, exchange);
    }
  }
  if (allowed.empty()) {
    return ErrorResponse("NO_ROUTE", absl::StrCat("there is nothing at ", base::Quoted(target.path),
                                                  "; /v1/openapi.json lists the routes"));
  }
  if (allowed.contains("GET")) allowed.emplace("HEAD");
  allowed.emplace("OPTIONS");
  const std::string methods = absl::StrJoin(allowed, ", ");
  if (method == "OPTIONS") return {204, {{"Allow", methods}}};
  Response response = ErrorResponse("WRONG_METHOD", "this route takes " + methods);
  response.headers.emplace_back("Allow", methods);
  return response;
}

}  // namespace pando::cli::console
