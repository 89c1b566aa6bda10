// Reflection: grpc.reflection.v1.ServerReflection and its equal, v1alpha. Describes the API's
// protos and the standard ones (api/standard_protos.h).
#ifndef PANDO_API_REFLECTION_H_
#define PANDO_API_REFLECTION_H_

#include "api/server_state.h"

namespace pando::api {

void AddReflectionRoutes(ServerState* server);

}  // namespace pando::api

#endif  // PANDO_API_REFLECTION_H_
