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
  ASSERT_TRUE(ParseOutline({request.SerializeAsString()}, &outline));
  request.mutable_operations(0)->clear_set();
  EXPECT_EQ(outline.SerializeAsString(), request.SerializeAsString());
}

TEST(PipelineOutline, NeedsOnlyTheEndsOfAMessageWhereverItsHeaderIs) {
  v1::PipelineRequest operation = RequestWithOneSet();
  v1::PipelineRequest header;
  header.mutable_header()->Swap(operation.mutable_header());
  operation.clear_header();
  for (const std::string& bytes : {header.SerializeAsString() + operation.SerializeAsString(),
                                   operation.SerializeAsString() + header.SerializeAsString()}) {
    const std::string_view whole = bytes;
    v1::PipelineRequest outline;
    ASSERT_TRUE(ParseOutline({whole.substr(0, 30), whole.substr(whole.size() - 30), whole.size()},
                             &outline));
    EXPECT_EQ(outline.header().session_id(), 6);
    EXPECT_EQ(outline.operations(0).request_id(), 300);
    v1::PipelineRequest unknown;
    EXPECT_FALSE(ParseOutline({whole.substr(0, 4), {}, whole.size()}, &unknown));
  }
}

TEST(PipelineOutline, RefusesTruncatedMessagesAndThoseWithTwoOperations) {
  v1::PipelineRequest request = RequestWithOneSet();
  const std::string whole = request.SerializeAsString();
  for (size_t bytes = 0; bytes < whole.size(); ++bytes) {
    v1::PipelineRequest outline;
    EXPECT_FALSE(ParseOutline({whole.substr(0, bytes)}, &outline)) << bytes;
  }
  request.add_operations();
  v1::PipelineRequest outline;
  EXPECT_FALSE(ParseOutline({request.SerializeAsString()}, &outline));
}

}  // namespace
}  // namespace pando::api
