# Fault injection in ensembles of real servers, written in Go (README.md). The stubs are generated
# in gen/, which git ignores. go.mod also pins the versions of the generators.
set(tools_dir ${CMAKE_CURRENT_BINARY_DIR}/tools)
set(tools ${tools_dir}/protoc-gen-go ${tools_dir}/protoc-gen-go-grpc)
add_custom_command(
  OUTPUT ${tools}
  COMMAND go build -o ${tools_dir}/ google.golang.org/protobuf/cmd/protoc-gen-go
    google.golang.org/grpc/cmd/protoc-gen-go-grpc
  DEPENDS go.mod go.sum
  WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR}
  COMMENT "go build protoc-gen-go, protoc-gen-go-grpc"
  VERBATIM)

# Go requires the packages to be inside the module. Their import path is that of the folder. The one
# in go_package does not matter, because no proto package imports another.
set(protos_dir ${CMAKE_SOURCE_DIR}/protos)
set(stubs_dir ${CMAKE_CURRENT_SOURCE_DIR}/gen)
file(GLOB protos CONFIGURE_DEPENDS RELATIVE ${protos_dir} ${protos_dir}/pando/v1/*.proto)
list(TRANSFORM protos PREPEND ${protos_dir}/ OUTPUT_VARIABLE proto_files)
set(stubs ${CMAKE_CURRENT_BINARY_DIR}/stubs.stamp)
add_custom_command(
  OUTPUT ${stubs}
  COMMAND ${CMAKE_COMMAND} -E rm -rf ${stubs_dir}
  COMMAND ${CMAKE_COMMAND} -E make_directory ${stubs_dir}
  COMMAND protobuf::protoc -I${protos_dir}
    --plugin=${tools_dir}/protoc-gen-go --plugin=${tools_dir}/protoc-gen-go-grpc
    --go_out=${stubs_dir} --go_opt=paths=source_relative
    --go-grpc_out=${stubs_dir} --go-grpc_opt=paths=source_relative ${protos}
  COMMAND ${CMAKE_COMMAND} -E touch ${stubs}
  DEPENDS ${tools} ${proto_files}
  COMMENT "protoc --go_out pando/v1"
  VERBATIM)
# Without a target of their own, the stubs would wait for pandod, which the linter does not need.
add_custom_target(cluster_stubs DEPENDS ${stubs})

# One binary for each package with tests. vet is like -Wall -Werror for C++.
file(GLOB_RECURSE go_files CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*.go)
list(FILTER go_files EXCLUDE REGEX "/gen/")
set(cluster ${CMAKE_RUNTIME_OUTPUT_DIRECTORY}/pando_cluster)
set(binaries ${cluster})
set(compile COMMAND go test -c -o ${cluster} ./scenarios)
foreach(package check network)
  set(binary ${CMAKE_RUNTIME_OUTPUT_DIRECTORY}/cluster_${package}_test)
  list(APPEND binaries ${binary})
  list(APPEND compile COMMAND go test -c -o ${binary} ./${package})
  pando_test(cluster_${package} LABELS go NEEDS pando_cluster COMMAND ${binary})
endforeach()
add_custom_command(
  OUTPUT ${binaries}
  COMMAND go vet ./...
  ${compile}
  DEPENDS ${stubs} ${go_files} go.mod go.sum
  WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR}
  COMMENT "go vet, go test -c tests/cluster"
  VERBATIM)
add_custom_target(pando_cluster DEPENDS ${binaries})

# The library that slows a server's disk. The tests look for it beside the programs.
add_library(cluster_faults MODULE EXCLUDE_FROM_ALL ${CMAKE_SOURCE_DIR}/tests/doctor/faults.cc)
set_target_properties(cluster_faults PROPERTIES
  LIBRARY_OUTPUT_DIRECTORY ${CMAKE_RUNTIME_OUTPUT_DIRECTORY})
add_dependencies(pando_cluster cluster_stubs pandod pandod_next cluster_faults)

# Runs alone, because the servers must notice faults in time.
pando_test(pando_cluster_short LABELS go NEEDS pando_cluster
  COMMAND ${cluster} -test.v -test.run "^TestShort$")
set_tests_properties(pando_cluster_short PROPERTIES RUN_SERIAL ON)
