# Tests that the simulator finds intentional bugs (docs/simulation.md). Modules that use
# model/mutant.h are compiled again with these bugs. All other modules are the normal ones.
if(PANDO_SANITIZE OR PANDO_FUZZ)
  return()  # one build is enough
endif()

set(mutated core/session core/machine core/watch core/raft storage/wal core/replica)
set(sources)
foreach(module IN LISTS mutated)
  file(GLOB some CONFIGURE_DEPENDS ${CMAKE_SOURCE_DIR}/services/${module}/*.cc)
  list(APPEND sources ${some})
endforeach()
list(FILTER sources EXCLUDE REGEX "_(test|bench)\\.cc$")

add_executable(sim_mutants main.cc ${sources})
set_target_properties(sim_mutants PROPERTIES UNITY_BUILD_BATCH_SIZE 0)
target_compile_definitions(sim_mutants PRIVATE PANDO_MUTANTS)
target_link_libraries(sim_mutants PRIVATE pando_sim pando_warnings)

add_test(NAME mutants COMMAND sim_mutants)
set_tests_properties(mutants PROPERTIES LABELS sim TIMEOUT 600)
add_test(NAME mutants_do_not_ship
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/ship_test.sh
    $<TARGET_FILE:sim_mutants> ${CMAKE_RUNTIME_OUTPUT_DIRECTORY})
