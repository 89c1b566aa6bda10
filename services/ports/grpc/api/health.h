// Health: grpc.health.v1.Health, for the server as a whole and for each of its services by name.
// All have the same status: ServerState::serving().
#ifndef PANDO_API_HEALTH_H_
#define PANDO_API_HEALTH_H_

#include "api/server_state.h"

namespace pando::api {

void AddHealthRoutes(ServerState* server);

}  // namespace pando::api

#endif  // PANDO_API_HEALTH_H_
