# Tests of the chart, the alerts and the dashboards that need only Python's standard library. `make test-deploy`
# runs those that need helm, kubeconform or promtool.
foreach(name names dashboard scripts new_files clang_tidy)
  pando_test(deploy_${name} WEIGHT 2 LABELS deploy COMMAND ${Python3_EXECUTABLE} ${name}_test.py)
endforeach()
