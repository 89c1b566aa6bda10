// ObserveCall: one Observe stream, which reports the leader of an election and every change of it.
//
// A watch reports that the election has changed. All candidates are then listed again, and the
// client gets a message if the first one differs from the last one reported. Changes that arrive
// during the listing or a write are handled together.
#ifndef PANDO_API_OBSERVE_CALL_H_
#define PANDO_API_OBSERVE_CALL_H_

#include <atomic>
#include <optional>
#include <string>
#include <utility>

#include "api/call.h"
#include "io/multiplexed_stream.h"
#include "pando/v1/election.pb.h"
#include "recipe/queue.h"

namespace pando::api {

void ToProto(const recipe::Place& in, v1::ElectionLeader* out);

class ObserveCall : public Call, public io::MultiplexedStream {
 public:
  explicit ObserveCall(CallContext* context) : Call(context, Lifetime::kWhileServing) {}

  model::Error Serve(const v1::ObserveRequest& request);
  bool TryWrite(model::WatchOutput&& output) override { return Write(std::move(output)); }
  bool Write(model::WatchOutput output) override;
  void End(model::Error error) override;

 private:
  void Advance() override;
  model::Error OnReply(io::Completion& completion) override;
  void Release() override;
  void OpenWatch();
  void PostPage();

  std::string name_;
  model::StreamId stream_;                  // There is none until the watch is open.
  std::optional<recipe::Listing> listing_;  // Set while the candidates are listed.
  std::atomic<bool> changed_ = true;        // Whether there were changes since the listing began.
  // The watch has ended with COMPACTED, and a new one is opened once its stream has ended.
  std::atomic<bool> is_replacing_watch_ = false;
  // The digest of the last response that was sent, without its header.
  std::optional<std::string> last_sent_;
  std::optional<v1::ObserveResponse> due_;  // This response awaits its header.
  model::Revision due_revision_;
};

}  // namespace pando::api

#endif  // PANDO_API_OBSERVE_CALL_H_
