# Tests of the real binaries, with Python's standard library. Each *_test.py is one test for ctest.
find_package(Python3 REQUIRED COMPONENTS Interpreter)

file(GLOB tests CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*/*_test.py)
foreach(test ${tests})
  cmake_path(GET test STEM name)
  add_test(NAME e2e_${name} COMMAND ${Python3_EXECUTABLE} ${test})
  set_tests_properties(e2e_${name} PROPERTIES
    LABELS e2e TIMEOUT 600
    ENVIRONMENT "${PANDO_TEST_ENVIRONMENT}")
endforeach()

# These need the machine to themselves: one saturates three servers, which must keep their leader, and
# one opens all its connections before the first is closed for its silence.
set_tests_properties(e2e_zookeeper_burst_test e2e_zookeeper_idle_tls_test PROPERTIES RUN_SERIAL ON)

# TSan maps new shadow memory for each copy of a large value. With small pages, their faults take
# most of this test's time.
if(PANDO_SANITIZE STREQUAL thread)
  set_tests_properties(e2e_large_nodes_test PROPERTIES
    ENVIRONMENT_MODIFICATION "TSAN_OPTIONS=path_list_append:no_huge_pages_for_shadow=0")
endif()
