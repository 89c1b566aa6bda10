// PipelineCall: one Pipeline stream. It is a lane: the core answers its operations in order.
//
//   message ──► held ──► Inbox ──► operations_ (in flight) ──► responses_ ──► client
//                  └─ until the Inbox and the lane have room; nothing is read meanwhile
//
// If the client names a session, the call attaches to it first, and every command carries the
// attachment. A message is translated once, however long it has to wait.
#ifndef PANDO_API_PIPELINE_H_
#define PANDO_API_PIPELINE_H_

#include <cstddef>
#include <deque>
#include <memory>
#include <optional>
#include <vector>

#include "api/arena_message.h"
#include "api/call.h"
#include "api/server_state.h"
#include "api/to_proto.h"
#include "api/tree_response.h"
#include "io/inbox.h"
#include "pando/v1/tree.pb.h"

namespace pando::api {

class PipelineCall : public Reactor,
                     public io::ReplySink,
                     public Writer,
                     public OpenStream,
                     public std::enable_shared_from_this<PipelineCall> {
 public:
  static std::shared_ptr<Reactor> Start(ServerState* server, CallContext* context);

  explicit PipelineCall(const Call& call);

  void OnReadDone(bool ok) override;
  void OnWriteDone(bool ok) override;
  void OnCancel() override;
  void OnDone() override;

  void Deliver(std::vector<io::Completion> completions) override;
  void Pump() override;  // the inbox has room
  void GoAway() override;
  void OnNotServing() override;

 private:
  enum class Phase : uint8_t { kFirst, kAttaching, kOpen };
  struct Operation {
    Shape shape;
    base::Instant began;
    // Set if the operation was refused without asking the core.
    std::unique_ptr<model::Error> refused;
  };
  struct Translated {
    io::RequestBatch batch;
    std::vector<Operation> operations;
  };
  struct Response {
    model::Revision revision;
    model::Revision stream_revision;
    std::string results;  // They are encoded.
  };

  // Starts everything that can be started.
  void Proceed();
  void EndWith(grpc::Status status);
  // Translates and posts the held message if there is room for it.
  void PostHeldMessage();
  Translated Translate();
  model::Error CheckHeader();
  void Attach();
  void OnAttached(const io::Completion& completion);
  // Returns false, and leaves the requests in `*batch`, if the inbox is full.
  bool Post(io::RequestBatch* batch);
  void AnswerRefused();
  void Answer(const Operation& operation, const io::Completion& completion);
  void AddResponse(Response response);
  void WriteFirstResponse();

  ServerState* const server_;
  const Call call_;
  const model::LaneId lane_;

  Buffer input_;                                                // owned by gRPC while reading_
  std::unique_ptr<ArenaMessage<v1::PipelineRequest>> message_;  // until it is translated
  size_t message_bytes_ = 0;              // as the client sent it, without a root
  std::optional<Translated> translated_;  // waits for room in the inbox
  Phase phase_ = Phase::kFirst;
  // Identities of the first header; other fields of the last.
  Caller caller_;
  uint64_t first_cluster_ = 0;
  model::Attachment attachment_;
  bool reading_ = false;
  bool held_ = false;
  bool has_operations_ = false;
  bool inbox_full_ = false;
  // Set when no more messages are read: the status to end with once the earlier ones are answered.
  std::optional<grpc::Status> input_end_;
  bool going_away_ = false;
  std::deque<Operation> operations_;
  model::Revision last_revision_;
  bool lane_full_ = false;  // the core waits for LaneDrained

  // The first is being written while writing_.
  std::deque<Response> responses_;
  size_t response_bytes_ = 0;
  bool writing_ = false;
  bool broken_ = false;                       // nothing more can be written
  std::optional<grpc::Status> final_status_;  // sent after responses_
};

}  // namespace pando::api

#endif  // PANDO_API_PIPELINE_H_
