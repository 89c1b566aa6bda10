// Checks the strings of a request. A server cannot parse a message with a string that is not UTF-8,
// and ends the stream that all calls or all watches of the session share.
#ifndef PANDO_CLIENTS_CPP_SRC_UTF8_H_
#define PANDO_CLIENTS_CPP_SRC_UTF8_H_

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "pando/v1/tree.pb.h"

namespace pando::client {

// kInvalidArgument: an identity has a control character.
absl::Status CheckIdentities(const std::vector<std::string>& identities);

// kInvalidArgument: a string is not UTF-8.
absl::Status CheckUtf8(const v1::PipelineOperation& operation);
absl::Status CheckUtf8(const v1::AddWatch& watch);

}  // namespace pando::client

#endif  // PANDO_CLIENTS_CPP_SRC_UTF8_H_
