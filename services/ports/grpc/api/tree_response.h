// Encodes the responses to operations on the tree straight from the core's replies. Building their
// messages first would cost more than reading the nodes.
#ifndef PANDO_API_TREE_RESPONSE_H_
#define PANDO_API_TREE_RESPONSE_H_

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "api/root.h"
#include "base/rope.h"
#include "model/reply.h"
#include "pando/v1/tree.pb.h"

namespace pando::api {

// A Shape keeps what the encoding of a response has to know about its request. The request itself
// may be gone by the time the core replies.
struct Shape {
  using Operations = std::vector<v1::TransactOperation::OperationCase>;

  int64_t request_id = 0;
  v1::PipelineOperation::OperationCase operation = v1::PipelineOperation::OPERATION_NOT_SET;
  // For a List, this is codec::ListOf its path and prefix. The token of the next page is made from
  // it.
  std::string list;
  model::Revision first_page;  // For a later page of a List, this is the revision of the first.
  Operations then_operations;
  Operations else_operations;
};
Shape ShapeOf(const v1::ListRequest& request);
Shape ShapeOf(const v1::TransactRequest& request);
Shape ShapeOf(const v1::PipelineOperation& operation);

// Returns how many bytes to reserve for the encoded results of `count` operations.
constexpr size_t UsualResultBytes(size_t count) { return std::min<size_t>(count, 32) * 192; }

// The functions below append encoded fields to `*out`. Those with a `root` take it off the paths,
// unless it is null.
//
// Appends the header of any response: it has the same field number in all of them.
void AppendHeader(const v1::ResponseHeader& header, base::Rope* out);
// Appends all fields of a unary response except its header. REQUIRES: reply.ok().
void AppendResponse(const model::Reply& reply, const Shape& shape, const Root* root,
                    base::Rope* out);
// Appends one result of a PipelineResponse, which may be an error.
void AppendResult(const model::Reply& reply, const Shape& shape, const Root* root, base::Rope* out);

}  // namespace pando::api

#endif  // PANDO_API_TREE_RESPONSE_H_
