# How tests are registered. A test's label decides which make target runs it: `make test-long` runs those labelled
# `long`, `make test-long/go` those labelled `go`, and `make test` all others. The default build target builds only what
# `make test` needs.
if(NOT PANDO_TESTS)
  return()
endif()
find_package(GTest REQUIRED)
find_package(Python3 REQUIRED COMPONENTS Interpreter)

# No test comes near this limit unless it hangs.
set(PANDO_TEST_TIMEOUT_S 1200)
# tests/harness/system.py says why the log's files are small.
set(PANDO_TEST_ENVIRONMENT "PANDO_BIN=${CMAKE_RUNTIME_OUTPUT_DIRECTORY}"
  "PYTHONPATH=${CMAKE_SOURCE_DIR}/tests:${CMAKE_SOURCE_DIR}/scripts"
  PYTHONDONTWRITEBYTECODE=1 PANDO_WAL_SEGMENT_BYTES=4MiB TEST_TIMEOUT_S=${PANDO_TEST_TIMEOUT_S})

# pando_test(NAME [WEIGHT n] LABELS label... [NEEDS target...] COMMAND word...)
#
# For each of its labels, the target tests_of_LABEL builds what the test NEEDS.
# WEIGHT is the test's load in quarters of a processor, and scripts/ctest runs as many tests at once as
# the machine has quarters. The default of 4 is for a test that computes all the time.
function(pando_test NAME)
  cmake_parse_arguments(PARSE_ARGV 1 ARG "" "WEIGHT" "LABELS;NEEDS;COMMAND")
  if(NOT ARG_WEIGHT)
    set(ARG_WEIGHT 4)
  endif()
  add_test(NAME ${NAME} COMMAND ${ARG_COMMAND} WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR})
  set_tests_properties(${NAME} PROPERTIES LABELS "${ARG_LABELS}" PROCESSORS ${ARG_WEIGHT}
    TIMEOUT ${PANDO_TEST_TIMEOUT_S} ENVIRONMENT "${PANDO_TEST_ENVIRONMENT}")
  foreach(label IN LISTS ARG_LABELS)
    if(NOT TARGET tests_of_${label})
      add_custom_target(tests_of_${label})
    endif()
    if(ARG_NEEDS)
      add_dependencies(tests_of_${label} ${ARG_NEEDS})
    endif()
  endforeach()
endfunction()

function(add_gtest_program NAME)
  add_executable(${NAME} ${ARGN})
  target_link_libraries(${NAME} PRIVATE pando_warnings GTest::gtest GTest::gmock GTest::gtest_main)
  pando_build_quickly(${NAME})
endfunction()

# pando_unit_tests(MODULE LAYER layer TESTDATA folder SOURCES file... LIBS target...)
#
# Defines the program MODULE_test. With PANDO_LAYER_TESTS, that program is built only on request, and the tests are
# compiled into the program LAYER_tests instead. One program per layer takes about half as long to compile as one per
# module, but the name of a test suite must then be unique in its layer. The modules in PANDO_SHORT_TESTS count as a
# layer named short.
function(pando_unit_tests MODULE)
  cmake_parse_arguments(ARG "" "LAYER;TESTDATA" "SOURCES;LIBS" ${ARGN})
  add_gtest_program(${MODULE}_test ${ARG_SOURCES})
  target_link_libraries(${MODULE}_test PRIVATE ${ARG_LIBS})
  target_compile_definitions(${MODULE}_test PRIVATE PANDO_TESTDATA="${ARG_TESTDATA}")
  if(MODULE IN_LIST PANDO_SHORT_TESTS)
    set(ARG_LAYER short)
  elseif(NOT PANDO_LAYER_TESTS)
    pando_test(${MODULE} LABELS unit COMMAND ${MODULE}_test --gtest_brief=1)
    return()
  endif()

  set_target_properties(${MODULE}_test PROPERTIES EXCLUDE_FROM_ALL ON)
  set(program ${ARG_LAYER}_tests)
  if(NOT TARGET ${program})
    add_gtest_program(${program})
    pando_test(${ARG_LAYER} LABELS unit COMMAND ${program} --gtest_brief=1)
  endif()
  set(text "#undef PANDO_TESTDATA\n#define PANDO_TESTDATA \"${ARG_TESTDATA}\"\n")
  foreach(source IN LISTS ARG_SOURCES)
    string(APPEND text "#include \"${source}\"\n")
  endforeach()
  file(CONFIGURE OUTPUT ${CMAKE_BINARY_DIR}/layers/${MODULE}.cc CONTENT "${text}")
  target_sources(${program} PRIVATE ${CMAKE_BINARY_DIR}/layers/${MODULE}.cc)
  target_link_libraries(${program} PRIVATE ${ARG_LIBS})
endfunction()
