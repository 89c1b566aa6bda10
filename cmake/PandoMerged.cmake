# Compiles both programs in a few large units, which takes clang about half as long as a unit for each module.
# It is for builds that are made once and not optimized: those of the short runs with sanitizers, and that of an
# earlier release in CI. CMAKE_PROJECT_pando_INCLUDE names this file, so it also works for a release that lacks it.
include(${CMAKE_CURRENT_LIST_DIR}/PandoMergeUnits.cmake)

# Moves the sources of each module whose folder matches FOLDERS into the library NAME.
function(merge_modules NAME FOLDERS)
  add_library(${NAME} STATIC)
  get_directory_property(targets DIRECTORY services BUILDSYSTEM_TARGETS)
  foreach(target IN LISTS targets)
    get_target_property(type ${target} TYPE)
    get_target_property(sources ${target} SOURCES)
    if(type STREQUAL STATIC_LIBRARY AND sources MATCHES "/services/(${FOLDERS})/[a-z0-9_]+\\.cc")
      pando_merge_units(${NAME} ${target})
    endif()
  endforeach()
endfunction()

function(merge_programs)
  merge_modules(merged_core "(foundation|core|storage)/[a-z_]+|ports/peer/protocol")
  # It has no gRPC and no Asio, so it catches nothing.
  target_compile_options(merged_core PRIVATE -fno-exceptions)
  # server/process is left out, because it has a private name in common with server/data_dir.
  merge_modules(merged_ports "frontend|(network|ports/(grpc|http|zookeeper))(/[a-z_]+)?|ports/peer|\
server(/(audit|config|data_dir|from_zookeeper|monitoring))?")
  target_compile_options(merged_ports PRIVATE -Wno-deprecated-declarations)
  pando_merge_units(pando_cli pando_cli_core pando_client pando_load)
  pando_merge_units(pando_protos pando_other_protos)
  # The short runs build only the server, which uses none of the generated stubs.
  if(PANDO_SANITIZE)
    get_target_property(sources pando_protos SOURCES)
    list(FILTER sources EXCLUDE REGEX "\\.grpc\\.pb\\.cc$")
    set_target_properties(pando_protos PROPERTIES SOURCES "${sources}")
  endif()
endfunction()
cmake_language(DEFER CALL merge_programs)
