# pando_protos: the messages and stubs of every .proto below this folder. Included as
# "pando/v1/tree.grpc.pb.h"; SYSTEM, because generated code does not keep our warnings.
find_program(PANDO_GRPC_CPP_PLUGIN grpc_cpp_plugin REQUIRED)

file(GLOB_RECURSE protos CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} *.proto)
set(generated_dir ${CMAKE_CURRENT_BINARY_DIR}/gen)
file(MAKE_DIRECTORY ${generated_dir})

set(generated)
foreach(proto IN LISTS protos)
  string(REGEX REPLACE "\\.proto$" "" stem ${proto})
  set(outputs
    ${generated_dir}/${stem}.pb.cc ${generated_dir}/${stem}.pb.h
    ${generated_dir}/${stem}.grpc.pb.cc ${generated_dir}/${stem}.grpc.pb.h)
  # Each depends on all: they import one another, and a change of one is rare.
  list(TRANSFORM protos PREPEND ${CMAKE_CURRENT_SOURCE_DIR}/ OUTPUT_VARIABLE all_protos)
  add_custom_command(
    OUTPUT ${outputs}
    COMMAND protobuf::protoc -I${CMAKE_CURRENT_SOURCE_DIR} --cpp_out=${generated_dir}
      --grpc_out=${generated_dir} --plugin=protoc-gen-grpc=${PANDO_GRPC_CPP_PLUGIN} ${proto}
    DEPENDS ${all_protos}
    COMMENT "protoc ${proto}"
    VERBATIM)
  list(APPEND generated ${outputs})
endforeach()

add_custom_target(pando_generate_protos DEPENDS ${generated})

# Only the messages that are sent all the time are fully optimized.
set(frequent "/(common|tree|session)\\.pb\\.cc$")
set(others ${generated})
list(FILTER generated INCLUDE REGEX ${frequent})
list(FILTER others EXCLUDE REGEX ${frequent})
add_library(pando_protos STATIC ${generated})
add_library(pando_other_protos STATIC ${others})
pando_build_quickly(pando_other_protos)
target_link_libraries(pando_protos PUBLIC pando_other_protos)
target_link_libraries(pando_other_protos PUBLIC pando_protos)
foreach(target pando_protos pando_other_protos)
  add_dependencies(${target} pando_generate_protos)
  target_include_directories(${target} SYSTEM PUBLIC ${generated_dir})
  target_link_libraries(${target} PUBLIC gRPC::grpc++ protobuf::libprotobuf)
  # Every file of messages defines the same static names, which must differ within one unit. Only
  # newer versions of protoc use the last two.
  set_target_properties(${target} PROPERTIES UNITY_BUILD ON UNITY_BUILD_UNIQUE_ID PANDO_FILE
    UNITY_BUILD_CODE_BEFORE_INCLUDE [[
#include <google/protobuf/generated_message_reflection.h>
#define PANDO_PASTE(name, file) name##file
#define PANDO_UNIQUE(name, file) PANDO_PASTE(name, file)
#define schemas PANDO_UNIQUE(schemas, PANDO_FILE)
#define file_default_instances PANDO_UNIQUE(file_default_instances, PANDO_FILE)
#define file_message_globals PANDO_UNIQUE(file_message_globals, PANDO_FILE)
#define _static_init2_ PANDO_UNIQUE(_static_init2_, PANDO_FILE)]])
endforeach()
