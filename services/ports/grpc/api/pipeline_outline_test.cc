#include "api/pipeline_outline.h"

#include <string>

#include "gtest/gtest.h"

namespace pando::api {
namespace {

v1::PipelineRequest RequestWithOneSet() {
  v1::PipelineRequest request;
  request.mutable_header()->set_cluster_id(5);
  request.mutable_header()->set_session_id(6);
  v1::PipelineOperation& operation = *request.add_operations();
  operation.set_request_id(300);
  operation.mutable_set()->set_data(std::string(200, 'd'));
  return request;
}

TEST(PipelineOutline, HasTheHeaderAndTheRequestId) {
  v1::PipelineRequest request = RequestWithOneSet();
  v1::PipelineRequest outline;
  ASSERT_TRUE(ParseOutline(request.SerializeAsString(), &outline));
  request.mutable_operations(0)->clear_set();
  EXPECT_EQ(outline.SerializeAsString(), request.SerializeAsString());
}

TEST(PipelineOutline, RefusesTruncatedMessagesAndThoseWithTwoOperations) {
  v1::PipelineRequest request = RequestWithOneSet();
  const std::string whole = request.SerializeAsString();
  for (size_t bytes = 0; bytes < whole.size(); ++bytes) {
    v1::PipelineRequest outline;
    EXPECT_FALSE(ParseOutline(whole.substr(0, bytes), &outline)) << bytes;
  }
  request.add_operations();
  v1::PipelineRequest outline;
  EXPECT_FALSE(ParseOutline(request.SerializeAsString(), &outline));
}

}  // namespace
}  // namespace pando::api
