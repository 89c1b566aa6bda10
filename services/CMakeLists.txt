# The module graph. A new edge here changes the architecture: review it as such. The folders are the
# layers, and scripts/checks/layers.py says what each may use.
find_package(absl REQUIRED)
find_package(Threads REQUIRED)
find_package(PkgConfig REQUIRED)
pkg_check_modules(xxhash REQUIRED IMPORTED_TARGET libxxhash)

pando_module(foundation/base THREADS LIBS absl::status absl::statusor absl::strings PkgConfig::xxhash Threads::Threads)
pando_module(foundation/model DEPS base LIBS absl::inlined_vector)
find_package(ZLIB REQUIRED)
pando_module(foundation/codec DEPS base model LIBS ZLIB::ZLIB)

find_package(OpenSSL REQUIRED)
pando_module(core/acl DEPS base model codec LIBS absl::btree absl::strings OpenSSL::Crypto)
pando_module(core/tree DEPS base model codec LIBS absl::btree absl::function_ref)
pando_module(core/session DEPS base model codec LIBS absl::btree absl::flat_hash_map)
pando_module(core/quota DEPS base model LIBS absl::btree absl::function_ref absl::strings)
pando_module(core/machine DEPS base model codec acl tree session quota LIBS absl::flat_hash_map)
pando_module(core/recipe DEPS base model LIBS absl::strings TEST_DEPS codec acl tree session machine)
pando_module(core/watch DEPS base model acl LIBS absl::btree absl::flat_hash_map)
pando_module(core/raft DEPS base model codec LIBS absl::btree)

pando_module(core/io THREADS DEPS base model raft)
pando_module(core/history DEPS base model acl io LIBS absl::strings TEST_DEPS codec tree session quota machine store sim)
pando_module(ports/peer/protocol DEPS base model codec raft io)
pando_module(storage/wal THREADS DEPS base model codec raft io TEST_DEPS sim)
pando_module(core/admission DEPS base model codec acl machine session io LIBS absl::btree absl::flat_hash_set)
pando_module(core/lifecycle PARTS legacy DEPS base model io LIBS absl::btree absl::strings)
pando_module(core/replica PARTS members requests sessions watches
             DEPS base model codec acl admission raft machine session watch io lifecycle
             LIBS absl::flat_hash_map absl::flat_hash_set)
find_package(leveldb REQUIRED)
pando_module(storage/store THREADS DEPS base model codec raft io lifecycle
             LIBS leveldb::leveldb absl::flat_hash_map absl::flat_hash_set
             TEST_DEPS wal sim)
# disk_env.cc subclasses LevelDB interfaces that are built without RTTI. UBSan's vptr check needs
# RTTI, so it is off where these objects are created and where they are used.
set_source_files_properties(storage/store/disk_env.cc PROPERTIES COMPILE_OPTIONS -fno-rtti)
if(PANDO_SANITIZE MATCHES undefined)
  set_property(SOURCE storage/store/disk_env.cc storage/store/tree_db.cc APPEND PROPERTY COMPILE_OPTIONS -fno-sanitize=vptr)
endif()
pando_module(storage/posix THREADS DEPS base model raft io wal)
set_source_files_properties(storage/posix/thread.cc PROPERTIES COMPILE_OPTIONS -fexceptions)

find_package(prometheus-cpp CONFIG REQUIRED COMPONENTS core)
find_package(CLI11 CONFIG REQUIRED)
pando_module(network/tls THREADS DEPS base LIBS absl::function_ref OpenSSL::SSL OpenSSL::Crypto)
pando_module(network/net THREADS DEPS base tls LIBS Threads::Threads)
# tcp_progress.cc needs the kernel's tcp_info, which has the name of libc's shorter one.
set_source_files_properties(network/net/asio.cc network/net/tcp_progress.cc PROPERTIES
  SKIP_PRECOMPILE_HEADERS ON SKIP_UNITY_BUILD_INCLUSION ON)
pkg_check_modules(sasl REQUIRED IMPORTED_TARGET libsasl2 krb5-gssapi krb5)
# CMake treats the -isystem flag of Kerberos differently on its first run than on later ones,
# so half of the server would be compiled again. The cached values are the same on every run.
set_target_properties(PkgConfig::sasl PROPERTIES
  INTERFACE_INCLUDE_DIRECTORIES "$CACHE{sasl_INCLUDE_DIRS}"
  INTERFACE_COMPILE_OPTIONS "$CACHE{sasl_CFLAGS_OTHER}")
