// The base classes of calls.
#ifndef PANDO_API_REACTOR_H_
#define PANDO_API_REACTOR_H_

#include <grpcpp/alarm.h>
#include <grpcpp/server_context.h>
#include <grpcpp/support/server_callback.h>

namespace pando::api {

using CallContext = grpc::CallbackServerContext;
using Alarm = grpc::Alarm;
using UnaryReactor = grpc::ServerUnaryReactor;
template <class Out>
using WriteReactor = grpc::ServerWriteReactor<Out>;
template <class Out>
using BidiReactor = grpc::ServerBidiReactor<grpc::ByteBuffer, Out>;

}  // namespace pando::api

#endif  // PANDO_API_REACTOR_H_
