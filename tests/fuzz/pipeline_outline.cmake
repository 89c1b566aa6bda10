# pipeline_outline_fuzz needs the messages of the API, which the preset "fuzz" does not generate.
target_sources(pipeline_outline_fuzz PRIVATE ${CMAKE_SOURCE_DIR}/services/ports/grpc/api/pipeline_outline.cc)
target_include_directories(pipeline_outline_fuzz PRIVATE ${CMAKE_SOURCE_DIR}/services/ports/grpc)

find_package(Protobuf REQUIRED)
set(generated_dir ${CMAKE_CURRENT_BINARY_DIR}/gen)
file(MAKE_DIRECTORY ${generated_dir})
set(protos ${CMAKE_SOURCE_DIR}/protos/pando/v1/common.proto ${CMAKE_SOURCE_DIR}/protos/pando/v1/tree.proto)
set(generated ${generated_dir}/pando/v1/common.pb.cc ${generated_dir}/pando/v1/tree.pb.cc)
add_custom_command(OUTPUT ${generated}
  COMMAND protobuf::protoc -I${CMAKE_SOURCE_DIR}/protos --cpp_out=${generated_dir} ${protos}
  DEPENDS ${protos} VERBATIM)
add_library(fuzz_messages STATIC ${generated})
# Both files define the same static names.
set_target_properties(fuzz_messages PROPERTIES UNITY_BUILD OFF)
target_include_directories(fuzz_messages SYSTEM PUBLIC ${generated_dir})
target_link_libraries(fuzz_messages PUBLIC protobuf::libprotobuf)
target_link_libraries(pipeline_outline_fuzz PRIVATE fuzz_messages)
