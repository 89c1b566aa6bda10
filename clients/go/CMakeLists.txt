# The Go client's tests as a program, which tests/conformance runs.
find_program(PANDO_GO go)
if(NOT PANDO_GO)
  set(PANDO_GO_CLIENT_TEST "echo Go 1.25 or newer is missing && false" PARENT_SCOPE)
  return()
endif()

set(binary ${CMAKE_RUNTIME_OUTPUT_DIRECTORY}/go_client_test)
file(GLOB_RECURSE go_files CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*.go)
add_custom_command(
  OUTPUT ${binary}
  COMMAND ${PANDO_GO} vet . ./pandotest
  COMMAND ${PANDO_GO} test -c -o ${binary} .
  DEPENDS ${go_files} go.mod go.sum
  WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR}
  COMMENT "go vet, go test -c clients/go"
  VERBATIM)
add_custom_target(go_client ALL DEPENDS ${binary})
add_dependencies(go_client pandod pando)

# `make test-clients` runs these tests, which wait for several session timeouts.
set(slow "TestSpreading|TestAMoveHas.*|TestNameWithAddresses|TestRestoreRefused|TestSlowCallback")
set(PANDO_GO_CLIENT_TEST "${binary} -test.v -test.timeout 240s \
-test.skip '^(TestPipelineThroughput|TestIdleSession|TestExamples|${slow})$'" PARENT_SCOPE)

# tests/cluster makes the same stubs, with generators of the same versions.
add_test(NAME go_client_stubs COMMAND diff -r -I "^// .*protoc  *v"
  ${CMAKE_SOURCE_DIR}/tests/cluster/gen ${CMAKE_CURRENT_SOURCE_DIR}/gen)
set_tests_properties(go_client_stubs PROPERTIES LABELS clients)
