#include "cli/console/responses.h"

#include <string_view>
#include <utility>

#include "absl/strings/str_cat.h"

namespace pando::cli::console {
namespace {

constexpr std::pair<std::string_view, int> kStatusOfReason[] = {
    // The console's own.
    {"CROSS_SITE", 403},
    {"UNKNOWN_HOST", 403},
    {"OTHER_USER", 403},
    {"READ_ONLY", 403},
    {"NO_ROUTE", 404},
    {"WRONG_METHOD", 405},
    {"CONFLICT", 409},
    {"COMPARE_FAILED", 412},
    {"UNIMPLEMENTED", 501},
    {"NO_SERVER", 503},
    // The API's, where gRPC's code says too little or the console uses them, too.
    {"INVALID_ARGUMENT", 400},
    {"INVALID_PATH", 400},
    {"INVALID_ACL", 400},
    {"UNAUTHENTICATED", 401},
    {"TOO_LARGE", 413},
    {"WRONG_CLUSTER", 502},
    {"OVERLOADED", 503},
    {"NO_SPACE", 507},
    {"QUOTA_EXCEEDED", 507},
};

int HttpStatusOf(const ServerError& error) {
  // Not 503, which proxies and clients take as an invitation to send the write again.
  if (error.Metadata("maybe_applied") == "true") return 502;
  for (const auto& [reason, status] : kStatusOfReason) {
    if (reason == error.reason) return status;
  }
  switch (error.code) {
    case grpc::StatusCode::INVALID_ARGUMENT:
      return 400;
    case grpc::StatusCode::PERMISSION_DENIED:
      return 403;
    case grpc::StatusCode::NOT_FOUND:
      return 404;
    case grpc::StatusCode::ALREADY_EXISTS:
    case grpc::StatusCode::FAILED_PRECONDITION:
    case grpc::StatusCode::ABORTED:
      return 409;
    case grpc::StatusCode::OUT_OF_RANGE:
      return 410;
    case grpc::StatusCode::RESOURCE_EXHAUSTED:
    case grpc::StatusCode::UNAVAILABLE:
      return 503;
    case grpc::StatusCode::DEADLINE_EXCEEDED:
      return 504;
    default:
      return 502;
  }
}

}  // namespace

Response JsonResponse(const Json& json, int status) {
  return {status, {{"Content-Type", "application/json"}}, Line(json) + "\n"};
}

Json ErrorJson(const ServerError& error) {
  Json metadata = Json::object();
  for (const auto& [key, value] : error.metadata) metadata[key] = value;
  return {{"reason", error.reason}, {"message", error.message}, {"metadata", std::move(metadata)}};
}

Response ErrorResponse(const ServerError& error) {
  Response response = JsonResponse(ErrorJson(error), HttpStatusOf(error));
  // Not "Basic": a browser would ask for a password, and then send it along by itself.
  if (response.status == 401) response.headers.emplace_back("WWW-Authenticate", "Pando-Auth");
  return response;
}

Response Invalid(const absl::Status& status) {
  return ErrorResponse("INVALID_ARGUMENT", absl::StrCat(status.message()));
}

Response ErrorResponse(std::string reason, std::string message) {
  return ErrorResponse({.reason = std::move(reason), .message = std::move(message)});
}

}  // namespace pando::cli::console
