// The API's messages as JSON, in the style of `pando -o json` instead of protobuf's own, which
// writes numbers as strings and all data as base64:
//
//   field                its name in the proto; absent if it is optional and not set
//   enum                 the name without its prefix: "EQUAL"
//   bytes                a string if they are text (output.h); else base64, under NAME_base64
//   …page_token          base64 for URLs
//   fixed64              16 hexadecimal digits
//   ACL entry            "world:anyone:r"
//   header               left out, except for the revision of a response
#ifndef PANDO_CLIENTS_CLI_CONSOLE_PROTO_JSON_H_
#define PANDO_CLIENTS_CLI_CONSOLE_PROTO_JSON_H_

#include <google/protobuf/message.h>

#include <string_view>

#include "absl/status/status.h"
#include "cli/output/output.h"

namespace pando::cli::console {

Json ToJson(const google::protobuf::Message& message);

// null is the same as no field. INVALID_ARGUMENT names the place and the problem: bad syntax, an
// unknown field, a value of the wrong type, or two fields that exclude each other.
absl::Status FromJson(std::string_view text, google::protobuf::Message* message);

}  // namespace pando::cli::console

#endif  // PANDO_CLIENTS_CLI_CONSOLE_PROTO_JSON_H_
