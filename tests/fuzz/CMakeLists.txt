# Fuzz targets for the decoders of external data, and for the state machine. With PANDO_FUZZ, each is
# a program with libFuzzer (`make sanitize/fuzz`). Otherwise each is a test that runs its corpus, which
# includes the inputs of earlier findings.
file(GLOB sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*_fuzz.cc)
include(fuzzed_code.cmake)

if(PANDO_FUZZ)
  foreach(source IN LISTS sources)
    cmake_path(GET source STEM target)
    add_executable(${target} ${source})
    target_link_libraries(${target} PRIVATE fuzzed_code pando_warnings)
    target_link_options(${target} PRIVATE -fsanitize=fuzzer)
  endforeach()
  include(pipeline_outline.cmake)
  include(machine_cost.cmake)
  return()
endif()

# replay_program(PROGRAM LABELS SOURCE...) has these targets, and a test for each.
function(replay_program PROGRAM LABELS)
  add_executable(${PROGRAM} ${ARGN} replay.cc)
  set_target_properties(${PROGRAM} PROPERTIES UNITY_BUILD ON UNITY_BUILD_UNIQUE_ID PANDO_FILE)
  target_compile_definitions(${PROGRAM} PRIVATE PANDO_FUZZ_REPLAY)
  target_link_libraries(${PROGRAM} PRIVATE pando_warnings)
  foreach(source IN LISTS ARGN)
    string(REGEX REPLACE "^(.*/)?(.*)_fuzz\\.cc$" "\\2" name ${source})
    pando_test(fuzz_${name} LABELS ${LABELS} NEEDS ${PROGRAM} COMMAND ${PROGRAM} corpus ${name})
  endforeach()
endfunction()

list(FILTER sources EXCLUDE REGEX "/machine_cost_fuzz\\.cc$")
# Without gRPC, only the fuzzer itself is worth the time that its messages take to compile.
if(NOT PANDO_GRPC)
  list(FILTER sources EXCLUDE REGEX "/pipeline_outline_fuzz\\.cc$")
endif()
replay_program(fuzz_replay fuzz ${sources})
target_link_libraries(fuzz_replay PRIVATE fuzzed_code)
pando_build_quickly(fuzz_replay)

# It bounds the cost of commands, and needs a copy of the state machine; machine_fuzz finds their errors.
# It is fully optimized, because functions that it did not inline would replace those that it counts.
if(NOT PANDO_SANITIZE)
  replay_program(machine_cost_fuzz "fuzz;long" machine_cost_fuzz.cc)
  include(machine_cost.cmake)
  # Otherwise the compiler could inline its operators new and delete into replay.cc.
  set_target_properties(machine_cost_fuzz PROPERTIES UNITY_BUILD OFF)
  set_target_properties(machine_cost_fuzz machine_counted PROPERTIES EXCLUDE_FROM_ALL ON)
endif()
