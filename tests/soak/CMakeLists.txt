# The soak itself takes an hour, so `make cluster/soak` runs it, not ctest.
pando_test(soak_growth WEIGHT 1 LABELS smoke COMMAND ${Python3_EXECUTABLE} growth_test.py)
