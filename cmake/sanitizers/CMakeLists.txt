# Makes the presets asan and tsan quick to build. Added last, because it adjusts the other targets.
#
# Everything is compiled without optimization and with precompiled headers of other projects. The
# exception is the code in which the simulator and the crash tests spend their time under ASan.

set(common
  <algorithm> <array> <atomic> <chrono> <condition_variable> <deque> <filesystem> <fstream>
  <functional> <future> <list> <map> <memory> <mutex> <optional> <set> <span> <sstream> <string>
  <thread> <variant> <vector>
  <absl/container/btree_map.h> <absl/container/btree_set.h> <absl/container/flat_hash_map.h>
  <absl/container/flat_hash_set.h> <absl/container/inlined_vector.h> <absl/status/statusor.h>
  <absl/strings/str_cat.h> <absl/strings/str_format.h> <absl/strings/str_join.h>
  <absl/strings/str_split.h>)

# A set is compiled only if a target that uses it is.
function(header_set NAME)
  file(CONFIGURE OUTPUT ${NAME}.cc CONTENT "")
  add_library(headers_${NAME} OBJECT EXCLUDE_FROM_ALL ${CMAKE_CURRENT_BINARY_DIR}/${NAME}.cc)
  target_precompile_headers(headers_${NAME} PRIVATE ${common} ${ARGN})
  # As GoogleTest's package defines it for the tests.
  target_compile_definitions(headers_${NAME} PRIVATE GTEST_HAS_PTHREAD=1)
endfunction()
header_set(optimized)
target_compile_options(headers_optimized PRIVATE -O1)
header_set(plain <gmock/gmock.h>)
header_set(asio <gmock/gmock.h> <asio.hpp>)
header_set(grpc <gmock/gmock.h> <asio.hpp> <grpcpp/grpcpp.h> <google/protobuf/message.h>
  <nlohmann/json.hpp>)

# Sets OUT to TARGET and all that it links, directly or not.
function(linked_by TARGET OUT)
  set(found)
  set(left ${TARGET})
  while(left)
    list(POP_FRONT left next)
    if(TARGET "${next}" AND NOT next IN_LIST found)
      list(APPEND found ${next})
      get_property(own TARGET ${next} PROPERTY LINK_LIBRARIES)
      get_property(passed_on TARGET ${next} PROPERTY INTERFACE_LINK_LIBRARIES)
      list(APPEND left ${own} ${passed_on})
    endif()
  endwhile()
  set(${OUT} ${found} PARENT_SCOPE)
endfunction()

function(adjust_target TARGET)
  foreach(property TYPE SOURCES SOURCE_DIR COMPILE_OPTIONS POSITION_INDEPENDENT_CODE)
    get_target_property(${property} ${TARGET} ${property})
  endforeach()
  # Clang refuses headers that were compiled with other options.
  if(NOT TYPE MATCHES "EXECUTABLE|STATIC_LIBRARY" OR POSITION_INDEPENDENT_CODE OR
     COMPILE_OPTIONS MATCHES "-O[1-3]")
    return()
  endif()
  foreach(source IN LISTS SOURCES)
    cmake_path(ABSOLUTE_PATH source BASE_DIRECTORY ${SOURCE_DIR})
    get_source_file_property(options ${source} TARGET_DIRECTORY ${TARGET} COMPILE_OPTIONS)
    if(options)
      set_source_files_properties(${source} TARGET_DIRECTORY ${TARGET}
        PROPERTIES SKIP_PRECOMPILE_HEADERS ON)
    endif()
  endforeach()

  linked_by(${TARGET} libraries)
  if(PANDO_SANITIZE MATCHES address AND TYPE STREQUAL STATIC_LIBRARY AND
     SOURCES MATCHES "/(services/(foundation|core|storage)|tests/sim)/")
    target_compile_options(${TARGET} PRIVATE -O1)
    set(headers optimized)
  elseif(gRPC::grpc++ IN_LIST libraries)
    set(headers grpc)
  elseif(pando_net IN_LIST libraries)
    set(headers asio)
  else()
    set(headers plain)
  endif()
  target_precompile_headers(${TARGET} REUSE_FROM headers_${headers})
endfunction()

function(adjust_folder FOLDER)
  get_directory_property(targets DIRECTORY ${FOLDER} BUILDSYSTEM_TARGETS)
  get_directory_property(folders DIRECTORY ${FOLDER} SUBDIRECTORIES)
  list(REMOVE_ITEM folders ${CMAKE_CURRENT_SOURCE_DIR})
  foreach(target IN LISTS targets)
    adjust_target(${target})
  endforeach()
  foreach(folder IN LISTS folders)
    adjust_folder(${folder})
  endforeach()
endfunction()
adjust_folder(${CMAKE_SOURCE_DIR})
