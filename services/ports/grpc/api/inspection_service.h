#ifndef PANDO_API_INSPECTION_SERVICE_H_
#define PANDO_API_INSPECTION_SERVICE_H_

#include <cstddef>

#include "model/inspection.h"
#include "pando/v1/inspection.pb.h"

namespace pando::api {

// A response of GetActivity has at most this many sessions: those with the most requests.
inline constexpr size_t kActiveSessionsMax = 100'000;

// These merge the results of the core and of the ZooKeeper port, within the limits of a response.
void WriteWatches(const model::InspectedWatches& of_core,
                  const model::InspectedWatches& of_zookeeper, v1::ListWatchesResponse* out);
void WriteActivity(const model::SessionActivity& of_core,
                   const model::SessionActivity& of_zookeeper, v1::GetActivityResponse* out);

}  // namespace pando::api

#endif  // PANDO_API_INSPECTION_SERVICE_H_
