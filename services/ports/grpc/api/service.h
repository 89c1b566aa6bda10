// Service: the base of the API's services. Adds their methods to the server's routes, and reads
// their requests with ParseMessage. A call that parses a request itself also resolves its root.
#ifndef PANDO_API_SERVICE_H_
#define PANDO_API_SERVICE_H_

#include <memory>
#include <string>
#include <utility>

#include "api/call.h"
#include "api/errors.h"
#include "api/method.h"
#include "api/raw.h"
#include "api/unary.h"

namespace pando::api {

class Service {
 protected:
  explicit Service(ServerState* server) : server_(server) {}

  // Each Add makes `start`, a method of the derived class, serve `method`. For a unary call:
  template <class Self, class In, class Out>
  void Add(const Method& method,
           std::shared_ptr<Reactor> (Self::*start)(CallContext*, const In*, Out*)) {
    AddParsed<In>(method, Route::Kind::kUnary, [this, start](CallContext* context, const In* in) {
      return (static_cast<Self*>(this)->*start)(context, in, context->NewResponse<Out>());
    });
  }

  // For a stream of responses:
  template <class Self, class In>
  void Add(const Method& method, std::shared_ptr<Reactor> (Self::*start)(CallContext*, const In*)) {
    AddParsed<In>(method, Route::Kind::kResponseStream,
                  [this, start](CallContext* context, const In* in) {
                    return (static_cast<Self*>(this)->*start)(context, in);
                  });
  }

  // For a stream of responses whose request is not kept. The call parses it.
  template <class Self>
  void Add(const Method& method, std::shared_ptr<Reactor> (Self::*start)(CallContext*, Buffer*)) {
    AddRoute(method,
             {Route::Kind::kResponseStream, [this, start](CallContext* context, Buffer* in) {
                return (static_cast<Self*>(this)->*start)(context, in);
              }});
  }

  // For streams in both directions. The call parses the requests.
  template <class Self>
  void Add(const Method& method, std::shared_ptr<Reactor> (Self::*start)(CallContext*)) {
    AddRoute(method, {Route::Kind::kBothStreams, [this, start](CallContext* context, Buffer*) {
                        return (static_cast<Self*>(this)->*start)(context);
                      }});
  }

  template <class In, class Start>
  void AddParsed(const Method& method, Route::Kind kind, Start start) {
    AddRoute(method, {kind, [this, &method, start](CallContext* context, Buffer* bytes) {
                        In* const in = context->NewRequest<In>();
                        model::Error error = ParseMessage(bytes, in);
                        if (error.ok() && context->root() != nullptr) {
                          error = context->root()->Resolve(in);
                        }
                        if (error.ok()) return start(context, in);
                        return UnaryCall::Fail(Call(server_, method, *context, nullptr), error);
                      }});
  }

  ServerState* const server_;

 private:
  void AddRoute(const Method& method, Route route) {
    route.has_root = HasRoot(method.access);
    server_->routes()->emplace(std::string("/pando.v1.").append(method.name), std::move(route));
  }
};

}  // namespace pando::api

#endif  // PANDO_API_SERVICE_H_
