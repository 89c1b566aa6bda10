# Programs and stored data of earlier releases keep working (CONTRIBUTING.md).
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

# released_examples(VERSION USE...) builds the C++ examples of a release on today's client, for
# scripts/examples-test, which unpacks them.
function(released_examples RELEASE)
  add_custom_target(examples_${RELEASE})
  foreach(use IN LISTS ARGN)
    set(source ${CMAKE_SOURCE_DIR}/build/releases/${RELEASE}/examples/cpp/${use}.cc)
    set(target example_${RELEASE}_${use})
    set_source_files_properties(${source} PROPERTIES GENERATED ON)
    add_executable(${target} EXCLUDE_FROM_ALL ${source})
    target_link_libraries(${target} PRIVATE PandoClient::client)
    target_compile_options(${target} PRIVATE -O0)
    set_target_properties(${target} PROPERTIES OUTPUT_NAME ${use} EXPORT_COMPILE_COMMANDS OFF
      RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/examples-${RELEASE})
    add_dependencies(examples_${RELEASE} ${target})
  endforeach()
endfunction()

set(uses sharing membership monitoring configuration lock failure_detection watching)
released_examples(0.1.0 ${uses})
released_examples(0.2.0 ${uses} barrier queue counter)
released_examples(0.3.0 ${uses} barrier queue counter)
released_examples(0.4.0 ${uses} barrier queue counter)
released_examples(0.5.0 ${uses} barrier queue counter)
released_examples(0.6.0 ${uses} barrier queue counter)
