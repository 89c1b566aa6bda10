// FromProto: converts the requests of pando.v1 to the model. Pure functions.
//
// They check what the machine cannot check, namely enumerations, signs and misplaced headers, and
// what would be a waste to replicate: invalid paths, and data over --max-value-bytes. The machine
// checks everything else. Each returns kOk or an error; after an error `*out` is unspecified.
#ifndef PANDO_API_FROM_PROTO_H_
#define PANDO_API_FROM_PROTO_H_

#include <cstddef>
#include <string>
#include <type_traits>
#include <variant>

#include "io/client.h"
#include "io/multiplexed_stream.h"
#include "model/command.h"
#include "model/query.h"
#include "model/reply.h"
#include "pando/v1/common.pb.h"
#include "pando/v1/tree.pb.h"

namespace pando::api {

// The largest message that gRPC's clients accept by default.
inline constexpr size_t kResponseBytesMax = size_t{4} << 20;

// Returns INVALID_PATH or OK.
[[nodiscard]] model::Error CheckPath(const std::string& path);

// The contents of a RequestHeader.
struct Header {
  model::SessionId session;
  model::RequestId request;
  model::RequestId first_outstanding;
  model::Revision min_revision;
  io::Consistency consistency = io::Consistency::kWhileServing;
};
// `cluster` is this server's own; none until it is known.
[[nodiscard]] model::Error FromProto(const v1::RequestHeader& in, model::ClusterId cluster,
                                     Header* out);

// `value_bytes_max` is the limit for a node's data.
[[nodiscard]] model::Error FromProto(const v1::CreateRequest& in, size_t value_bytes_max,
                                     model::Create* out);
[[nodiscard]] model::Error FromProto(const v1::SetRequest& in, size_t value_bytes_max,
                                     model::Set* out);
[[nodiscard]] model::Error FromProto(const v1::TransactRequest& in, size_t value_bytes_max,
                                     model::Transaction* out);

// Sets the fields of `*out` that the request's page token stands for.
[[nodiscard]] model::Error ReadPageToken(const v1::ListRequest& in, model::List* out);

[[nodiscard]] model::Error FromProto(const v1::DeleteRequest& in, model::Delete* out);
[[nodiscard]] model::Error FromProto(const v1::SetAclRequest& in, model::SetAcl* out);
[[nodiscard]] model::Error FromProto(const v1::GetRequest& in, model::Get* out);
[[nodiscard]] model::Error FromProto(const v1::ListRequest& in, model::List* out);
[[nodiscard]] model::Error FromProto(const v1::GetAclRequest& in, model::GetAcl* out);
[[nodiscard]] model::Error FromProto(const v1::SyncRequest& in, model::GetRevision* out);
[[nodiscard]] model::Error FromProto(const v1::WalkRequest& in, model::Walk* out);

// Sets all fields except stream, outbox, session and identities.
[[nodiscard]] model::Error FromProto(const v1::WatchRequest& in, io::WatchUpdate::Add* out);
[[nodiscard]] model::Error FromProto(const v1::AddWatch& in, io::WatchUpdate::Add* out);

// Calls the FromProto of these types, whether it has a limit for data or not.
template <class In, class Out>
[[nodiscard]] model::Error FromProtoWithin(size_t value_bytes_max, const In& in, Out* out) {
  if constexpr (requires { FromProto(in, value_bytes_max, out); }) {
    return FromProto(in, value_bytes_max, out);
  } else {
    return FromProto(in, out);
  }
}

// Makes a new request a command or a query with an empty `Body`, and returns that.
template <class Body>
Body* EmplaceBody(io::Request* request) {
  if constexpr (std::is_convertible_v<Body, model::QueryBody>) {
    return &request->body.emplace<model::Query>().body.emplace<Body>();
  } else {
    return &std::get<model::Command>(request->body).body.emplace<Body>();
  }
}

// Sets the body of a new request from one operation of a Pipeline, whose strings it may take.
[[nodiscard]] model::Error FromProto(v1::PipelineOperation&& in, size_t value_bytes_max,
                                     io::Request* out);

}  // namespace pando::api

#endif  // PANDO_API_FROM_PROTO_H_
