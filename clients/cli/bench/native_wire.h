// NativeWire: Pando's own API. Operations on nodes use one Pipeline, or one call each, and watches
// one WatchMany stream, or one Watch each. All others use calls.
#ifndef PANDO_CLIENTS_BENCH_NATIVE_WIRE_H_
#define PANDO_CLIENTS_BENCH_NATIVE_WIRE_H_

#include <cstdint>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "bench/grpc_step.h"
#include "bench/native_watches.h"
#include "bench/wire.h"
#include "pando/v1/tree.pb.h"
#include "rpc/client.h"

namespace pando::load {

class NativeWire : public Wire, private rpc::Client::Receiver {
 public:
  struct Options {
    bool pipeline = true;
    bool linearizable = false;   // for reads
    bool needs_session = false;  // for kLock, or to resume it later
    bool stream_per_watch = false;
    bool tls = false;
    std::vector<std::string> credentials = {};  // SCHEME:CREDENTIAL each
    SessionKey resumed = {};                    // attached instead of a new session
  };

  NativeWire(Listener* listener, const Options& options);

  void Open() override;
  void Ask(const Operation& operation, Tag tag) override;
  void Write(std::string* out) override;
  [[nodiscard]] absl::Status Read(std::string_view bytes) override;
  SessionKey session() const override { return {own_.id, own_.token}; }

 private:
  enum class Step : uint8_t {
    kPipeline,
    kGreet,   // opens the session of the connection
    kAttach,  // resumes it
    kOperation,
    kOpen,  // the three steps of a kSession
    kEphemeral,
    kClose,
    kLock,
    kWatch,
    kWatchMany,
  };
  using Stage = GrpcStep<Step>;

  struct Session {
    int64_t id = 0;
    std::string token;
    std::string path;  // for kSession: the node to create
  };

  void OnMessage(uint64_t cookie, std::string_view message) override;
  void OnEnd(uint64_t cookie, const absl::Status& status) override;

  void SendOnPipeline(const Operation& operation, Tag tag);
  void SendUnary(const Operation& operation, Tag tag);
  void Call(std::string_view method, const google::protobuf::MessageLite& request, Stage stage,
            const Session* session = nullptr);
  void OpenSession(Stage stage);
  void MakeEphemeral(Tag tag);
  void CloseSession(const Session& session, Stage stage);
  void OnResults(std::string_view message);
  Session& SessionOf(Tag tag);

  const Options options_;
  const rpc::Metadata credentials_;  // sent with every call
  rpc::Client channel_;
  NativeWatches watches_;
  rpc::Client::Call* pipeline_ = nullptr;
  v1::PipelineRequest pending_;
  int pending_count_ = 0;  // number of operations in pending_; the rest of its messages are reused
  v1::PipelineOperation unary_;
  std::string bytes_;
  Session own_;
  std::vector<Session> sessions_;  // indexed by tag
  std::string held_;               // the ownership path of the lock
  std::set<Tag> watched_;          // tags whose watches are established
  absl::Status failure_;           // set if the connection cannot be used
};

}  // namespace pando::load

#endif  // PANDO_CLIENTS_BENCH_NATIVE_WIRE_H_
