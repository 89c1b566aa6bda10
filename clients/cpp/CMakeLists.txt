# PandoClient: Pando's client for C++. Can be built and installed on its own:
#
#   cmake -S clients/cpp -B build && cmake --build build && cmake --install build --prefix …
#
# Other projects then use find_package(PandoClient) and link PandoClient::client; FetchContent
# works, too. The package includes the stubs, which it generates from protos/.
# Inside Pando's own build, which also runs its tests, it
# uses the existing stubs.
cmake_minimum_required(VERSION 4.4)
project(PandoClient VERSION 0.7.0 LANGUAGES CXX
  DESCRIPTION "Client for Pando: sessions, watches, locks, elections, registrations and caches")

set(PANDO_PROTOS_DIR ${CMAKE_CURRENT_SOURCE_DIR}/../../protos CACHE PATH "Where pando/v1/*.proto are")
option(PANDO_CLIENT_TESTS "Build the tests, which need GoogleTest and nlohmann_json" OFF)

set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)
# Debian's abseil includes <ciso646>, about which the C++ library warns with #warning.
add_compile_options(-Wno-cpp)
include(cmake/MonotonicWaits.cmake)
if(NOT CMAKE_BUILD_TYPE AND NOT CMAKE_CONFIGURATION_TYPES)
  set(CMAKE_BUILD_TYPE Release)
endif()

find_package(Threads REQUIRED)
find_package(absl REQUIRED)
find_package(gRPC CONFIG REQUIRED)  # and its Protobuf
include(GNUInstallDirs)
include(CMakePackageConfigHelpers)

# --- The library ---------------------------------------------------------------------------------

file(GLOB sources CONFIGURE_DEPENDS src/*.cc)
add_library(pando_client ${sources})
add_library(PandoClient::client ALIAS pando_client)
# Before 1.0, a minor version may change the ABI.
set_target_properties(pando_client PROPERTIES EXPORT_NAME client POSITION_INDEPENDENT_CODE ON
  UNITY_BUILD ON UNITY_BUILD_BATCH_SIZE 16  # gRPC's headers are most of what there is to compile
  VERSION ${PROJECT_VERSION} SOVERSION ${PROJECT_VERSION_MAJOR}.${PROJECT_VERSION_MINOR})
target_compile_features(pando_client PUBLIC cxx_std_23)
target_compile_options(pando_client PRIVATE -Wall -Wextra -Wconversion -Wno-missing-field-initializers)
target_include_directories(pando_client
  PUBLIC $<BUILD_INTERFACE:${CMAKE_CURRENT_SOURCE_DIR}/include>
         $<INSTALL_INTERFACE:${CMAKE_INSTALL_INCLUDEDIR}>
  PRIVATE src)
target_link_libraries(pando_client PUBLIC gRPC::grpc++ protobuf::libprotobuf absl::any_invocable
  absl::log_severity absl::status absl::statusor absl::strings Threads::Threads)
# gRPC's package defines this target if gRPC uses the system's OpenSSL. It then checks keys early.
if(TARGET OpenSSL::Crypto)
  target_compile_definitions(pando_client PRIVATE PANDO_CLIENT_OPENSSL)
  target_link_libraries(pando_client PRIVATE OpenSSL::Crypto)
endif()
if(NOT TARGET pando_protos)
  include(cmake/Stubs.cmake)
  target_sources(pando_client PRIVATE $<TARGET_OBJECTS:pando_client_stubs>)
  add_dependencies(pando_client pando_client_stubs)
  target_include_directories(pando_client SYSTEM PUBLIC $<BUILD_INTERFACE:${stubs_dir}>)
else()
  target_link_libraries(pando_client PUBLIC pando_protos)
  # Here only programs link it, so it can share their precompiled headers.
  set_target_properties(pando_client PROPERTIES POSITION_INDEPENDENT_CODE OFF UNITY_BUILD_BATCH_SIZE 0)
  pando_build_quickly(pando_client)
endif()

# --- Tests ---------------------------------------------------------------------------------------

if(PANDO_CLIENT_TESTS)
  add_subdirectory(tests)
endif()

# --- The package ---------------------------------------------------------------------------------

if(NOT PROJECT_IS_TOP_LEVEL)
  return()
endif()
set(package_dir ${CMAKE_INSTALL_LIBDIR}/cmake/PandoClient)
install(TARGETS pando_client EXPORT PandoClientTargets)
install(EXPORT PandoClientTargets NAMESPACE PandoClient:: DESTINATION ${package_dir})
install(FILES LICENSE README.md DESTINATION ${CMAKE_INSTALL_DOCDIR})
install(DIRECTORY include/ DESTINATION ${CMAKE_INSTALL_INCLUDEDIR})
install(DIRECTORY ${stubs_dir}/pando/v1 DESTINATION ${CMAKE_INSTALL_INCLUDEDIR}/pando
  FILES_MATCHING PATTERN *.h)
configure_package_config_file(cmake/PandoClientConfig.cmake.in PandoClientConfig.cmake
  INSTALL_DESTINATION ${package_dir})
# A project that asks for an earlier release compiles with this one.
write_basic_package_version_file(PandoClientConfigVersion.cmake COMPATIBILITY SameMajorVersion)
install(FILES ${CMAKE_CURRENT_BINARY_DIR}/PandoClientConfig.cmake
  ${CMAKE_CURRENT_BINARY_DIR}/PandoClientConfigVersion.cmake DESTINATION ${package_dir})
