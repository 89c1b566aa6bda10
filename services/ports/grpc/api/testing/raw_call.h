// RawCall lets a test make a blocking call of any method and kind, with its messages as bytes.
#ifndef PANDO_API_TESTING_RAW_CALL_H_
#define PANDO_API_TESTING_RAW_CALL_H_

#include <grpcpp/generic/generic_stub.h>
#include <grpcpp/grpcpp.h>

#include <chrono>
#include <map>
#include <memory>
#include <string>

#include "base/check.h"

namespace pando::api {

class RawCall {
 public:
  RawCall(const std::shared_ptr<grpc::Channel>& channel, const std::string& method,
          const std::map<std::string, std::string>& metadata = {}) {
    for (const auto& [key, value] : metadata) context_.AddMetadata(key, value);
    call_ = grpc::GenericStub(channel).PrepareCall(&context_, method, &queue_);
    call_->StartCall(this);
    Wait();
  }

  void Write(const std::string& bytes) {
    const grpc::Slice slice(bytes);
    call_->Write(grpc::ByteBuffer(&slice, 1), this);
    Wait();
  }
  // Returns the next response, or an empty string at the end of the stream.
  std::string Read() {
    grpc::ByteBuffer buffer;
    call_->Read(&buffer, this);
    grpc::Slice bytes;
    if (!Wait() || !buffer.DumpToSingleSlice(&bytes).ok()) return {};
    return {bytes.begin(), bytes.end()};
  }
  grpc::Status Finish() {
    call_->WritesDone(this);
    Wait();
    grpc::Status status;
    call_->Finish(&status, this);
    Wait();
    return status;
  }

 private:
  bool Wait() {
    void* tag = nullptr;
    bool ok = false;
    const auto deadline = std::chrono::system_clock::now() + std::chrono::seconds(60);
    CHECK(queue_.AsyncNext(&tag, &ok, deadline) == grpc::CompletionQueue::GOT_EVENT);
    return ok;
  }

  grpc::CompletionQueue queue_;
  grpc::ClientContext context_;
  std::unique_ptr<grpc::GenericClientAsyncReaderWriter> call_;
};

}  // namespace pando::api

#endif  // PANDO_API_TESTING_RAW_CALL_H_
