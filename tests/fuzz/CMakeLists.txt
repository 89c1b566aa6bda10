# Fuzz targets for the decoders of external data, and for the state machine. With PANDO_FUZZ, they
# are built with libFuzzer (`make fuzz`). Otherwise each target is a test that runs its corpus, which
# includes the inputs of earlier findings.
file(GLOB sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*_fuzz.cc)
# It bounds the cost of commands, and needs a copy of the state machine; machine_fuzz finds their errors.
if(PANDO_SANITIZE AND NOT PANDO_FUZZ)
  list(FILTER sources EXCLUDE REGEX "/machine_cost_fuzz\\.cc$")
endif()
add_custom_target(fuzz_targets)
foreach(source ${sources})
  cmake_path(GET source STEM target)
  string(REGEX REPLACE "_fuzz$" "" name ${target})
  add_executable(${target} ${source})
  target_include_directories(${target} PRIVATE ${CMAKE_CURRENT_SOURCE_DIR})
  target_link_libraries(${target} PRIVATE
    pando_codec pando_jute pando_machine pando_protocol pando_rpc pando_wal pando_store pando_sim
    pando_warnings)
  if(PANDO_FUZZ)
    target_link_options(${target} PRIVATE -fsanitize=fuzzer)
  else()
    target_sources(${target} PRIVATE replay.cc)
  endif()
  add_dependencies(fuzz_targets ${target})
  add_test(NAME fuzz_${name} COMMAND ${target} ${CMAKE_CURRENT_SOURCE_DIR}/corpus/${name})
  set_tests_properties(fuzz_${name} PROPERTIES LABELS fuzz TIMEOUT 120)
endforeach()

target_link_libraries(sasl_users_fuzz PRIVATE pando_sasl)
target_link_libraries(pem_fuzz PRIVATE pando_tls)
# The server and the CLI are not built without gRPC, and their parsers do not need it.
target_sources(config_file_fuzz PRIVATE ${CMAKE_SOURCE_DIR}/services/server/config_file.cc)
target_include_directories(config_file_fuzz PRIVATE ${CMAKE_SOURCE_DIR}/services)
target_sources(zoo_config_fuzz PRIVATE ${CMAKE_SOURCE_DIR}/services/server/config_file.cc)
target_include_directories(zoo_config_fuzz PRIVATE ${CMAKE_SOURCE_DIR}/services)
target_link_libraries(zoo_config_fuzz PRIVATE pando_migration)
foreach(target zookeeper_log_fuzz zookeeper_snapshot_fuzz)
  target_sources(${target} PRIVATE ${CMAKE_SOURCE_DIR}/services/ports/zookeeper/migration/testing/files.cc)
  target_link_libraries(${target} PRIVATE pando_migration)
endforeach()
if(TARGET cli_text_fuzz)
  target_sources(cli_text_fuzz PRIVATE ${CMAKE_SOURCE_DIR}/clients/cli/credentials.cc
    ${CMAKE_SOURCE_DIR}/clients/cli/txn_parser.cc ${CMAKE_SOURCE_DIR}/clients/cli/txn_words.cc)
  target_include_directories(cli_text_fuzz PRIVATE ${CMAKE_SOURCE_DIR}/clients)
endif()
if(TARGET machine_cost_fuzz)
  include(machine_cost.cmake)
endif()
