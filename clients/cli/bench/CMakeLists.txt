# pando_load: the loads and protocols of `pando bench`, without its command line. Like every client,
# it can use the public protos, and no modules of services/ except base, jute (ZooKeeper's encoding),
# net (outgoing connections), tls and rpc (gRPC).

file(GLOB sources CONFIGURE_DEPENDS *.cc)
file(GLOB tests CONFIGURE_DEPENDS *_test.cc)
list(REMOVE_ITEM sources ${tests})
# The ZooKeeper client is part of this unit, which compiles Asio's inline code anyway.
list(APPEND sources ../tcp/buffered_socket.cc ../zookeeper/client.cc ../zookeeper/session.cc)

# The include root is a folder with one link, as for every module (cmake/PandoModule.cmake).
set(include_root ${CMAKE_BINARY_DIR}/include/bench)
file(MAKE_DIRECTORY ${include_root})
file(CREATE_LINK ${CMAKE_CURRENT_SOURCE_DIR} ${include_root}/bench SYMBOLIC)

# etcd's messages are not a part of Pando's API, so they are not in protos/.
set(etcd_dir ${CMAKE_CURRENT_BINARY_DIR}/gen)
file(MAKE_DIRECTORY ${etcd_dir}/bench)
add_custom_command(
  OUTPUT ${etcd_dir}/bench/etcd.pb.cc ${etcd_dir}/bench/etcd.pb.h
  COMMAND protobuf::protoc -I${include_root} --cpp_out=${etcd_dir} bench/etcd.proto
  DEPENDS etcd.proto COMMENT "protoc etcd.proto" VERBATIM)
add_library(pando_etcd_proto STATIC ${etcd_dir}/bench/etcd.pb.cc)
target_include_directories(pando_etcd_proto SYSTEM PUBLIC ${etcd_dir})
target_link_libraries(pando_etcd_proto PUBLIC protobuf::libprotobuf)

add_library(pando_load STATIC ${sources})
target_include_directories(pando_load PUBLIC ${include_root} ${CMAKE_BINARY_DIR}/include/cli)
target_link_libraries(pando_load
  PUBLIC pando_base pando_jute pando_net pando_tls pando_rpc pando_protos
  PRIVATE pando_etcd_proto Threads::Threads pando_warnings)

if(PANDO_TESTS)
  pando_unit_tests(load LAYER cli SOURCES ${tests} LIBS pando_load)
endif()
