# pando: the command line. Like every client, it can use the public protos and clients/cpp, and no modules of services/
# except base, model (rules of paths), codec (format of backups), acl and quota (their rules), tls
# (certificates) and jute (ZooKeeper's encoding). The implementation of `pando bench` is in bench/.
find_package(nlohmann_json REQUIRED)
find_package(CLI11 CONFIG REQUIRED)

file(GLOB sources CONFIGURE_DEPENDS
  *.cc certs/*.cc commands/*.cc dev/*.cc doctor/*.cc mirror/*.cc subtree/*.cc tls/*.cc zookeeper/*.cc)
file(GLOB tests CONFIGURE_DEPENDS
  *_test.cc certs/*_test.cc console/*_test.cc dev/*_test.cc doctor/*_test.cc mirror/*_test.cc
  subtree/*_test.cc tls/*_test.cc zookeeper/*_test.cc)
list(REMOVE_ITEM sources ${tests} ${CMAKE_CURRENT_SOURCE_DIR}/main.cc)

# The include root is a folder with one link, as for every module (cmake/PandoModule.cmake).
set(include_root ${CMAKE_BINARY_DIR}/include/cli)
file(MAKE_DIRECTORY ${include_root})
file(CREATE_LINK ${CMAKE_CURRENT_SOURCE_DIR} ${include_root}/cli SYMBOLIC)

add_library(pando_cli STATIC ${sources})
target_include_directories(pando_cli PUBLIC ${include_root})
target_link_libraries(pando_cli
  PUBLIC pando_client pando_base pando_model pando_codec pando_acl pando_quota pando_tls pando_jute pando_protos gRPC::grpc++ OpenSSL::Crypto CLI11::CLI11 nlohmann_json::nlohmann_json
  PRIVATE pando_load pando_warnings)
target_compile_definitions(pando_cli PRIVATE PANDO_VERSION="${PROJECT_VERSION}")
# Each unit costs half a minute for the inline code of CLI11, JSON and gRPC alone.
set_target_properties(pando_cli PROPERTIES UNITY_BUILD_BATCH_SIZE 36)

# It reads ZooKeeper's files.
target_link_libraries(pando_cli PUBLIC pando_migration pando_takeover)
# It opens connections to ZooKeeper, and to find out what listens at an address.
target_link_libraries(pando_cli PUBLIC pando_net)

# The commands start the console, and the console uses their connections.
add_subdirectory(console)
target_link_libraries(pando_cli PRIVATE pando_console)

add_executable(pando main.cc)
target_link_libraries(pando PRIVATE pando_cli pando_warnings)

if(PANDO_TESTS)
  add_executable(cli_test ${tests})
  target_link_libraries(cli_test PRIVATE pando_cli pando_warnings
    GTest::gtest GTest::gmock GTest::gtest_main)
  pando_build_quickly(cli_test)
  add_test(NAME cli COMMAND cli_test --gtest_brief=1)
  set_tests_properties(cli PROPERTIES LABELS unit TIMEOUT 300)
endif()
