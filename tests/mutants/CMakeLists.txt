# Tests that the simulator finds intentional bugs (docs/simulation.md). Modules that use
# model/mutant.h are compiled again with these bugs. All other modules are the normal ones.
# This takes minutes and tests the simulator rather than the product, so `make test` does not run it.
if(PANDO_SANITIZE OR PANDO_FUZZ OR NOT PANDO_GRPC)
  return()  # one build is enough
endif()

set(mutated core/session core/machine core/watch core/raft storage/wal core/lifecycle core/admission
  core/replica core/recipe)
set(sources)
foreach(module IN LISTS mutated)
  file(GLOB_RECURSE some CONFIGURE_DEPENDS ${CMAKE_SOURCE_DIR}/services/${module}/*.cc)
  list(APPEND sources ${some})
endforeach()
list(FILTER sources EXCLUDE REGEX "/testing/|_(test|bench)\\.cc$")

add_executable(sim_mutants EXCLUDE_FROM_ALL main.cc ${sources})
target_compile_definitions(sim_mutants PRIVATE PANDO_MUTANTS)
target_link_libraries(sim_mutants PRIVATE pando_sim_commands pando_warnings)
# GCC merges the code of two of abseil's B-trees in this unit, and then misjudges the size of a node.
target_compile_options(sim_mutants PRIVATE -Wno-array-bounds)
