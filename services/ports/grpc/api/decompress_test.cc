// Compressed requests, and requests that cannot be read.
#include "api/decompress.h"

#include <gmock/gmock.h>
#include <grpc/byte_buffer.h>
#include <grpcpp/generic/generic_stub.h>
#include <gtest/gtest.h>
#include <zlib.h>

#include <future>
#include <string>
#include <vector>

#include "api/method.h"
#include "api/raw.h"
#include "api/testing/loopback.h"
#include "base/rng.h"

namespace pando::api {
namespace {

constexpr size_t kRequestBytesMax = RequestBytesMax(model::kValueBytesDefault);

using model::Reason;

std::string Deflated(const std::string& text) {
  uLongf size = compressBound(text.size());
  std::string out(size, '\0');
  EXPECT_EQ(compress(reinterpret_cast<Bytef*>(out.data()), &size,
                     reinterpret_cast<const Bytef*>(text.data()), text.size()),
            Z_OK);
  return out.substr(0, size);
}

// Returns a message as gRPC passes it on if the client has marked it as compressed.
Buffer MarkedCompressed(const std::string& bytes, size_t slice_bytes = 1 << 14) {
  std::vector<grpc::Slice> slices = {grpc::Slice()};
  for (size_t i = 0; i < bytes.size(); i += slice_bytes) {
    slices.emplace_back(bytes.substr(i, slice_bytes));
  }
  Buffer message = MakeBuffer(slices);
  message->data.raw.compression = GRPC_COMPRESS_DEFLATE;
  return message;
}

TEST(Decompress, RestoresMessagesHoweverTheyAreSplit) {
  base::Rng rng(1);
  for (int i = 0; i < 100; ++i) {
    std::string text;
    for (uint64_t runs = rng.Below(40); runs > 0; --runs) {
      text.append(rng.Below(3'000), static_cast<char>(rng.Next()));
    }
    v1::SetRequest sent;
    sent.set_data(text);
    Buffer message = MarkedCompressed(Deflated(sent.SerializeAsString()), 1 + rng.Below(100));
    ReceivedMessage received;
    ASSERT_TRUE(received.Read(std::move(message), kRequestBytesMax).ok()) << i;
    ASSERT_EQ(received.text(), sent.SerializeAsString()) << i;
  }
}

TEST(Decompress, StopsAtTheLimit) {
  std::string largest;
  EXPECT_TRUE(
      Decompress(Deflated(std::string(kRequestBytesMax, 'x')), false, kRequestBytesMax, &largest)
          .ok());
  EXPECT_EQ(largest.size(), kRequestBytesMax);
  std::string beyond;
  EXPECT_EQ(Decompress(Deflated(largest + "x"), false, kRequestBytesMax, &beyond).reason,
            Reason::kTooLarge);
}

// Truncated data must be refused, because a part of a message can be a valid message that means
// something else.
TEST(Decompress, RefusesTruncatedDamagedAndExtendedData) {
  const std::string whole = Deflated("a request, a request, and another request");
  std::vector<std::string> bad = {whole + "x", whole + whole, "not compressed"};
  for (size_t i = 1; i < whole.size(); ++i) {
    bad.push_back(whole.substr(0, i));
    bad.push_back(whole);
    bad.back()[i] = static_cast<char>(~whole[i]);
  }
  for (const std::string& bytes : bad) {
    std::string output;
    EXPECT_EQ(Decompress(bytes, false, kRequestBytesMax, &output).reason, Reason::kInvalidArgument);
  }
}

std::string ContentsOf(const grpc::ByteBuffer& message) {
  grpc::Slice all;
  EXPECT_TRUE(message.DumpToSingleSlice(&all).ok());
  return {all.begin(), all.end()};
}

class RequestBytes : public Loopback {
 protected:
  // Sends `bytes` as the only request of a call, and returns the status of the call.
  grpc::Status CallWith(const std::string& method, const std::string& bytes,
                        grpc_compression_algorithm compression = GRPC_COMPRESS_GZIP) {
    grpc::ClientContext context;
    context.set_compression_algorithm(compression);
    const grpc::Slice slice(bytes);
    const grpc::ByteBuffer request(&slice, 1);
    std::promise<grpc::Status> end;
    grpc::GenericStub(channel_).UnaryCall(&context, method, {}, &request, &response_,
                                          [&](const grpc::Status& got) { end.set_value(got); });
    return end.get_future().get();
  }

  grpc::ByteBuffer response_;
};

TEST_F(RequestBytes, CompressedWriteReachesTheCore) {
  v1::SetRequest request;
  request.set_path("/a");
  request.set_data(std::string(model::kValueBytesDefault, 'x'));
  for (const auto compression : {GRPC_COMPRESS_GZIP, GRPC_COMPRESS_DEFLATE}) {
    auto status = Async([&] {
      return CallWith("/pando.v1.TreeService/Set", request.SerializeAsString(), compression);
    });
    const io::RequestBatch batch = NextRequests();
    EXPECT_EQ(BodyOf<model::Set>(batch.requests[0]).data, request.data());
    Answer(batch, {Ok(1)});
    EXPECT_TRUE(status.get().ok());
  }
}

TEST_F(RequestBytes, EveryMethodRefusesWhatDecompressesBeyondTheLimit) {
  std::vector<std::string> methods = {
      "/grpc.health.v1.Health/Check", "/grpc.health.v1.Health/Watch",
      "/grpc.reflection.v1alpha.ServerReflection/ServerReflectionInfo"};
  for (const Method& method : kMethods) methods.push_back("/pando.v1." + std::string(method.name));
  const std::string bytes(kRequestBytesMax + 1, 'x');
  for (const std::string& method : methods) {
    EXPECT_EQ(ReasonIn(CallWith(method, bytes)), "TOO_LARGE") << method;
  }
}

TEST_F(RequestBytes, EveryMethodExplainsAMalformedRequest) {
  for (const Method& method : kMethods) {
    const grpc::Status status = CallWith("/pando.v1." + std::string(method.name), "\xff\xff");
    EXPECT_EQ(ReasonIn(status), "INVALID_ARGUMENT") << method.name;
    EXPECT_THAT(status.error_message(), testing::HasSubstr("malformed")) << method.name;
  }
}

TEST_F(RequestBytes, HealthAndReflectionAcceptCompressedRequests) {
  const std::string unknown_field = "\x7a\x64" + std::string(0x64, 'x');  // worth compressing
  ASSERT_TRUE(CallWith("/grpc.health.v1.Health/Check", unknown_field).ok());
  EXPECT_EQ(ContentsOf(response_), "\x08\x01");  // SERVING
  const std::string list_services = "\x3a\x01*";
  ASSERT_TRUE(CallWith("/grpc.reflection.v1alpha.ServerReflection/ServerReflectionInfo",
                       list_services + unknown_field)
                  .ok());
  for (const Method& method : kMethods) {
    EXPECT_THAT(ContentsOf(response_),
                testing::HasSubstr(std::string(method.name.substr(0, method.name.find('/')))));
  }
}

TEST_F(RequestBytes, UnknownMethodIsUnimplemented) {
  EXPECT_EQ(CallWith("/pando.v1.TreeService/Prune", "").error_code(), grpc::UNIMPLEMENTED);
  EXPECT_EQ(CallWith("/grpc.channelz.v1.Channelz/GetServers", "").error_code(),
            grpc::UNIMPLEMENTED);
}

}  // namespace
}  // namespace pando::api
