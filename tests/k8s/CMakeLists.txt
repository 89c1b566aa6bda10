# These tests run the chart on a simulated and on a real Kubernetes. They need helm and root, so `make test-deploy`
# and `make test-deploy/kubernetes` run them, not ctest.
