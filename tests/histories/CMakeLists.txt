# The run itself needs the packages of other languages, so `make test-clients/histories` starts it, not ctest.
pando_test(histories_checker WEIGHT 1 LABELS smoke COMMAND ${Python3_EXECUTABLE} checker_test.py)

add_executable(histories_driver EXCLUDE_FROM_ALL drivers/cpp_driver.cc)
target_link_libraries(histories_driver PRIVATE pando_client pando_warnings)
target_compile_options(histories_driver PRIVATE -O0 -Wno-missing-field-initializers)
