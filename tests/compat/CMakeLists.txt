# ZooKeeper compatibility tests (README.md). Those that need a real ZooKeeper are run by
# scripts/compat, not here.
find_program(PANDO_GO go)
if(NOT PANDO_GO)
  add_test(NAME compat_units COMMAND ${CMAKE_COMMAND} -E echo "Go 1.24 or newer is missing")
  set_tests_properties(compat_units PROPERTIES LABELS unit FAIL_REGULAR_EXPRESSION missing)
  return()
endif()

set(units ${CMAKE_RUNTIME_OUTPUT_DIRECTORY}/compat_units)
set(compare ${CMAKE_RUNTIME_OUTPUT_DIRECTORY}/compat_compare)
set(reconnect ${CMAKE_RUNTIME_OUTPUT_DIRECTORY}/compat_reconnect)
set(words ${CMAKE_RUNTIME_OUTPUT_DIRECTORY}/compat_words)
set(gozk ${CMAKE_RUNTIME_OUTPUT_DIRECTORY}/compat_gozk)
set(differential ${CMAKE_RUNTIME_OUTPUT_DIRECTORY}/compat_differential)
file(GLOB_RECURSE go_files CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*.go)
add_custom_command(
  OUTPUT ${units} ${compare} ${reconnect} ${words} ${gozk} ${differential}
  COMMAND ${PANDO_GO} vet ./...
  COMMAND ${PANDO_GO} test -c -o ${units} ./shrink
  COMMAND ${PANDO_GO} test -c -o ${compare} ./compare
  COMMAND ${PANDO_GO} test -c -o ${reconnect} ./reconnect
  COMMAND ${PANDO_GO} test -c -o ${words} ./words
  COMMAND ${PANDO_GO} test -c -o ${gozk} ./gozk
  COMMAND ${PANDO_GO} build -o ${differential} ./differential
  DEPENDS ${go_files} go.mod go.sum
  WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR}
  COMMENT "go vet, go build tests/compat"
  VERBATIM)
add_custom_target(pando_compat ALL
  DEPENDS ${units} ${compare} ${reconnect} ${words} ${gozk} ${differential})

add_test(NAME compat_units COMMAND ${units})
add_test(NAME compat_compare COMMAND ${compare})
set_tests_properties(compat_units compat_compare PROPERTIES LABELS unit TIMEOUT 60)

# These start three servers each, and compare them with recordings, so they need no ZooKeeper.
find_package(Python3 REQUIRED COMPONENTS Interpreter)
set(environment ${PANDO_TEST_ENVIRONMENT}
  "COMPAT_RECONNECT=${reconnect}" "COMPAT_WORDS=${words}" "COMPAT_GOZK=${gozk}"
  "COMPAT_DIFFERENTIAL=${differential}")
function(compat_test name)
  add_test(NAME compat_${name} COMMAND ${Python3_EXECUTABLE} ${ARGN}
    WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR})
  set_tests_properties(compat_${name} PROPERTIES LABELS e2e TIMEOUT 600
    ENVIRONMENT "${environment}")
endfunction()
compat_test(reconnect go_suite.py reconnect)
compat_test(words go_suite.py words)
compat_test(gozk go_suite.py gozk)
compat_test(operators operators.py --recorded)
compat_test(differential differential.py --recorded)
compat_test(kazoo kazoo_suite.py --short)
compat_test(kazoo_locks kazoo_locks.py)
compat_test(kazoo_tls kazoo_tls.py)
