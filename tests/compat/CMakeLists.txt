# ZooKeeper compatibility tests (README.md). Those that need a real ZooKeeper are run by
# scripts/compat, not here.
set(units ${CMAKE_RUNTIME_OUTPUT_DIRECTORY}/compat_units)
set(compare ${CMAKE_RUNTIME_OUTPUT_DIRECTORY}/compat_compare)
set(reconnect ${CMAKE_RUNTIME_OUTPUT_DIRECTORY}/compat_reconnect)
set(words ${CMAKE_RUNTIME_OUTPUT_DIRECTORY}/compat_words)
set(gozk ${CMAKE_RUNTIME_OUTPUT_DIRECTORY}/compat_gozk)
set(differential ${CMAKE_RUNTIME_OUTPUT_DIRECTORY}/compat_differential)
file(GLOB_RECURSE go_files CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*.go)
add_custom_command(
  OUTPUT ${units} ${compare} ${reconnect} ${words} ${gozk} ${differential}
  COMMAND go vet ./...
  COMMAND go test -c -o ${units} ./shrink
  COMMAND go test -c -o ${compare} ./compare
  COMMAND go test -c -o ${reconnect} ./reconnect
  COMMAND go test -c -o ${words} ./words
  COMMAND go test -c -o ${gozk} ./gozk
  COMMAND go build -o ${differential} ./differential
  DEPENDS ${go_files} go.mod go.sum
  WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR}
  COMMENT "go vet, go build tests/compat"
  VERBATIM)
add_custom_target(pando_compat
  DEPENDS ${units} ${compare} ${reconnect} ${words} ${gozk} ${differential})

pando_test(compat_units LABELS go NEEDS pando_compat COMMAND ${units})
pando_test(compat_compare LABELS go NEEDS pando_compat COMMAND ${compare})

# These start three servers each, and compare them with recordings, so they need no ZooKeeper.
function(compat_test NAME LABELS)
  pando_test(compat_${NAME} WEIGHT 2 LABELS ${LABELS} COMMAND ${Python3_EXECUTABLE} ${ARGN})
  set_property(TEST compat_${NAME} APPEND PROPERTY ENVIRONMENT COMPAT_RECONNECT=${reconnect}
    COMPAT_WORDS=${words} COMPAT_GOZK=${gozk} COMPAT_DIFFERENTIAL=${differential})
endfunction()
compat_test(reconnect go go_suite.py reconnect)
compat_test(words go go_suite.py words)
compat_test(gozk go go_suite.py gozk)
compat_test(differential go differential.py --recorded)
compat_test(operators "long;zookeeper" operators.py --recorded)
compat_test(kazoo "long;zookeeper" kazoo_suite.py --short)
compat_test(kazoo_locks "long;locks" kazoo_locks.py)
compat_test(kazoo_tls "long;tls" kazoo_tls.py)
