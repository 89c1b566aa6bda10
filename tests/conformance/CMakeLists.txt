# The scenarios with the C++ client. `make test-clients` runs the other languages, the budgets, the
# tests against an installed package, and the scenarios in `slow`, which wait for several session
# timeouts or move much data.
set(slow Recovery.RestoreRefused:Recovery.Spreading:Recovery.MoveIsSilent*)
string(APPEND slow :Revocation.ObjectsComeBack*:Renewal.Successor*:Outages.SlowStart)
string(APPEND slow :Watching.LargeNode:BehindAProxy.SilentCalls)
# The two halves mostly wait, so they run at the same time.
foreach(half 0 1)
  pando_test(cpp_client_${half} WEIGHT 2 LABELS long cpp_client NEEDS pando_client_test pandod pando
    COMMAND pando_client_test ${CMAKE_SOURCE_DIR}/clients --gtest_brief=1
      --gtest_filter=-Budgets.*:Packages.*:${slow})
  set_property(TEST cpp_client_${half} APPEND PROPERTY ENVIRONMENT
    GTEST_TOTAL_SHARDS=2 GTEST_SHARD_INDEX=${half})
endforeach()
