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

#include "api/call.h"
#include "api/server_state.h"
#include "base/mutex.h"
#include "io/client.h"
#include "pando/v1/election.pb.h"
#include "recipe/queue.h"

namespace pando::api {

void ToProto(const recipe::Place& in, v1::ElectionLeader* out);

class ObserveCall : public Reactor,
                    public io::ReplySink,
                    public io::Stream,
                    public Writer,
                    public OpenStream,
                    public std::enable_shared_from_this<ObserveCall> {
 public:
  static std::shared_ptr<Reactor> Start(ServerState* server, const CallContext& context,
                                        const v1::ObserveRequest& request);

  ObserveCall(const Call& call, const std::string& name);

  void OnWriteDone(bool ok) override PANDO_EXCLUDES(mutex_);
  void OnCancel() override PANDO_EXCLUDES(mutex_);
  void OnDone() override;

  void Deliver(std::vector<io::Completion> completions) override PANDO_EXCLUDES(mutex_);
  bool TryWrite(model::StreamBatch batch) override PANDO_EXCLUDES(mutex_);
  bool TryWriteInitial(model::Revision, model::WalkResult) override { return true; }
  void WriteInitialDone(model::Revision, model::WalkResult) override {}
  void End(model::Error error) override PANDO_EXCLUDES(mutex_);
  void Pump() override PANDO_EXCLUDES(mutex_);
  void GoAway() override PANDO_EXCLUDES(mutex_);
  void OnNotServing() override PANDO_EXCLUDES(mutex_);

 private:
  void EndWith(grpc::Status status, const model::Error& error = {}) PANDO_REQUIRES(mutex_);
  void Proceed() PANDO_REQUIRES(mutex_);
  void PostPage() PANDO_REQUIRES(mutex_);
  void SendIfChanged(model::Revision revision, const recipe::Place* leader) PANDO_REQUIRES(mutex_);

  ServerState* const server_;
  const Call call_;
  const std::string name_;
  const model::StreamId stream_;

  base::Mutex mutex_;
  Caller caller_ PANDO_GUARDED_BY(mutex_);
  // Set while the candidates are listed.
  std::optional<recipe::Listing> listing_ PANDO_GUARDED_BY(mutex_);
  // Whether there were changes since the listing began.
  bool changed_ PANDO_GUARDED_BY(mutex_) = true;
  std::optional<v1::ObserveResponse> last_sent_ PANDO_GUARDED_BY(mutex_);
  v1::ObserveResponse message_;  // owned by gRPC while writing_
  bool writing_ PANDO_GUARDED_BY(mutex_) = false;
  bool posted_ PANDO_GUARDED_BY(mutex_) = false;  // whether the core knows stream_
  std::optional<grpc::Status> final_status_ PANDO_GUARDED_BY(mutex_);
  bool finished_ PANDO_GUARDED_BY(mutex_) = false;
};

}  // namespace pando::api

#endif  // PANDO_API_OBSERVE_CALL_H_
