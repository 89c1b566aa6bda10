# The floor of unary calls in `scripts/bench compare`.
find_package(PkgConfig REQUIRED)
pkg_check_modules(jemalloc REQUIRED IMPORTED_TARGET jemalloc)
add_executable(bare_grpc EXCLUDE_FROM_ALL main.cc)
target_link_libraries(bare_grpc PRIVATE pando_transport absl::synchronization pando_warnings
  -Wl,--no-as-needed PkgConfig::jemalloc -Wl,--as-needed)
