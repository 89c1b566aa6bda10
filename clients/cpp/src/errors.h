// Creates errors. pando/client/error.h has the functions that read them.
#ifndef PANDO_CLIENTS_CPP_SRC_ERRORS_H_
#define PANDO_CLIENTS_CPP_SRC_ERRORS_H_

#include <grpcpp/support/status.h>

#include <chrono>
#include <map>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "pando/client/error.h"
#include "pando/v1/common.pb.h"

namespace pando::client {

using Metadata = std::map<std::string, std::string>;

absl::Status MakeError(Reason reason, absl::StatusCode code, const std::string& message,
                       const Metadata& metadata = {});

absl::Status NoServer(const std::string& message);
// The error of an attempt to connect that has taken `timeout`.
absl::Status Silent(std::chrono::milliseconds timeout);
// The error of a stream that has reached its SilenceLimit.
absl::Status FellSilent(std::chrono::milliseconds limit);
absl::Status CompareFailed();
absl::Status ResponseLost();
absl::Status Lost(const std::string& message);
absl::Status Closed();
absl::Status Cancelled();
absl::Status Invalid(const std::string& message);
absl::Status TooLarge(const std::string& message);
// `last`: error of the last attempt; OK if there was none.
absl::Status TimedOut(std::chrono::milliseconds timeout, const absl::Status& last = {});

// Converts the error of one operation of a Pipeline.
absl::Status OperationFailure(const v1::OperationError& error);
// Converts the error of a call: the server's error, or kNoServer if there is none. A status without
// Pando's ErrorInfo is that of a proxy or of the transport, whatever its code.
// REQUIRES: !status.ok().
absl::Status CallFailure(const grpc::Status& status);
// The same for an rpc that the program has chosen, and that a server may really lack.
absl::Status GenericCallFailure(const grpc::Status& status);

// Returns why a stream has ended. A server that shuts down ends its streams with OK.
absl::Status StreamError(const absl::Status& why);

// Marks the error of a write that a server may have received.
absl::Status WithMaybeApplied(const absl::Status& error);

// Marks a server's answer that others hold a lock.
absl::Status AsLockBusy(const absl::Status& error);
// Returns the same error without the metadata of these keys.
absl::Status WithoutMetadata(const absl::Status& error, const std::vector<std::string>& keys);

// Returns true for kPermissionDenied and kUnauthenticated, which other credentials or a grant cure.
bool IsDenial(const absl::Status& error);

// Returns true if every server would return this error.
bool IsFinal(const absl::Status& error);

// Returns true if a later attempt, perhaps in a new session, may succeed.
bool MayPass(const absl::Status& error);

// "1500 ms".
std::string Text(std::chrono::milliseconds duration);

}  // namespace pando::client

#endif  // PANDO_CLIENTS_CPP_SRC_ERRORS_H_
