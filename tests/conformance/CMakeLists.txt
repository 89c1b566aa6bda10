# Two ctest tests run the scenarios with the clients that Pando's own build includes, C++ and Go.
# Both run at once, because they spend most of the time waiting. Other tests may run beside them:
# the scenarios' time limits hold on two processors shared by ten busy processes. `make test-clients`
# runs the other languages, the budgets, the tests against an installed package, and these, which
# wait for several session timeouts or move much data.
set(slow Recovery.RestoreRefused:Recovery.Spreading:Recovery.MoveIsSilent*)
string(APPEND slow :Revocation.ObjectsComeBack*:Renewal.Successor*:Outages.SlowStart)
string(APPEND slow :Watching.LargeNode)
# Each test has half of the scenarios. On a busy machine, all together would reach the time limit.
set(shards 0 1)
set(go_initials A-O ^A-O)
foreach(shard initials IN ZIP_LISTS shards go_initials)
  add_test(NAME clients_${shard} COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/together
    "$<TARGET_FILE:pando_client_test> ${CMAKE_SOURCE_DIR}/clients --gtest_brief=1 --gtest_filter=-Budgets.*:Packages.*:${slow}"
    "${PANDO_GO_CLIENT_TEST} -test.run '^(Test|Example|Fuzz)[${initials}]'"
    WORKING_DIRECTORY ${CMAKE_SOURCE_DIR}/clients/go)
  set_tests_properties(clients_${shard} PROPERTIES LABELS clients TIMEOUT 260
    ENVIRONMENT "${PANDO_TEST_ENVIRONMENT};GTEST_TOTAL_SHARDS=2;GTEST_SHARD_INDEX=${shard}")
endforeach()
