# Tests that a module can include only headers of the modules in its DEPS. Each probe is a file that
# is compiled as part of module raft.

# graph_probe(NAME [FAILS_WITH REGEX]): NAME.cc must compile, or fail with a matching message.
function(graph_probe NAME)
  cmake_parse_arguments(ARG "" "FAILS_WITH" "" ${ARGN})
  add_library(graph_${NAME} OBJECT EXCLUDE_FROM_ALL ${NAME}.cc)
  target_link_libraries(graph_${NAME} PRIVATE pando_raft)
  pando_test(graph_${NAME} LABELS graph
    COMMAND ${CMAKE_COMMAND} --build ${CMAKE_BINARY_DIR} --target graph_${NAME})
  set_tests_properties(graph_${NAME} PROPERTIES RESOURCE_LOCK build_dir)
  if(ARG_FAILS_WITH)
    # With this property, the exit status is ignored.
    set_tests_properties(graph_${NAME} PROPERTIES PASS_REGULAR_EXPRESSION "${ARG_FAILS_WITH}")
  endif()
endfunction()

graph_probe(declared)
# The messages of GCC and Clang.
graph_probe(undeclared FAILS_WITH "replica/replica\\.h(: No such file|' file not found)")

# The probe is useless without the header.
if(NOT EXISTS ${CMAKE_SOURCE_DIR}/services/core/replica/replica.h)
  message(FATAL_ERROR "services/core/replica/replica.h does not exist: tests/graph must include another header")
endif()
