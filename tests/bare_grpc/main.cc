// bare_grpc HOST:PORT: a server that answers every unary call with a constant message, until it is
// killed. It has pandod's allocator and settings of gRPC, and makes the same two batches for a call
// on one thread. So its speed shows what the library and the kernel cost without Pando.
#include <grpc/byte_buffer.h>
#include <grpc/grpc.h>
#include <grpcpp/generic/async_generic_service.h>
#include <grpcpp/grpcpp.h>

#include <array>
#include <cstdio>
#include <memory>

#include "absl/synchronization/mutex.h"
#include "base/check.h"
#include "transport/polling.h"

namespace {

constexpr int kAwaitedCalls = 32;
// These are about the sizes of Pando's responses under the loads of the comparison.
constexpr size_t kListResponseBytes = 1'400;
constexpr size_t kOtherResponseBytes = 150;
constexpr std::array<char, kListResponseBytes> kZeros{};

// One call, from the wait for it to its end. It is its own tag, and deletes itself.
class BareCall {
 public:
  static void Await(grpc_server* server, grpc_completion_queue* queue) {
    auto* const call = new BareCall;
    CHECK(grpc_server_request_call(server, &call->call_, &call->details_, &call->metadata_, queue,
                                   queue, call) == GRPC_CALL_OK);
  }

  void OnComplete(grpc_server* server, grpc_completion_queue* queue) {
    if (!has_arrived_) {
      has_arrived_ = true;
      Await(server, queue);
      Read();
    } else if (response_ == nullptr) {
      Respond();
    } else {
      delete this;
    }
  }

 private:
  ~BareCall() {
    grpc_byte_buffer_destroy(request_);
    grpc_byte_buffer_destroy(response_);
    grpc_call_details_destroy(&details_);
    grpc_metadata_array_destroy(&metadata_);
    grpc_call_unref(call_);
  }

  void Read() {
    grpc_op read{.op = GRPC_OP_RECV_MESSAGE};
    read.data.recv_message.recv_message = &request_;
    CHECK(grpc_call_start_batch(call_, &read, 1, this, nullptr) == GRPC_CALL_OK);
  }

  void Respond() {
    const bool lists = grpc_slice_str_cmp(details_.method, "/pando.v1.TreeService/List") == 0;
    grpc_slice bytes = grpc_slice_from_static_buffer(
        kZeros.data(), lists ? kListResponseBytes : kOtherResponseBytes);
    response_ = grpc_raw_byte_buffer_create(&bytes, 1);
    std::array<grpc_op, 4> batch{};
    batch[0].op = GRPC_OP_SEND_INITIAL_METADATA;
    batch[1].op = GRPC_OP_SEND_MESSAGE;
    batch[1].data.send_message.send_message = response_;
    batch[2].op = GRPC_OP_SEND_STATUS_FROM_SERVER;
    batch[3].op = GRPC_OP_RECV_CLOSE_ON_SERVER;
    batch[3].data.recv_close_on_server.cancelled = &cancelled_;
    CHECK(grpc_call_start_batch(call_, batch.data(), batch.size(), this, nullptr) == GRPC_CALL_OK);
  }

  grpc_call* call_ = nullptr;
  grpc_call_details details_{};
  grpc_metadata_array metadata_{};
  grpc_byte_buffer* request_ = nullptr;
  grpc_byte_buffer* response_ = nullptr;
  int cancelled_ = 0;
  bool has_arrived_ = false;
};

}  // namespace

int main(int argc, char** argv) {
  if (argc != 2) {
    std::fputs("usage: bare_grpc HOST:PORT\n", stderr);
    return 2;
  }
  pando::transport::PollOnCompletionQueue();
  absl::SetMutexDeadlockDetectionMode(absl::OnDeadlockCycle::kIgnore);
  grpc::ServerBuilder builder;
  builder.AddListeningPort(argv[1], grpc::InsecureServerCredentials());
  builder.AddChannelArgument(GRPC_ARG_ENABLE_PER_MESSAGE_DECOMPRESSION, 0);
  builder.AddChannelArgument(GRPC_ARG_ENABLE_PER_MESSAGE_COMPRESSION, 0);
  builder.AddChannelArgument(GRPC_ARG_ENABLE_CHANNELZ, 0);
#ifdef GRPC_ARG_ENABLE_DEADLINE_CHECKS  // Newer versions of gRPC have no such filter.
  builder.AddChannelArgument(GRPC_ARG_ENABLE_DEADLINE_CHECKS, 0);
#endif
  grpc::AsyncGenericService all_methods;
  builder.RegisterAsyncGenericService(&all_methods);
  const std::unique_ptr<grpc::ServerCompletionQueue> queue = builder.AddCompletionQueue();
  const std::unique_ptr<grpc::Server> server = builder.BuildAndStart();
  if (server == nullptr) return 1;  // gRPC has logged the reason.

  for (int i = 0; i < kAwaitedCalls; ++i) BareCall::Await(server->c_server(), queue->cq());
  while (true) {
    const grpc_event event =
        grpc_completion_queue_next(queue->cq(), gpr_inf_future(GPR_CLOCK_MONOTONIC), nullptr);
    static_cast<BareCall*>(event.tag)->OnComplete(server->c_server(), queue->cq());
  }
}
