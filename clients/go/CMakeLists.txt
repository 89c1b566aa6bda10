# The Go client's tests, without those that only `make test-clients` runs.
set(binary ${CMAKE_RUNTIME_OUTPUT_DIRECTORY}/go_client_test)
file(GLOB_RECURSE go_files CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*.go)
add_custom_command(
  OUTPUT ${binary}
  COMMAND go vet . ./pandotest
  COMMAND go test -c -o ${binary} .
  DEPENDS ${go_files} go.mod go.sum
  WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR}
  COMMENT "go vet, go test -c clients/go"
  VERBATIM)
add_custom_target(go_client DEPENDS ${binary})

# These measure speed, or wait for several session timeouts.
set(left_out TestPipelineThroughput TestIdleSession TestExamples TestSpreading TestAMoveHas.*
  TestNameWithAddresses TestRestoreRefused TestSlowCallback)
list(JOIN left_out | left_out)
pando_test(go_client WEIGHT 4 LABELS go NEEDS go_client COMMAND ${binary} -test.v
  -test.skip "^(${left_out})$")

# tests/cluster makes the same stubs, with generators of the same versions.
pando_test(go_client_stubs LABELS go NEEDS cluster_stubs COMMAND diff -r -I "^// .*protoc  *v"
  ${CMAKE_SOURCE_DIR}/tests/cluster/gen ${CMAKE_CURRENT_SOURCE_DIR}/gen)