pando_module(network/sasl THREADS DEPS base LIBS absl::strings OpenSSL::Crypto PkgConfig::sasl)
pkg_check_modules(nghttp2 REQUIRED IMPORTED_TARGET libnghttp2)
pando_module(network/rpc DEPS base LIBS absl::function_ref absl::strings PkgConfig::nghttp2)
pando_module(frontend THREADS DEPS base model acl io LIBS absl::btree absl::flat_hash_map absl::strings)
pando_module(ports/zookeeper/jute DEPS base model)
find_package(Snappy CONFIG REQUIRED)
pando_module(ports/zookeeper/migration DEPS base model codec acl quota
             LIBS absl::flat_hash_map absl::strings ZLIB::ZLIB Snappy::snappy TEST_DEPS machine)
pando_module(ports/zookeeper/takeover DEPS base model codec migration tls net LIBS absl::strings)
find_package(nlohmann_json REQUIRED)
pando_module(ports/zookeeper THREADS DEPS base model acl io frontend jute sasl tls net
             LIBS absl::btree absl::flat_hash_map absl::strings nlohmann_json::nlohmann_json)
# GCC 16 takes the destruction of an empty absl::flat_hash_map for a free of static memory.
target_compile_options(pando_zookeeper PRIVATE -Wno-free-nonheap-object)
pando_module(ports/http/admin THREADS DEPS base model tls net LIBS prometheus-cpp::core absl::strings)
if(PANDO_GRPC)
  # pando_protos is defined by protos/, which is added after this directory.
  pando_module(ports/grpc/transport DEPS base frontend tls net LIBS gRPC::grpc++)
  # Newer versions of gRPC deprecate the only way in which 1.51 takes a server's certificate.
  target_compile_options(pando_transport PRIVATE -Wno-deprecated-declarations)
  find_package(ZLIB REQUIRED)
  pando_module(ports/grpc/api DEPS base model codec acl recipe io history frontend sasl tls net transport
               LIBS pando_protos gRPC::grpc++ OpenSSL::Crypto
                    absl::flat_hash_map ZLIB::ZLIB)
  pando_module(ports/peer DEPS base model codec raft io protocol rpc tls net
               LIBS pando_protos absl::btree absl::flat_hash_map)
  # The modules of the layer `server` share the namespace pando::server.
  pando_module(server/process DEPS base model frontend admin)
  pando_module(server/config DEPS base model acl wal replica store posix tls sasl frontend migration
               zookeeper transport api peer process
               LIBS CLI11::CLI11)
  pando_module(server/audit DEPS base model posix api)
  pando_module(server/data_dir DEPS base model codec acl machine io wal replica store posix migration admin
               config)
  pando_module(server/monitoring DEPS base model acl io posix tls net zookeeper admin peer process config
               data_dir)
  pando_module(server/from_zookeeper DEPS base model machine store posix tls net migration takeover
               zookeeper admin peer process config data_dir monitoring LIBS absl::synchronization
               TEST_DEPS codec)
  pando_module(server DEPS base model codec acl io replica store posix tls net sasl zookeeper admin
               transport api peer process config audit data_dir monitoring from_zookeeper
               LIBS absl::synchronization)
  foreach(module process config audit data_dir monitoring from_zookeeper server)
    pando_build_quickly(pando_${module})
  endforeach()
  # It is too small to be worth a set of precompiled headers that no other target uses.
  set_target_properties(pando_process PROPERTIES DISABLE_PRECOMPILE_HEADERS ON)
  add_executable(pandod server/main.cc)
  set_target_properties(pandod PROPERTIES DISABLE_PRECOMPILE_HEADERS ON)
  # Of several copies of an inline function, the linker keeps the first. So the modules that requests
  # pass through must come before those that are less optimized.
  foreach(module replica admission machine raft watch store wal posix io zookeeper api peer protos migration)
    target_sources(pandod PRIVATE $<TARGET_OBJECTS:pando_${module}>)
  endforeach()
  target_link_libraries(pandod PRIVATE pando_server pando_warnings)
  # See docs/decisions/0004. A sanitizer brings its own allocator.
  if(NOT PANDO_SANITIZE)
    pkg_check_modules(jemalloc REQUIRED IMPORTED_TARGET jemalloc)
    target_sources(pandod PRIVATE server/allocator.cc)
    target_link_libraries(pandod PRIVATE -Wl,--no-as-needed PkgConfig::jemalloc -Wl,--as-needed)
  endif()
  # tests/e2e links its own version of this file.
  set_source_files_properties(server/data_dir/machine_version_max.cc PROPERTIES
    SKIP_PRECOMPILE_HEADERS ON SKIP_UNITY_BUILD_INCLUSION ON)
  set_source_files_properties(server/process/version.cc PROPERTIES SKIP_PRECOMPILE_HEADERS ON
    COMPILE_DEFINITIONS PANDO_VERSION="${PROJECT_VERSION}")
  # Each of these includes Config, and with it the headers of nearly all other modules.
  if(PANDO_UNITY)
    pando_merge_units(pando_server pando_config pando_audit pando_data_dir pando_monitoring pando_from_zookeeper)
  endif()
endif()
