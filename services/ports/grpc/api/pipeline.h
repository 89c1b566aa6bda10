// PipelineCall: one Pipeline stream. It is a lane: the core answers its operations in order.
//
//   message ──► held ──► Inbox ──► operations_ (in flight) ──► responses_ ──► client
//                  └─ until the account, the Inbox and the lane have room; nothing is read
//                  meanwhile
//
// If the client names a session, the call attaches to it first, and every command carries the
// attachment. A message is translated once, however long it has to wait. One with very many parts
// is held unparsed until the account has room for them.
#ifndef PANDO_API_PIPELINE_H_
#define PANDO_API_PIPELINE_H_

#include <cstddef>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "api/arena_message.h"
#include "api/call.h"
#include "api/tree_response.h"
#include "pando/v1/tree.pb.h"

namespace pando::api {

class PipelineCall : public Call {
 public:
  explicit PipelineCall(CallContext* context) : Call(context, Lifetime::kWhileServing) {}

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
    base::Rope results;  // They are encoded.
  };

  bool WantsRequest() override;
  model::Error OnRequest(Buffer bytes) override;
  void OnRequestsEnd() override { input_end_ = grpc::Status::OK; }
  void OnShutdown() override;
  void Advance() override;
  model::Error OnReply(io::Completion& completion) override;
  Buffer NextResponse() override;
  bool HasQueuedResponses() const override {
    return !responses_.empty() && (lane_full_ || response_bytes_ >= io::kChargedBytesMin);
  }
  void OnWritten() override { response_bytes_ -= written_bytes_; }
  void Release() override;

  size_t MessageBytesMax() const;
  bool holds_message() const { return message_ != nullptr || translated_; }
  // Parses the held message if it is still unparsed. Returns false if it has to wait, or is
  // dropped.
  bool ParseHeldMessage();
  // Returns about the memory of the held message, without what each request is charged for anyway.
  size_t HeldBytes() const;
  void DropHeldMessage();
  // Drops the held message, and reads no more.
  void EndInput(const model::Error& error);
  // Translates and posts the held message if there is room for it.
  void PostHeldMessage();
  // Renews the session for a message that has to wait, and charges the message. Refuses it if the
  // server cannot keep it.
  void KeepHeldMessage();
  // Returns true if the held message may have waited in a backlog for so long that it does not
  // prove that the client is still alive.
  bool MayBeOld() const;
  Translated Translate();
  model::Error ReadMessage(Buffer bytes);
  model::Error CheckHeader();
  void Attach();
  void FollowAttachments();
  void AnswerRefused();
  void Answer(const Operation& operation, const io::Completion& completion);
  void AddResponse(Response response);

  const model::LaneId lane_{server_->NextId()};

  std::unique_ptr<ArenaMessage<v1::PipelineRequest>> message_;  // until it is translated
  size_t message_bytes_ = 0;  // as the client sent it, without a root
  std::string unparsed_;      // `message_` is empty until this is parsed.
  // This is set if `message_` is only the outline of a message whose one operation is too large.
  std::unique_ptr<model::Error> too_large_;
  std::optional<Translated> translated_;  // waits for room in the inbox
  bool has_waited_ = false;               // The held message could not be posted when it arrived.
  std::optional<io::Charge> held_memory_;
  // The server has paused reading this stream, so the next messages may have waited for a while.
  bool has_backlog_ = false;
  Phase phase_ = Phase::kFirst;
  model::Attachment attachment_;
  // The session's newest attachment that this server has applied.
  model::Attachment newest_attachment_;
  bool has_operations_ = false;
  // Set when no more messages are read: the status to end with once the earlier ones are answered.
  std::optional<grpc::Status> input_end_;
  std::deque<Operation> operations_;
  model::Revision last_revision_;
  bool lane_full_ = false;  // the core waits for LaneDrained

  std::deque<Response> responses_;
  size_t response_bytes_ = 0;  // This includes the response that is being written.
  size_t written_bytes_ = 0;
};

}  // namespace pando::api

#endif  // PANDO_API_PIPELINE_H_
