#include "cli/ensemble/description.h"

namespace pando::cli {

absl::StatusOr<v1::DescribeServerResponse> AskDescription(Connection* connection) {
  auto description = connection->ReadLocal(&v1::ClusterService::Stub::DescribeServer);
  if (description.ok() || connection->refusal().code != grpc::StatusCode::UNIMPLEMENTED)
    return description;
  return absl::UnimplementedError("it is older than 0.5.0, so upgrade it first");
}

}  // namespace pando::cli
