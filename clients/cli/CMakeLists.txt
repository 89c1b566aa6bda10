# pando: the command line. Like every client, it can use the public protos and clients/cpp. Of the
# modules of services/, it uses only those in `libraries`. README.md describes the folders.
find_package(nlohmann_json REQUIRED)
find_package(CLI11 CONFIG REQUIRED)
find_package(Boost CONFIG REQUIRED)

set(libraries
  pando_client pando_protos pando_base
  pando_model pando_acl pando_quota pando_recipe  # the rules of paths, ACLs, quotas and locks
  pando_codec                                     # the format of backups
  pando_jute pando_migration pando_takeover       # ZooKeeper's protocol and files
  pando_net pando_tls)

# The include root is a folder with one link, as for every module (cmake/PandoModule.cmake).
set(include_root ${CMAKE_BINARY_DIR}/include/cli)
file(MAKE_DIRECTORY ${include_root})
file(CREATE_LINK ${CMAKE_CURRENT_SOURCE_DIR} ${include_root}/cli SYMBOLIC)

# cli_library(NAME OPTIMIZATION FOLDER...) compiles the folders as one unit, because each further
# unit would compile the inline code of gRPC and JSON again.
function(cli_library NAME OPTIMIZATION)
  list(TRANSFORM ARGN APPEND /*.cc OUTPUT_VARIABLE patterns)
  file(GLOB sources CONFIGURE_DEPENDS ${patterns})
  list(FILTER sources EXCLUDE REGEX "_test\\.cc$")
  add_library(${NAME} STATIC ${sources})
  target_include_directories(${NAME} PUBLIC ${include_root})
  target_link_libraries(${NAME} PRIVATE pando_warnings)
  if(CMAKE_BUILD_TYPE MATCHES "^Rel")
    target_compile_options(${NAME} PRIVATE ${OPTIMIZATION})
  endif()
endfunction()

# This code runs once for each node of a tree. Full optimization takes almost twice as long to
# compile, so only the programs that are shipped get it, which are those with the pinned gRPC.
set(core_optimization -Og)
if(PANDO_GRPC_PREFIX)
  set(core_optimization -O2)
endif()
cli_library(pando_cli_core ${core_optimization}
  connection copy files mirror output process snapshot subtree transfer)
target_link_libraries(pando_cli_core PUBLIC pando_load ${libraries} nlohmann_json::nlohmann_json
  PRIVATE Boost::headers absl::time)

# This code mostly waits for a server or for its user.
cli_library(pando_cli -O0 backup certs commands console dev doctor ensemble http setup txn)
# This is the largest unit. It takes the flags of pando_cli_core without depending on that target.
# Otherwise it would be compiled last, while the other processors idle.
target_link_libraries(pando_cli INTERFACE pando_cli_core PUBLIC CLI11::CLI11
  PRIVATE Boost::headers absl::time)
foreach(kind INCLUDE_DIRECTORIES COMPILE_DEFINITIONS COMPILE_OPTIONS)
  set_property(TARGET pando_cli APPEND PROPERTY ${kind} $<TARGET_PROPERTY:pando_cli_core,INTERFACE_${kind}>)
endforeach()
target_include_directories(pando_cli SYSTEM PRIVATE $<TARGET_PROPERTY:pando_protos,INTERFACE_SYSTEM_INCLUDE_DIRECTORIES>)
add_dependencies(pando_cli pando_generate_protos)
# The version is a unit of its own, so that a new one compiles nothing else.
set_source_files_properties(commands/version.cc PROPERTIES SKIP_PRECOMPILE_HEADERS ON
  COMPILE_DEFINITIONS PANDO_VERSION="${PROJECT_VERSION}")

file(GLOB page CONFIGURE_DEPENDS console/page/*)
set(embedded ${CMAKE_CURRENT_BINARY_DIR}/page_files.cc)
add_custom_command(OUTPUT ${embedded} DEPENDS_EXPLICIT_ONLY
  COMMAND ${CMAKE_COMMAND} -DFOLDER=${CMAKE_CURRENT_SOURCE_DIR}/console/page -DOUTPUT=${embedded}
    -P ${CMAKE_CURRENT_SOURCE_DIR}/console/embed.cmake
  DEPENDS ${page} console/embed.cmake COMMENT "Embedding the console's page" VERBATIM)
# The page is a unit of its own, so that a change of it compiles nothing else.
set_source_files_properties(${embedded} PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
target_sources(pando_cli PRIVATE ${embedded})

# The linker keeps the first copy of each inline function, such as those of std::string. The code of
# `pando bench` therefore comes first, or it would call the less optimized copies of the other units.
add_executable(pando main.cc)
foreach(library load net migration protos cli_core)
  target_sources(pando PRIVATE $<TARGET_OBJECTS:pando_${library}>)
endforeach()
if(CMAKE_BUILD_TYPE MATCHES "^Rel" AND PANDO_UNITY)
  # No other unit has the flags of pando_cli, and main.cc includes almost nothing.
  set_target_properties(pando pando_cli PROPERTIES DISABLE_PRECOMPILE_HEADERS ON)
endif()
target_link_libraries(pando PRIVATE pando_rpc ${libraries} pando_cli pando_warnings)

if(PANDO_TESTS)
  file(GLOB tests CONFIGURE_DEPENDS */*_test.cc)
  list(FILTER tests EXCLUDE REGEX "/bench/[^/]*$")
  pando_unit_tests(cli LAYER cli SOURCES ${tests} LIBS pando_cli)
endif()
