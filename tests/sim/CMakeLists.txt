# Simulated ensembles (docs/simulation.md). scripts/sim runs many more seeds.
pando_module(../sim DEPS base model codec raft machine recipe watch io wal store replica)
# With a sanitizer these tests take over ten times as long, so they run in 32 shards.
if(PANDO_SANITIZE)
  set_property(TEST sim APPEND PROPERTY ENVIRONMENT GTEST_TOTAL_SHARDS=32 GTEST_SHARD_INDEX=0)
  foreach(shard RANGE 1 31)
    pando_test(sim_shard_${shard} LABELS unit COMMAND sim_test --gtest_brief=1)
    set_property(TEST sim_shard_${shard} APPEND PROPERTY ENVIRONMENT
      GTEST_TOTAL_SHARDS=32 GTEST_SHARD_INDEX=${shard})
  endforeach()
endif()
add_executable(sim_seeds main.cc)
target_link_libraries(sim_seeds PRIVATE pando_sim pando_warnings)
# pandod's allocator: a seed takes a sixth less time.
if(NOT PANDO_SANITIZE)
  find_package(PkgConfig REQUIRED)
  pkg_check_modules(jemalloc REQUIRED IMPORTED_TARGET jemalloc)
  target_link_libraries(sim_seeds PRIVATE -Wl,--no-as-needed PkgConfig::jemalloc -Wl,--as-needed)
endif()
pando_test(sim_seeds_kept LABELS sim COMMAND sim_seeds --kept ${CMAKE_CURRENT_SOURCE_DIR}/seeds.txt)
pando_test(sim_replay LABELS sim COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/replay_test.sh $<TARGET_FILE:sim_seeds>)

# The programs below run the real planners of the command line, which need the protos. Their thousands of
# ensembles would take too long with a sanitizer.
if(NOT PANDO_GRPC OR PANDO_SANITIZE)
  return()
endif()
add_library(pando_sim_commands STATIC EXCLUDE_FROM_ALL
  successions/session_keeper.cc successions/sim_command.cc successions/world.cc successions/random_run.cc)
target_link_libraries(pando_sim_commands PUBLIC pando_sim pando_cli pando_api GTest::gtest
  PRIVATE pando_warnings)
pando_build_quickly(pando_sim_commands)
set(allocator -Wl,--no-as-needed PkgConfig::jemalloc -Wl,--as-needed)

add_executable(sim_successions successions/main.cc)
target_link_libraries(sim_successions PRIVATE pando_sim_commands pando_warnings ${allocator})
pando_test(sim_successions_seeds LABELS sim COMMAND sim_successions 1 40)

add_executable(sim_crash_points EXCLUDE_FROM_ALL successions/crash_points_test.cc)
target_link_libraries(sim_crash_points PRIVATE pando_sim_commands pando_warnings GTest::gtest_main ${allocator})
pando_test(sim_crash_points LABELS long sim NEEDS sim_crash_points COMMAND sim_crash_points --gtest_brief=1)

add_executable(careless_operator EXCLUDE_FROM_ALL careless_operator/sequences_test.cc)
target_link_libraries(careless_operator PRIVATE pando_sim_commands pando_warnings GTest::gtest_main ${allocator})
pando_test(sim_careless_operator LABELS long sim NEEDS careless_operator
  COMMAND careless_operator --gtest_brief=1)
