# Tests of the real programs, with Python's standard library. Each folder is a subject (tests/README.md).
file(GLOB files CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} */*_test.py)

# Most files wait for their servers most of the time. These keep a processor busy.
set(busy bench client_memory costly_messages herds large_nodes real_input sessions_under_load stranger undo_random
  watch_budget zookeeper_burst zookeeper_idle_tls zookeeper_sizes)

foreach(file IN LISTS files)
  string(REGEX MATCH "^(.*)/(.*)_test\\.py$" matched ${file})
  set(subject ${CMAKE_MATCH_1})
  set(name ${CMAKE_MATCH_2})
  if(NOT TEST smoke_${subject})
    pando_test(smoke_${subject} WEIGHT 2 LABELS smoke
      COMMAND ${Python3_EXECUTABLE} marked.py smoke ${subject})
  endif()
  set(weight 1)
  if(name IN_LIST busy)
    set(weight 4)
  endif()
  pando_test(e2e_${name} WEIGHT ${weight} LABELS long ${subject} NEEDS pandod pandod_next pando
    COMMAND ${Python3_EXECUTABLE} ${file})
endforeach()

# The server of the next version: it supports one more version of the machine.
add_executable(pandod_next EXCLUDE_FROM_ALL ${CMAKE_SOURCE_DIR}/services/server/main.cc next_version.cc)
set_target_properties(pandod_next PROPERTIES DISABLE_PRECOMPILE_HEADERS ON)
target_link_libraries(pandod_next PRIVATE pando_server pando_warnings)

# The commands of docs/api.md use grpcurl, which Debian does not have.
set(grpcurl ${CMAKE_RUNTIME_OUTPUT_DIRECTORY}/grpcurl)
add_custom_command(OUTPUT ${grpcurl}
  COMMAND go build -o ${grpcurl} github.com/fullstorydev/grpcurl/cmd/grpcurl
  DEPENDS manual/tools/go.mod manual/tools/go.sum
  WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR}/manual/tools COMMENT "go build grpcurl" VERBATIM)
add_custom_target(build_grpcurl DEPENDS ${grpcurl})
pando_test(grpcurl_pages WEIGHT 1 LABELS go NEEDS build_grpcurl
  COMMAND ${Python3_EXECUTABLE} manual/grpcurl_pages.py)

# TSan maps new shadow memory for each copy of a large value. With small pages, their faults take
# most of this test's time.
if(PANDO_SANITIZE STREQUAL thread)
  set_tests_properties(e2e_large_nodes PROPERTIES
    ENVIRONMENT_MODIFICATION "TSAN_OPTIONS=path_list_append:no_huge_pages_for_shadow=0")
endif()
