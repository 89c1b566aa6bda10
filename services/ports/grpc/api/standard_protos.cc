#include "api/standard_protos.h"

#include <google/protobuf/descriptor.pb.h>
#include <google/protobuf/text_format.h>

#include <string>

#include "base/check.h"

namespace pando::api {
namespace {

// Each of these constants is a FileDescriptorProto in protobuf's text format.
constexpr char kHealthProto[] = R"(
  service { name: 'Health'
    method { name: 'Check' input_type: 'HealthCheckRequest' output_type: 'HealthCheckResponse' }
    method { name: 'Watch' input_type: 'HealthCheckRequest' output_type: 'HealthCheckResponse'
             server_streaming: true } }
  message_type { name: 'HealthCheckRequest'
    field { number: 1 name: 'service' type: TYPE_STRING } }
  message_type { name: 'HealthCheckResponse'
    field { number: 1 name: 'status' type_name: 'ServingStatus' }
    enum_type { name: 'ServingStatus'
      value { number: 0 name: 'UNKNOWN' }
      value { number: 1 name: 'SERVING' }
      value { number: 2 name: 'NOT_SERVING' }
      value { number: 3 name: 'SERVICE_UNKNOWN' } } })";

constexpr char kReflectionProto[] = R"(
  service { name: 'ServerReflection'
    method { name: 'ServerReflectionInfo'
             input_type: 'ServerReflectionRequest' client_streaming: true
             output_type: 'ServerReflectionResponse' server_streaming: true } }
  message_type { name: 'ServerReflectionRequest'
    field { number: 1 name: 'host' type: TYPE_STRING }
    oneof_decl { name: 'message_request' }
    field { number: 3 name: 'file_by_filename' type: TYPE_STRING oneof_index: 0 }
    field { number: 4 name: 'file_containing_symbol' type: TYPE_STRING oneof_index: 0 }
    field { number: 5 name: 'file_containing_extension' type_name: 'ExtensionRequest'
            oneof_index: 0 }
    field { number: 6 name: 'all_extension_numbers_of_type' type: TYPE_STRING oneof_index: 0 }
    field { number: 7 name: 'list_services' type: TYPE_STRING oneof_index: 0 } }
  message_type { name: 'ExtensionRequest'
    field { number: 1 name: 'containing_type' type: TYPE_STRING }
    field { number: 2 name: 'extension_number' type: TYPE_INT32 } }
  message_type { name: 'ServerReflectionResponse'
    field { number: 1 name: 'valid_host' type: TYPE_STRING }
    field { number: 2 name: 'original_request' type_name: 'ServerReflectionRequest' }
    oneof_decl { name: 'message_response' }
    field { number: 4 name: 'file_descriptor_response' type_name: 'FileDescriptorResponse'
            oneof_index: 0 }
    field { number: 5 name: 'all_extension_numbers_response' type_name: 'ExtensionNumberResponse'
            oneof_index: 0 }
    field { number: 6 name: 'list_services_response' type_name: 'ListServiceResponse'
            oneof_index: 0 }
    field { number: 7 name: 'error_response' type_name: 'ErrorResponse' oneof_index: 0 } }
  message_type { name: 'FileDescriptorResponse'
    field { number: 1 name: 'file_descriptor_proto' type: TYPE_BYTES label: LABEL_REPEATED } }
  message_type { name: 'ExtensionNumberResponse'
    field { number: 1 name: 'base_type_name' type: TYPE_STRING }
    field { number: 2 name: 'extension_number' type: TYPE_INT32 label: LABEL_REPEATED } }
  message_type { name: 'ListServiceResponse'
    field { number: 1 name: 'service' type_name: 'ServiceResponse' label: LABEL_REPEATED } }
  message_type { name: 'ServiceResponse'
    field { number: 1 name: 'name' type: TYPE_STRING } }
  message_type { name: 'ErrorResponse'
    field { number: 1 name: 'error_code' type: TYPE_INT32 }
    field { number: 2 name: 'error_message' type: TYPE_STRING } })";

constexpr char kErrorInfoProto[] = R"(
  message_type { name: 'ErrorInfo'
    field { number: 1 name: 'reason' type: TYPE_STRING }
    field { number: 2 name: 'domain' type: TYPE_STRING }
    field { number: 3 name: 'metadata' type_name: 'MetadataEntry' label: LABEL_REPEATED }
    nested_type { name: 'MetadataEntry' options { map_entry: true }
      field { number: 1 name: 'key' type: TYPE_STRING }
      field { number: 2 name: 'value' type: TYPE_STRING } } })";

void BuildProto(const std::string& name, const std::string& package, const char* definitions,
                google::protobuf::DescriptorPool* pool) {
  google::protobuf::FileDescriptorProto file;
  CHECK(google::protobuf::TextFormat::ParseFromString(definitions, &file));
  file.set_name(name);
  file.set_package(package);
  file.set_syntax("proto3");
  CHECK(pool->BuildFile(file) != nullptr);
}

}  // namespace

std::unique_ptr<google::protobuf::DescriptorPool> BuildStandardProtos() {
  auto pool = std::make_unique<google::protobuf::DescriptorPool>();
  BuildProto("grpc/health/v1/health.proto", "grpc.health.v1", kHealthProto, pool.get());
  for (const std::string version : {"v1", "v1alpha"}) {
    BuildProto("grpc/reflection/" + version + "/reflection.proto", "grpc.reflection." + version,
               kReflectionProto, pool.get());
  }
  BuildProto("google/rpc/error_details.proto", "google.rpc", kErrorInfoProto, pool.get());
  return pool;
}

}  // namespace pando::api
