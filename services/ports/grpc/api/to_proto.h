// ToProto: converts the model to the responses of pando.v1. Pure functions.
//
// REQUIRES a successful reply, except where noted. Fields without a value in the reply stay unset.
#ifndef PANDO_API_TO_PROTO_H_
#define PANDO_API_TO_PROTO_H_

#include <cstdint>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "model/acl.h"
#include "model/change.h"
#include "model/reply.h"
#include "pando/v1/common.pb.h"
#include "pando/v1/tree.pb.h"

namespace pando::api {

// Converts an id to the type that the protos use.
int64_t Number(auto id) { return static_cast<int64_t>(id.value()); }

// Returns the result of a reply. The core always gives the type that belongs to the request. If it
// does not, an empty result is returned, so that no request can crash the server.
template <class Result>
const Result& ResultOf(const model::Reply& reply) {
  static const Result kNone;
  const Result* result = std::get_if<Result>(&reply.result);
  return result != nullptr ? *result : kNone;
}

void ToProto(const model::Stat& in, v1::Stat* out);
void ToProto(const model::Acl& in, google::protobuf::RepeatedPtrField<v1::AclEntry>* out);
void ToProto(const model::Identity& in, v1::Identity* out);
void ToProto(const model::WalkResult::Node& in, v1::WalkEntry* out);
void ToProto(const model::Change& in, bool with_data, v1::WatchEvent* out);

}  // namespace pando::api

#endif  // PANDO_API_TO_PROTO_H_
