# fuzzed_code is all that the fuzz targets call.
set(services ${CMAKE_SOURCE_DIR}/services)
set(clients ${CMAKE_SOURCE_DIR}/clients)
find_package(absl REQUIRED)
find_package(nlohmann_json REQUIRED)

add_library(fuzzed_code STATIC ${services}/ports/zookeeper/migration/testing/files.cc)
pando_build_quickly(fuzzed_code)
target_link_libraries(fuzzed_code PUBLIC pando_codec pando_history pando_jute pando_machine
  pando_migration pando_protocol pando_rpc pando_sasl pando_sim pando_store pando_takeover pando_tls
  pando_wal absl::str_format nlohmann_json::nlohmann_json)
target_include_directories(fuzzed_code PUBLIC ${services}/server ${clients} ${clients}/cpp/include)

if(PANDO_GRPC)
  target_link_libraries(fuzzed_code PUBLIC pando_api pando_config pando_cli)
  return()
endif()
# The server and the CLI are not built without gRPC, and their parsers do not need it.
set(parsers
  ${services}/server/config/config_file.cc
  ${clients}/cli/connection/credentials.cc
  ${clients}/cli/console/target.cc
  ${clients}/cli/doctor/server_diagnostics.cc
  ${clients}/cli/files/text_file.cc
  ${clients}/cli/http/reader.cc
  ${clients}/cli/subtree/dump_parser.cc
  ${clients}/cli/subtree/json_fields.cc
  ${clients}/cli/subtree/line_splitter.cc
  ${clients}/cli/subtree/node.cc
  ${clients}/cli/txn/txn_parser.cc
  ${clients}/cli/txn/txn_words.cc
  ${clients}/cpp/src/profile.cc
  ${clients}/cpp/src/text.cc)
target_sources(fuzzed_code PRIVATE ${parsers})
