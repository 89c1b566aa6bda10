// UnaryCall: a call with a single response: one request to the inbox, one completion back.
#ifndef PANDO_API_UNARY_H_
#define PANDO_API_UNARY_H_

#include <cstddef>
#include <functional>
#include <memory>
#include <utility>
#include <vector>

#include "api/core_call.h"
#include "api/from_proto.h"
#include "io/client.h"

namespace pando::api {

// Owned by the loop until OnDone, and by the core until it has answered. The call is finished by
// the answer or by its cancellation, whichever comes first.
class UnaryCall : public SingleResponseCall {
 public:
  // Fills in the response of a successful call, and returns its size.
  using WriteResponse = std::function<size_t(const io::Completion&)>;

  static std::shared_ptr<Reactor> Post(const Call& call, io::Request request, WriteResponse write);
  static std::shared_ptr<Reactor> Fail(const Call& call, const model::Error& error);

  UnaryCall(const Call& call, WriteResponse write, bool is_write);

  void OnReply(io::Completion& completion) override;

 private:
  const WriteResponse write_;
  const bool is_write_;
};

// Returns a WriteResponse that fills in the header and calls `write(reply, out)` for the rest.
template <class Out, class Write>
UnaryCall::WriteResponse MakeResponseWriter(ServerState* server, Out* out, Write write) {
  return [server, out, write = std::move(write)](const io::Completion& completion) {
    server->WriteHeader(completion.reply.revision, completion.stream_revision,
                        out->mutable_header());
    write(completion.reply, out);
    return out->ByteSizeLong();
  };
}

}  // namespace pando::api

#endif  // PANDO_API_UNARY_H_
