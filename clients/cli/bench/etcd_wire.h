// EtcdWire: etcd's v3 API. A node is a key, and its children are the keys that start with the key
// and '/'. A session is a lease. A create is a transaction, because a Put succeeds even if the key
// exists.
#ifndef PANDO_CLIENTS_BENCH_ETCD_WIRE_H_
#define PANDO_CLIENTS_BENCH_ETCD_WIRE_H_

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "bench/grpc_step.h"
#include "bench/wire.h"
#include "rpc/client.h"

namespace google::protobuf {
class MessageLite;
}

namespace pando::load {

class EtcdWire : public Wire, private rpc::Client::Receiver {
 public:
  struct Options {
    bool linearizable = false;   // for reads; etcd calls other reads serializable
    bool needs_session = false;  // for kLock
    bool tls = false;
  };

  EtcdWire(Listener* listener, Options options)
      : Wire(listener),
        options_(options),
        channel_(this, {.scheme = options.tls ? "https" : "http"}) {}

  void Open() override;
  void Ask(const Operation& operation, Tag tag) override;
  void Write(std::string* out) override { channel_.Write(out); }
  [[nodiscard]] absl::Status Read(std::string_view bytes) override;

 private:
  enum class Step : uint8_t {
    kGreet,  // grants the lease of the connection
    kOperation,
    kCreate,
    kGet,
    kGrant,  // the three steps of a kSession
    kPutLeased,
    kRevoke,
    kLock,
    kWatches,  // the stream with all watches of the connection
  };
  using Stage = GrpcStep<Step>;

  // State of a pending operation, by its tag.
  struct Progress {
    int64_t lease = 0;
    std::string path;               // for kSession: the node to create
    const char* failure = nullptr;  // why the operation failed, although the call succeeded
  };

  void OnMessage(uint64_t cookie, std::string_view message) override;
  void OnEnd(uint64_t cookie, const absl::Status& status) override;

  void Call(std::string_view method, const google::protobuf::MessageLite& request, Stage stage);
  void Grant(Stage stage);
  void Revoke(int64_t lease, Stage stage);
  void Create(const Operation& operation, Tag tag);
  void Range(const Operation& operation, Tag tag);
  void Multi(const Operation& operation, Tag tag);
  void Watch(const Operation& operation, Tag tag);
  void OnWatchResponse(std::string_view message);
  Progress& ProgressOf(Tag tag);

  const Options options_;
  rpc::Client channel_;
  rpc::Client::Call* watches_ = nullptr;
  std::string bytes_;
  std::vector<Progress> progress_;  // indexed by tag
  int64_t own_lease_ = 0;
  std::string held_;      // the key of the lock
  absl::Status failure_;  // set if the connection cannot be used
};

}  // namespace pando::load

#endif  // PANDO_CLIENTS_BENCH_ETCD_WIRE_H_
