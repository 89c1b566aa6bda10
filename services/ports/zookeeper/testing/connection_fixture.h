// A Connection without a socket or a server. The test plays the client and the core.
#ifndef PANDO_ZOOKEEPER_TESTING_CONNECTION_FIXTURE_H_
#define PANDO_ZOOKEEPER_TESTING_CONNECTION_FIXTURE_H_

#include <gtest/gtest.h>

#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "acl/digest.h"
#include "acl/permission.h"
#include "acl/scheme.h"
#include "base/status.h"
#include "jute/encode.h"
#include "jute/encode_request.h"
#include "jute/reader.h"
#include "zookeeper/connection.h"
#include "zookeeper/port_state.h"

namespace pando::zookeeper {

using jute::ErrorCode;
using jute::Opcode;
using model::Reason;

inline constexpr WatcherId kId(42);
inline constexpr uint64_t kSession = 7;

// One frame from the server.
struct Frame {
  int32_t xid = 0;
  int64_t zxid = 0;
  ErrorCode error = ErrorCode::kOk;
  std::string record;
};

class ConnectionTest : public testing::Test, public Host {
 protected:
  explicit ConnectionTest(Connection::Options options = Options(), WatchLimits limits = {})
      : state_{.now = [this] { return now_; },
               .random_bytes = [](size_t count) { return std::string(count, 'p'); },
               .read_only = [this] { return read_only_; },
               .watches = WatchTable(limits),
               .shared_namespaces = &namespaces_},
        connection_(kId, std::move(options), &state_, this) {}

  static Connection::Options Options() {
    static const frontend::AccessPolicy kAccess{.super_digest = acl::DigestOf("super:secret")};
    return {.identities = {acl::kAnyone, {"ip", "10.0.0.1"}},
            .access = &kAccess,
            .frame_bytes_max = 1'000,
            .reply_bytes_max = 1'000'000,
            .reconfig = true,
            .keeper = true,
            .server = model::ServerId(1)};
  }

  // --- Host
  bool Post(Connection*, io::RequestBatch&& batch) override {
    if (full_) return false;
    EXPECT_EQ(batch.lane.value(), kId.value());
    EXPECT_TRUE(batch.waits_when_overloaded);
    for (io::Request& request : batch.requests) asked_.push_back(std::move(request));
    return true;
  }
  void Attached(Connection*) override { ++attached_; }
  void Answered(Opcode, base::Duration, Reason reason) override { answered_.push_back(reason); }
  void Denied(const Denial& denial) override {
    denied_.push_back(absl::StrCat(base::View(denial.method), " ", base::View(denial.caller), " ",
                                   base::View(denial.path), " ", base::View(denial.reason)));
  }

  // --- Messages of the client
  static std::string HandshakeOf(int64_t session, int64_t last_zxid = 0, bool read_only = false) {
    std::string bytes;
    jute::AppendConnectRequest({.last_zxid_seen = last_zxid,
                                .timeout_ms = 30'000,
                                .session_id = session,
                                .password = std::string(16, 'p'),
                                .read_only = read_only},
                               &bytes);
    return bytes;
  }
  void Handshake(int64_t session, int64_t last_zxid = 0, bool read_only = false) {
    SendBytes(HandshakeOf(session, last_zxid, read_only));
  }
  void Send(int32_t xid, const jute::Request& request) {
    std::string bytes;
    jute::AppendRequest(xid, request, &bytes);
    SendBytes(bytes);
  }
  void SendBytes(const std::string& bytes) { EXPECT_EQ(connection_.Consume(bytes), bytes.size()); }
  // Sends a request without a record, which is malformed for most opcodes.
  void SendHeader(int32_t xid, Opcode type) {
    std::string bytes;
    {
      jute::FrameWriter frame(&bytes);
      frame.Int(xid);
      frame.Int(static_cast<int32_t>(type));
    }
    SendBytes(bytes);
  }
  void Get(int32_t xid, const std::string& path, bool watch = false) {
    Send(xid, jute::Read{.path = path, .watch = watch});
  }
  void Authenticate(const std::string& scheme, const std::string& credential) {
    Send(jute::kAuthXid, jute::Auth{.scheme = scheme, .credential = credential});
  }

  // --- Answers of the core
  void Answer(model::Reply reply, uint64_t revision) {
    ASSERT_FALSE(asked_.empty());
    asked_.erase(asked_.begin());
    reply.revision = model::Revision(revision);
    connection_.OnCompletion({.tag = kId.value(), .reply = std::move(reply)});
  }
  void Answer(Reason reason, uint64_t revision) {
    Answer(model::Reply::Failure({.reason = reason}), revision);
  }
  void AnswerSession(uint64_t revision) {
    model::Reply reply;
    reply.result = model::SessionResult{.session = model::SessionId(kSession),
                                        .attachment = model::Attachment(revision),
                                        .timeout_ms = 30'000};
    Answer(std::move(reply), revision);
  }
  static model::Reply Node(uint64_t modified, uint64_t children = 0) {
    model::Reply reply;
    model::OperationResult result;
    result.path = "/a";
    result.stat.modify_revision = model::Revision(modified);
    result.stat.children_revision = model::Revision(children);
    result.data = "x";
    reply.result = std::move(result);
    return reply;
  }
  void Open() {
    state_.prepared = true;
    Handshake(0);
    AnswerSession(10);
    connection_.output()->clear();
  }

  template <class Body>
  const Body& AskedCommand(size_t at = 0) {
    return std::get<Body>(std::get<model::Command>(asked_.at(at).body).body);
  }

  // Returns the frames that the server has sent since the last call.
  std::vector<Frame> Receive() {
    std::vector<Frame> all;
    const std::string output = connection_.output()->Flatten();
    std::string_view rest = output;
    while (!rest.empty()) {
      jute::Reader length(rest);
      const auto size = static_cast<size_t>(length.Int());
      jute::Reader reader(rest.substr(4, size));
      Frame frame;
      frame.xid = reader.Int();
      frame.zxid = reader.Long();
      frame.error = static_cast<ErrorCode>(reader.Int());
      frame.record = std::string(rest.substr(20, size - 16));
      rest.remove_prefix(4 + size);
      all.push_back(std::move(frame));
    }
    connection_.output()->clear();
    return all;
  }

  base::Instant now_;
  bool read_only_ = false;
  io::SharedNamespaces namespaces_;
  PortState state_;
  Connection connection_;
  bool full_ = false;
  int attached_ = 0;
  std::vector<io::Request> asked_;
  std::vector<Reason> answered_;
  std::vector<std::string> denied_;
};

}  // namespace pando::zookeeper

#endif  // PANDO_ZOOKEEPER_TESTING_CONNECTION_FIXTURE_H_
