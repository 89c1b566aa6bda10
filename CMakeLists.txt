cmake_minimum_required(VERSION 3.23)
file(STRINGS VERSION version)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS VERSION)
project(pando VERSION ${version} LANGUAGES C CXX)

set(CMAKE_CXX_STANDARD 20)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/bin)

option(PANDO_GRPC "Build what needs gRPC: protos, api, peer, server, clients" ON)
option(PANDO_TESTS "Build the tests and benchmarks, which need GoogleTest, Python and Go" ON)
option(PANDO_FUZZ "Build the libFuzzer targets under tests/fuzz (clang only)" OFF)
option(PANDO_PRECOMPILE "Precompile the headers of libraries, see cmake/precompiled" OFF)
set(PANDO_SANITIZE "" CACHE STRING "Argument of -fsanitize=, empty for none")
set(PANDO_GRPC_PREFIX "" CACHE PATH "Folder with another gRPC, Protobuf and abseil than the system's")

list(APPEND CMAKE_MODULE_PATH ${CMAKE_SOURCE_DIR}/cmake)
include(PandoToolchain)
include(PandoModule)

# Most of what there is to compile is templates from headers, which each unit instantiates again.
set(CMAKE_UNITY_BUILD ON)
set(CMAKE_UNITY_BUILD_BATCH_SIZE 16)

if(PANDO_GRPC)
  # It finds the Protobuf that it was built with. A newer one fails if another search came first.
  find_package(gRPC CONFIG REQUIRED)
endif()

enable_testing()
# Of the tests that run servers: tests/harness/system.py says why the log's files are small.
set(PANDO_TEST_ENVIRONMENT "PANDO_BIN=${CMAKE_RUNTIME_OUTPUT_DIRECTORY}"
  "PYTHONPATH=${CMAKE_SOURCE_DIR}/tests:${CMAKE_SOURCE_DIR}/scripts"
  PYTHONDONTWRITEBYTECODE=1 PANDO_WAL_SEGMENT_BYTES=4MiB)
add_subdirectory(services)
if(PANDO_GRPC)
  add_subdirectory(protos)
  set(PANDO_CLIENT_TESTS ${PANDO_TESTS})
  add_subdirectory(clients/cli/bench)
  add_subdirectory(clients/cli)
  add_subdirectory(clients/cpp)
  if(PANDO_TESTS)
    add_subdirectory(clients/go)
  endif()
  include(PandoInstall)
endif()
if(PANDO_TESTS)
  add_subdirectory(tests)
endif()
if(PANDO_PRECOMPILE)
  add_subdirectory(cmake/precompiled)
endif()
