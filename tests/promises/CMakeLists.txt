# Programs of the last release and stored data of every release keep working (CONTRIBUTING.md).
foreach(name interface stored_data held_upgrade)
  pando_test(promises_${name} WEIGHT 2 LABELS promises COMMAND ${Python3_EXECUTABLE} ${name}_test.py)
  # These tests use the same ports, so they run one at a time. The high COST makes ctest start
  # them first.
  set_tests_properties(promises_${name} PROPERTIES RESOURCE_LOCK fixture_ports COST 100)
endforeach()

# With a sanitizer, one test cannot open all fixtures within its time limit, so they are divided among shards.
if(PANDO_SANITIZE)
  set_property(TEST promises_stored_data APPEND PROPERTY ENVIRONMENT PANDO_TOTAL_SHARDS=4 PANDO_SHARD_INDEX=0)
  foreach(shard RANGE 1 3)
    set(name promises_stored_data_shard_${shard})
    pando_test(${name} WEIGHT 2 LABELS promises COMMAND ${Python3_EXECUTABLE} stored_data_test.py)
    set_property(TEST ${name} APPEND PROPERTY ENVIRONMENT PANDO_TOTAL_SHARDS=4 PANDO_SHARD_INDEX=${shard})
    set_tests_properties(${name} PROPERTIES RESOURCE_LOCK fixture_ports COST 100)
  endforeach()
endif()

pando_test(promises_large_deletions WEIGHT 2 LABELS promises
  COMMAND ${Python3_EXECUTABLE} large_deletions_test.py)
pando_test(version LABELS promises COMMAND ${CMAKE_SOURCE_DIR}/scripts/version --check)
pando_test(home LABELS promises COMMAND ${Python3_EXECUTABLE} home_test.py)

# The target released_examples builds the C++ examples of the last release on today's client, for
# scripts/examples-test, which unpacks them.
execute_process(COMMAND ${CMAKE_SOURCE_DIR}/scripts/released version OUTPUT_VARIABLE release
  OUTPUT_STRIP_TRAILING_WHITESPACE COMMAND_ERROR_IS_FATAL ANY)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${CMAKE_SOURCE_DIR}/scripts/released)
add_custom_target(released_examples)
foreach(use sharing membership monitoring configuration lock failure_detection watching barrier queue counter)
  set(source ${CMAKE_SOURCE_DIR}/build/releases/${release}/examples/cpp/${use}.cc)
  set(target released_example_${use})
  set_source_files_properties(${source} PROPERTIES GENERATED ON)
  add_executable(${target} EXCLUDE_FROM_ALL ${source})
  target_link_libraries(${target} PRIVATE PandoClient::client)
  target_compile_options(${target} PRIVATE -O0)
  set_target_properties(${target} PROPERTIES OUTPUT_NAME ${use} EXPORT_COMPILE_COMMANDS OFF
    RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/released-examples)
  add_dependencies(released_examples ${target})
endforeach()
