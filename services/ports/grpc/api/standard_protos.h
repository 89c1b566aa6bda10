// Builds the descriptors of gRPC's standard services, and of google.rpc.ErrorInfo, which the API's
// errors carry. They have a pool of their own: a program that links generated code for one of these
// files would abort if the generated pool had that file twice.
#ifndef PANDO_API_STANDARD_PROTOS_H_
#define PANDO_API_STANDARD_PROTOS_H_

#include <google/protobuf/descriptor.h>

#include <memory>

namespace pando::api {

std::unique_ptr<google::protobuf::DescriptorPool> BuildStandardProtos();

}  // namespace pando::api

#endif  // PANDO_API_STANDARD_PROTOS_H_
