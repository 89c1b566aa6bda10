#include "cli/ensemble/description.h"

namespace pando::cli {

absl::StatusOr<v1::DescribeServerResponse> AskDescription(Connection* connection) {
  v1::DescribeServerResponse response;
  const absl::Status asked =
      connection->Call(CallKind::kRead, &v1::ClusterService::Stub::DescribeServer,
                       v1::DescribeServerRequest(), &response);
  if (asked.ok()) return response;
  const bool is_older = connection->refusal().code == grpc::StatusCode::UNIMPLEMENTED;
  return is_older ? absl::UnimplementedError("it is older than 0.5.0, so upgrade it first") : asked;
}

}  // namespace pando::cli
