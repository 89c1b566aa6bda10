# Compiles nearly all modules of the server as two units, which takes clang about half as long as a unit for each.
# It is for builds that are made once and not optimized: those of the short runs with sanitizers, and that of an
# earlier release in CI. CMAKE_PROJECT_pando_INCLUDE names this file, so it also works for a release that lacks it.

# Moves the sources of each module whose folder matches FOLDERS into the library NAME.
function(merge_modules NAME FOLDERS)
  add_library(${NAME} STATIC)
  target_link_libraries(${NAME} PRIVATE pando_warnings)
  set_target_properties(${NAME} PROPERTIES UNITY_BUILD ON UNITY_BUILD_BATCH_SIZE 0)
  get_directory_property(targets DIRECTORY services BUILDSYSTEM_TARGETS)
  foreach(target IN LISTS targets)
    get_target_property(type ${target} TYPE)
    get_target_property(sources ${target} SOURCES)
    if(NOT type STREQUAL STATIC_LIBRARY OR NOT sources MATCHES "/services/(${FOLDERS})/[a-z0-9_]+\\.cc")
      continue()
    endif()
    # The module stays, with its dependencies and the files that need options or a unit of their own.
    set_target_properties(${target} PROPERTIES LINKER_LANGUAGE CXX)
    target_link_libraries(${target} INTERFACE ${NAME})
    target_link_libraries(${NAME} PRIVATE ${target})
    foreach(source IN LISTS sources)
      set(is_special OFF)
      foreach(property COMPILE_OPTIONS COMPILE_DEFINITIONS SKIP_UNITY_BUILD_INCLUSION)
        get_source_file_property(value ${source} TARGET_DIRECTORY ${target} ${property})
        if(value)
          set(is_special ON)
        endif()
      endforeach()
      if(NOT is_special)
        set_source_files_properties(${source} TARGET_DIRECTORY ${target} PROPERTIES HEADER_FILE_ONLY ON)
        target_sources(${NAME} PRIVATE ${source})
      endif()
    endforeach()
  endforeach()
endfunction()

function(merge_server)
  merge_modules(merged_core "(foundation|core|storage)/[a-z_]+|ports/peer/protocol")
  # It has no gRPC and no Asio, so it catches nothing.
  target_compile_options(merged_core PRIVATE -fno-exceptions)
  # server/process is left out, because it has a private name in common with server/data_dir.
  merge_modules(merged_ports "frontend|(network|ports/(grpc|http|zookeeper))(/[a-z_]+)?|ports/peer|\
server(/(audit|config|data_dir|from_zookeeper|monitoring))?")
  target_compile_options(merged_ports PRIVATE -Wno-deprecated-declarations)
endfunction()
cmake_language(DEFER CALL merge_server)
