// ObserveCall: one Observe stream, which reports the leader of an election and every change of it.
//
// A watch reports that the election has changed. All candidates are then listed again, and the
// client gets a message if the first one differs from the last one reported. Changes that arrive
// during the listing or a write are handled together. The lock is for the core's calls.
#ifndef PANDO_API_OBSERVE_CALL_H_
#define PANDO_API_OBSERVE_CALL_H_

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "api/stream_call.h"
#include "base/mutex.h"
#include "io/client.h"
#include "pando/v1/election.pb.h"
#include "recipe/queue.h"

namespace pando::api {

void ToProto(const recipe::Place& in, v1::ElectionLeader* out);

class ObserveCall : public StreamCall, public io::Stream {
 public:
  static std::shared_ptr<Reactor> Start(ServerState* server, const CallContext& context,
                                        const v1::ObserveRequest& request);

  ObserveCall(const Call& call, const std::string& name);

  void TakeReply(io::Completion& completion) override PANDO_REQUIRES(mutex_);
  bool TryWrite(model::StreamBatch batch) override PANDO_EXCLUDES(mutex_);
  void End(model::Error error) override PANDO_EXCLUDES(mutex_);
  void OnNotServing() override PANDO_EXCLUDES(mutex_);

 private:
  bool WriteNext() override PANDO_REQUIRES(mutex_);
  void Release() override PANDO_REQUIRES(mutex_);
  void PostPage() PANDO_REQUIRES(mutex_);
  void SendIfChanged(model::Revision revision, const recipe::Place* leader) PANDO_REQUIRES(mutex_);

  const std::string name_;
  const model::StreamId stream_;

  Caller caller_ PANDO_GUARDED_BY(mutex_);
  // Set while the candidates are listed.
  std::optional<recipe::Listing> listing_ PANDO_GUARDED_BY(mutex_);
  // Whether there were changes since the listing began.
  bool changed_ PANDO_GUARDED_BY(mutex_) = true;
  std::optional<v1::ObserveResponse> last_sent_ PANDO_GUARDED_BY(mutex_);
  std::optional<v1::ObserveResponse> unsent_ PANDO_GUARDED_BY(mutex_);
  bool posted_ PANDO_GUARDED_BY(mutex_) = false;
};

}  // namespace pando::api

#endif  // PANDO_API_OBSERVE_CALL_H_
