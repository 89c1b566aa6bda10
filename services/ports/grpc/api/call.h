// Call: the context of one call of a client: its caller, method and start. Counts the call when it
// ends, and writes an audit entry if it was denied or is administrative.
#ifndef PANDO_API_CALL_H_
#define PANDO_API_CALL_H_

#include <google/protobuf/message.h>

#include <cstddef>
#include <memory>
#include <string>
#include <vector>

#include "api/call_context.h"
#include "api/from_proto.h"
#include "api/method.h"
#include "api/reactor.h"
#include "api/server_state.h"
#include "base/time.h"
#include "model/acl.h"
#include "model/identities.h"
#include "model/reply.h"
#include "pando/v1/common.pb.h"

namespace pando::api {

// What a call's header and metadata say about the caller.
struct Caller {
  Header header;
  model::Identities identities;
  std::string token_hash;  // set if the header names a session
};

// Copyable and thread-safe. Must not be used after the call's Finish, because it refers to the
// call's gRPC context.
class Call {
 public:
  // The pointers must outlive the object. `request` is null if the call does not keep one.
  Call(ServerState* server, const Method& method, const CallContext& context,
       const google::protobuf::Message* request);

  ServerState* server() const { return server_; }
  const google::protobuf::Message* request() const { return request_; }
  const Root* root() const { return context_->root(); }

  // For the messages of streams. They do nothing without a root; see Root.
  [[nodiscard]] model::Error ResolveRoot(google::protobuf::Message* request) const {
    return root() == nullptr ? model::Error() : root()->Resolve(request);
  }
  void StripRoot(google::protobuf::Message* response) const {
    if (root() != nullptr) root()->Strip(response);
  }

  // Identifies the caller. Returns an error if the caller may not use the method.
  [[nodiscard]] model::Error Authorize(const v1::RequestHeader& header, Caller* out) const;
  // Replaces `*current` by the header of a stream's later message, which must not name another
  // cluster or session than the first message did.
  [[nodiscard]] model::Error ReadLaterHeader(const v1::RequestHeader& in, uint64_t first_cluster,
                                             Header* current) const;

  // For io::RequestBatch; false while there are no namespaces. On the loop's thread only.
  bool IsFirstOfItsConnection() const;

  // Returns by when the call has to be answered, on the clock of Options.now; kNever if it has no
  // deadline. A little before the client's deadline, so that the client still learns whether its
  // write was sent to a leader.
  base::Instant Deadline() const;

  void SetUnread(size_t bytes, frontend::Tenant tenant = {}) const {
    server_->SetUnread(context_, bytes, tenant);
  }

  // Called once for each response.
  void RecordResult(const model::Error& error) const { RecordResult(began_, error); }
  // The same for one operation of a stream, which began at `began`.
  void RecordResult(base::Instant began, const model::Error& error) const;
  // Called instead for an outcome that is not a Reason.
  void RecordCancelled() const { RecordOutcome("CANCELLED"); }
  void RecordInternalError() const { RecordOutcome("INTERNAL"); }

 private:
  model::Error CheckConnection(const std::vector<model::Identity>& identities) const;
  model::Error CheckRoot() const;
  void RecordOutcome(const char* outcome) const;
  void Audit(const char* reason, const model::Error& error) const;

  ServerState* server_;
  const Method* method_;
  const CallContext* context_;
  const google::protobuf::Message* request_;
  base::Instant began_;
};

}  // namespace pando::api

#endif  // PANDO_API_CALL_H_
