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
#include "model/reply.h"
#include "pando/v1/tree.pb.h"

namespace pando::api {

// What a response needs of its request, which is gone by the time of the reply.
struct Shape {
  using Operations = std::vector<v1::TransactOperation::OperationCase>;

  int64_t request_id = 0;
  v1::PipelineOperation::OperationCase operation = v1::PipelineOperation::OPERATION_NOT_SET;
  std::string list;  // This is codec::ListOf a List, for the token of its next page.
  Operations then_operations;
  Operations else_operations;
};
Shape ShapeOf(const v1::ListRequest& request);
Shape ShapeOf(const v1::TransactRequest& request);
Shape ShapeOf(const v1::PipelineOperation& operation);

// Returns how much memory to reserve for the results of so many operations.
constexpr size_t UsualResultBytes(size_t count) { return std::min<size_t>(count, 32) * 192; }

// These append encoded fields to `*out`. They take `root`, unless it is null, off the paths.

// The header has the same field in all responses.
void AppendHeader(const v1::ResponseHeader& header, std::string* out);
// Appends the rest of a unary response. REQUIRES: reply.ok().
void AppendResponse(const model::Reply& reply, const Shape& shape, const Root* root,
                    std::string* out);
// Appends one result of a PipelineResponse, which may be an error.
void AppendResult(const model::Reply& reply, const Shape& shape, const Root* root,
                  std::string* out);

}  // namespace pando::api

#endif  // PANDO_API_TREE_RESPONSE_H_
