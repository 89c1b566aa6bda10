// ServerError: the error of a call, or of one operation of a Pipeline.
#ifndef PANDO_CLIENTS_CLI_CONNECTION_SERVER_ERROR_H_
#define PANDO_CLIENTS_CLI_CONNECTION_SERVER_ERROR_H_

#include <grpcpp/support/status.h>

#include <map>
#include <string>

#include "absl/status/status.h"
#include "pando/v1/common.pb.h"

namespace pando::cli {

struct ServerError {
  grpc::StatusCode code = grpc::StatusCode::UNKNOWN;
  std::string reason;  // such as "NO_NODE"; empty if the error comes from the connection
  std::string message;
  std::map<std::string, std::string> metadata;

  // Returns the value of `key`, or "".
  std::string Metadata(const std::string& key) const;
};

// REQUIRES: !status.ok().
ServerError ErrorOf(const grpc::Status& status);
ServerError ErrorOf(const v1::OperationError& error);
// Of an error of the C++ client.
ServerError ErrorOf(const absl::Status& status);

// Returns the error that a transaction's response with data_omitted stands for.
grpc::Status ResponseLostStatus();

// True if a namespace has refused the request, or the request was about one.
bool IsAboutNamespace(const ServerError& error);

enum class ErrorClass {
  kRefused,    // final: another attempt would fail, too
  kElsewhere,  // another server may succeed
  kTryAgain,   // nothing was applied; a later attempt or another server may succeed
  kLost,       // no response; a write may have been applied
};
ErrorClass Classify(const ServerError& error);

// Returns one line for the user: the problem, the solution if known, and the reason in parentheses.
std::string Describe(const ServerError& error);

// Describes the error of an operation, without mentioning the transaction around it.
std::string DescribeOperationError(ServerError error);

// Returns the status of a command that fails with `error`. `is_write`: if the response was lost,
// the command may have been applied.
absl::Status FinalStatus(const ServerError& error, bool is_write);

}  // namespace pando::cli

#endif  // PANDO_CLIENTS_CLI_CONNECTION_SERVER_ERROR_H_
