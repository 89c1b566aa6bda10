# pando_module(FOLDER [THREADS] [PARTS folder...]
#              [DEPS module...] [LIBS target...] [TEST_DEPS module...] [TEST_LIBS target...])
#
# One library per folder, named after it. A module's only include root of its own is a folder with one
# link in it, `<NAME>` -> FOLDER, so `#include "raft/raft.h"` compiles only in a module
# that lists raft in DEPS (or in whose DEPS a header needs it). An undeclared include is a compile
# error; tests/graph proves it. Sources and tests are globbed: a hand-kept list loses tests.
#
# `*_test.cc`, and what lies in testing/, become the test binary <NAME>_test, which may see
# TEST_DEPS too (cmake/PandoTests.cmake);
# `*_bench.cc` become <NAME>_bench, on Google Benchmark.
#
# PARTS: subfolders whose files belong to the module too.
#
# THREADS: its tests run several threads. They are labelled `threads`, and the target `threads` builds
# them: in the others there is nothing for a thread sanitizer to find.
if(PANDO_TESTS)
  find_package(benchmark)
endif()
add_custom_target(threads)

# For code that runs seldom, such as tests and the parsers of flags.
function(pando_build_quickly TARGET)
  target_compile_options(${TARGET} PRIVATE $<$<CONFIG:RelWithDebInfo>:-Og>)
endfunction()

function(pando_module FOLDER)
  cmake_parse_arguments(ARG "THREADS" "" "PARTS;DEPS;LIBS;TEST_DEPS;TEST_LIBS" ${ARGN})
  cmake_path(ABSOLUTE_PATH FOLDER NORMALIZE OUTPUT_VARIABLE source_dir)
  cmake_path(GET source_dir FILENAME NAME)
  set(include_root ${CMAKE_BINARY_DIR}/include/${NAME})
  file(MAKE_DIRECTORY ${include_root})
  file(CREATE_LINK ${source_dir} ${include_root}/${NAME} SYMBOLIC)

  file(GLOB sources CONFIGURE_DEPENDS ${source_dir}/*.cc)
  file(GLOB tests CONFIGURE_DEPENDS ${source_dir}/*_test.cc ${source_dir}/testing/*.cc)
  foreach(part IN LISTS ARG_PARTS)
    file(GLOB more CONFIGURE_DEPENDS ${source_dir}/${part}/*.cc)
    list(APPEND sources ${more})
    list(FILTER more INCLUDE REGEX "_test\\.cc$")
    list(APPEND tests ${more})
  endforeach()
  file(GLOB benches CONFIGURE_DEPENDS ${source_dir}/*_bench.cc)
  # main.cc is linked into a binary by whoever owns it; in the library it would meet gtest's main.
  # The same holds for allocator.cc, which would replace a sanitizer's operator new.
  list(REMOVE_ITEM sources ${tests} ${benches} ${source_dir}/main.cc ${source_dir}/allocator.cc)

  list(TRANSFORM ARG_DEPS PREPEND pando_)
  list(TRANSFORM ARG_TEST_DEPS PREPEND pando_)
  if(sources)
    add_library(pando_${NAME} STATIC ${sources})
    target_include_directories(pando_${NAME} PUBLIC ${include_root})
    target_link_libraries(pando_${NAME} PUBLIC ${ARG_DEPS} ${ARG_LIBS} PRIVATE pando_warnings)
  else()
    add_library(pando_${NAME} INTERFACE)
    target_include_directories(pando_${NAME} INTERFACE ${include_root})
    target_link_libraries(pando_${NAME} INTERFACE ${ARG_DEPS} ${ARG_LIBS})
  endif()

  if(tests AND PANDO_TESTS)
    # The first folder of a module's path is its layer.
    string(REGEX MATCH "[a-z]+" layer ${FOLDER})
    pando_unit_tests(${NAME} LAYER ${layer} TESTDATA ${source_dir}/testdata SOURCES ${tests}
      LIBS pando_${NAME} ${ARG_TEST_DEPS} ${ARG_TEST_LIBS})
    if(ARG_THREADS AND NOT PANDO_LAYER_TESTS)
      set_property(TEST ${NAME} APPEND PROPERTY LABELS threads)
      add_dependencies(threads ${NAME}_test)
    endif()
  endif()
  if(benches AND benchmark_FOUND)
    add_executable(${NAME}_bench EXCLUDE_FROM_ALL ${benches})
    target_link_libraries(${NAME}_bench PRIVATE pando_${NAME} ${ARG_TEST_DEPS}
      pando_warnings benchmark::benchmark_main)
  endif()
endfunction()
