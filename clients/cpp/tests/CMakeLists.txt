# The tests of the package: unit tests, and the scenarios of tests/conformance with three real
# servers. Run by `make test-clients`, and in Pando's own build by tests/conformance.
find_package(GTest REQUIRED)
find_package(nlohmann_json REQUIRED)

add_executable(pando_client_test
  access_test.cc
  answers_test.cc
  backlog_test.cc
  budgets_test.cc
  caches_test.cc
  calls_test.cc
  credentials_test.cc
  endpoints_test.cc
  ensemble.cc
  faults_test.cc
  idle.cc
  lock_scenarios_test.cc
  lock_test.cc
  main.cc
  outages_test.cc
  packages_test.cc
  plain_calls_test.cc
  profile_test.cc
  programs_test.cc
  proxy_test.cc
  recovery_test.cc
  scratch_folder.cc
  sessions_test.cc
  sharing_test.cc
  steered_proxy.cc
  tls_test.cc
  watches_test.cc
  watching_test.cc
  world.cc)
# For unit tests of internal classes.
target_include_directories(pando_client_test PRIVATE ${PROJECT_SOURCE_DIR}/src)
target_compile_options(pando_client_test PRIVATE -Wall -Wextra -Wno-missing-field-initializers)
target_link_libraries(pando_client_test PRIVATE PandoClient::client GTest::gtest GTest::gmock
  nlohmann_json::nlohmann_json)
if(NOT PROJECT_IS_TOP_LEVEL)
  # Halves the compile time of the tests. The library itself is optimised.
  target_compile_options(pando_client_test PRIVATE -O0)
  set_target_properties(pando_client_test PROPERTIES EXCLUDE_FROM_ALL ON UNITY_BUILD_BATCH_SIZE 16)
  return()
endif()

# Builds each C++ block of the README as it is printed, as readme_1, readme_2 and so on beside the
# tests, which run them.
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/README.md)
file(READ ${PROJECT_SOURCE_DIR}/README.md rest)
set(number 0)
while(rest MATCHES "\n```cpp\n([^`]*)```(.*)")
  math(EXPR number "${number} + 1")
  set(program "${CMAKE_MATCH_1}")
  set(rest "${CMAKE_MATCH_2}")
  file(CONFIGURE OUTPUT readme_${number}.cc CONTENT "@program@" @ONLY)
  add_executable(readme_${number} ${CMAKE_CURRENT_BINARY_DIR}/readme_${number}.cc)
  target_compile_options(readme_${number} PRIVATE -O0 -Wall)
  target_link_libraries(readme_${number} PRIVATE PandoClient::client)
  add_dependencies(pando_client_test readme_${number})
endwhile()
