# machine_cost_fuzz counts the basic blocks that a command executes, so it has its own, instrumented
# copy of the code that admits and applies commands. The linker redirects the calls that it counts.
set(core ${PROJECT_SOURCE_DIR}/services/core)
file(GLOB counted CONFIGURE_DEPENDS
  ${core}/acl/*.cc ${core}/machine/*.cc ${core}/quota/*.cc ${core}/tree/*.cc)
list(FILTER counted EXCLUDE REGEX "_(test|bench)\\.cc$")
add_library(machine_counted OBJECT ${counted} ${core}/admission/checks.cc)
set_target_properties(machine_counted PROPERTIES UNITY_BUILD ON)
target_link_libraries(machine_counted PRIVATE pando_admission)
# The same level in every build type, so that one bound fits them all. UBSan is off here, because its
# checks would count as blocks; machine_fuzz runs the same code with it.
target_compile_options(machine_counted PRIVATE -O1 -g0 -fno-sanitize=undefined -fsanitize-coverage=trace-pc)
# The servers are built with NDEBUG. Without it, abseil's B-trees compare each key that they visit with
# itself, so the lookup of a short ACL would count the bytes of the long ones beside it.
target_compile_definitions(machine_counted PRIVATE NDEBUG)
target_link_libraries(machine_cost_fuzz PRIVATE machine_counted pando_admission)
target_link_options(machine_cost_fuzz PRIVATE
  LINKER:--wrap=__sanitizer_cov_trace_pc,--wrap=memcmp,--wrap=bcmp)
