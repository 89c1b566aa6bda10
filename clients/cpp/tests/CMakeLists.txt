# The tests of the package: unit tests, and the scenarios of tests/conformance with three real
# servers. Run by `make test-clients`, and in Pando's own build by tests/conformance.
find_package(GTest REQUIRED)
find_package(nlohmann_json REQUIRED)

add_executable(pando_client_test
  backlog_test.cc
  budgets_test.cc
  caches_test.cc
  calls_test.cc
  endpoints_test.cc
  ensemble.cc
  faults_test.cc
  idle.cc
  lock_scenarios_test.cc
  lock_test.cc
  main.cc
  packages_test.cc
  programs_test.cc
  recovery_test.cc
  sessions_test.cc
  sharing_test.cc
  tls_test.cc
  watches_test.cc
  watching_test.cc
  world.cc)
# For unit tests of internal classes.
target_include_directories(pando_client_test PRIVATE ${PROJECT_SOURCE_DIR}/src)
target_compile_options(pando_client_test PRIVATE -Wall -Wextra -Wno-missing-field-initializers
  # GCC 12 has false positives at -O3, also in GoogleTest.
  $<$<CXX_COMPILER_ID:GNU>:-Wno-restrict>)
target_link_libraries(pando_client_test PRIVATE PandoClient::client GTest::gtest GTest::gmock
  nlohmann_json::nlohmann_json)
if(NOT PROJECT_IS_TOP_LEVEL)
  # Halves the compile time of the tests. The library itself is optimised.
  target_compile_options(pando_client_test PRIVATE -O0)
endif()
