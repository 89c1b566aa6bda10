// TreeService: see protos/pando/v1/tree.proto. Thread-safe.
#ifndef PANDO_API_TREE_SERVICE_H_
#define PANDO_API_TREE_SERVICE_H_

#include "api/service.h"
#include "pando/v1/tree.pb.h"

namespace pando::api {

class TreeService : public Service {
 public:
  explicit TreeService(ServerState* server);

 private:
  using Operation = v1::PipelineOperation;

  // Serves the unary call whose request `In` becomes the command or query `Body`.
  template <class In, class Body>
  void AddOperation(const Method& method, Operation::OperationCase operation);

  std::shared_ptr<Reactor> WhoAmI(CallContext* context, const v1::WhoAmIRequest* request,
                                  v1::WhoAmIResponse* response);
  std::shared_ptr<Reactor> Walk(CallContext* context, const v1::WalkRequest* request);
  // Watch writes bytes, so that its streams can share those of an event.
  std::shared_ptr<Reactor> Watch(CallContext* context, Buffer* request);
  std::shared_ptr<Reactor> WatchMany(CallContext* context);
  std::shared_ptr<Reactor> Pipeline(CallContext* context);
};

}  // namespace pando::api

#endif  // PANDO_API_TREE_SERVICE_H_
